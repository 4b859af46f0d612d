apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: meridian-edge }
spec:
  jobLabel: app.kubernetes.io/name
  selector: { matchLabels: { app.kubernetes.io/name: meridian-edge } }
  endpoints:
    - port: admin
      interval: 15s
      relabelings:
        - { sourceLabels: [__meta_kubernetes_pod_name], targetLabel: edge }
        - { sourceLabels: [__meta_kubernetes_pod_label_region], targetLabel: region }
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: meridian-control }
spec:
  jobLabel: app.kubernetes.io/name
  selector: { matchLabels: { app.kubernetes.io/name: meridian-control } }
  endpoints:
    - port: api
      interval: 15s
      scheme: https
      # The nodes' certificates are from the cluster's own authority. Prometheus sends no secret to the nodes.
      tlsConfig: { insecureSkipVerify: true }
