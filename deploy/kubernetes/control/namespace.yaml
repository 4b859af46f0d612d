apiVersion: v1
kind: Namespace
metadata:
  name: meridian
  # Kubernetes refuses a pod here that asks for root, capabilities or access to the host.
  labels: { pod-security.kubernetes.io/enforce: restricted }
