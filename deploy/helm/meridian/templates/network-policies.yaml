{{- /* The control plane has no policy: its only port must be reachable for edges anywhere, and the API authenticates its callers. */}}
{{- if .Values.networkPolicy.enabled }}
{{- range $component := list "edge" "dns" }}
{{- if (index $.Values $component).enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "meridian.metadata" (list $ $component) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "meridian.selector" (list $ $component) | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- if eq $component "edge" }}
    # The peer port requires a certificate of the fleet, and edges of other regions may connect to it.
    - ports: [ { port: http }, {{ if $.Values.edge.https.enabled }}{ port: https }, {{ end }}{ port: peers } ]
    {{- if $.Values.edge.https.http3 }}
    - ports: [ { port: http3, protocol: UDP } ]
    {{- end }}
    {{- else }}
    - ports: [ { port: dns-udp, protocol: UDP }, { port: dns-tcp, protocol: TCP } ]
    # Name servers exchange their observations on ports that the kernel chooses.
    - from: [ { namespaceSelector: {}, podSelector: { matchLabels: { app.kubernetes.io/name: meridian-dns } } } ]
      ports: [ { protocol: UDP } ]
    {{- end }}
    - from: [ { namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ quote $.Values.networkPolicy.monitoringNamespace }} } } } ]
      ports: [ { port: admin } ]
{{- end }}
{{- end }}
{{- end }}
