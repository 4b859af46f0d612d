apiVersion: apps/v1
kind: StatefulSet
metadata: { name: eu }
spec:
  serviceName: eu
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app.kubernetes.io/name: meridian-edge, region: eu } }
  template:
    # Prometheus takes the region from here.
    metadata: { labels: { app.kubernetes.io/name: meridian-edge, region: eu } }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 70
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Otherwise each start would make the edge's key group-readable, and the edge would refuse it.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: meridian-edge, region: eu } }
      containers:
        - name: edge
          image: meridian
          env: [ { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } } ]
          command: [meridian-edge, --config, /etc/meridian/$(POD_NAME).yaml]
          ports:
            - { name: http, containerPort: 8080 }
            - { name: peers, containerPort: 7443 }
            - { name: admin, containerPort: 9180 }
          # The pause lets load balancers remove the pod while it still accepts clients. Then the edge begins to drain.
          lifecycle: { preStop: { sleep: { seconds: 15 } } }
          startupProbe: { httpGet: { path: /healthz, port: admin }, periodSeconds: 2, failureThreshold: 60 }
          livenessProbe: { httpGet: { path: /healthz, port: admin }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: admin }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 500m, memory: 3Gi }, limits: { memory: 3Gi } }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: config, mountPath: /etc/meridian, readOnly: true }
            - { name: join-tokens, mountPath: /run/meridian, readOnly: true }
            - { name: data, mountPath: /var/lib/meridian }
            - { name: cache, mountPath: /var/cache/meridian }
      volumes:
        - { name: config, configMap: { name: eu } }
        # Each join token works once. An edge that has joined needs no token.
        - { name: join-tokens, secret: { secretName: eu-tokens, optional: true, defaultMode: 0400 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
    - metadata: { name: cache }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 20Gi } } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: eu }
spec:
  maxUnavailable: 1
  # An edge that is not ready serves nobody, and does not keep its node from being drained.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: { matchLabels: { app.kubernetes.io/name: meridian-edge, region: eu } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: eu }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: meridian-edge, region: eu } }
  policyTypes: [Ingress]
  ingress:
    - ports: [ { port: http } ]
    - from: [ { podSelector: { matchLabels: { app.kubernetes.io/name: meridian-edge } } } ]
      ports: [ { port: peers } ]
    # Prometheus
    - from: [ { namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } } ]
      ports: [ { port: admin } ]
