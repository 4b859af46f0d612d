apiVersion: v1
kind: Service
metadata: { name: control, labels: { app.kubernetes.io/name: meridian-control } }
spec:
  clusterIP: None
  # A node that has lost etcd accepts no commands, but edges still follow it.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: meridian-control }
  ports: [ { name: api, port: 7400 } ]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: control }
spec:
  serviceName: control
  replicas: 3
  selector: { matchLabels: { app.kubernetes.io/name: meridian-control } }
  template:
    metadata: { labels: { app.kubernetes.io/name: meridian-control } }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Must be longer than `drain_timeout`.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Otherwise each start would make the keys in the volume group-readable, and the node would refuse them.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: meridian-control } }
      containers:
        - name: control
          image: meridian
          command: [meridian-control, --config, /etc/meridian/control.yaml]
          ports: [ { name: api, containerPort: 7400 } ]
          # The node's certificate comes from the log, so there is none until etcd answers.
          startupProbe: { httpGet: { path: /healthz, port: api, scheme: HTTPS }, periodSeconds: 5, failureThreshold: 120 }
          livenessProbe: { httpGet: { path: /healthz, port: api, scheme: HTTPS }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: api, scheme: HTTPS }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 100m, memory: 256Mi }, limits: { memory: 1Gi } }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: config, mountPath: /etc/meridian, readOnly: true }
            - { name: cluster-key, mountPath: /run/meridian, readOnly: true }
            - { name: data, mountPath: /var/lib/meridian }
      volumes:
        - { name: config, configMap: { name: control } }
        - { name: cluster-key, secret: { secretName: cluster-key, defaultMode: 0400 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: control }
spec: { maxUnavailable: 1, selector: { matchLabels: { app.kubernetes.io/name: meridian-control } } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: control }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: meridian-control } }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: { matchLabels: { app.kubernetes.io/name: meridian-edge } }
        - podSelector: { matchLabels: { app.kubernetes.io/name: meridian-control } }
        # Prometheus
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }
      ports: [ { port: api } ]
