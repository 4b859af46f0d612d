{{- $monitoring := .Values.monitoring }}
{{- if $monitoring.serviceMonitors.enabled }}
{{- range $component := list "control" "edge" "dns" }}
{{- if (index $.Values $component).enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "meridian.metadata" (list $ $component) | fromYaml | merge (dict "labels" (deepCopy $monitoring.serviceMonitors.labels)) | toYaml | nindent 2 }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "meridian.selector" (list $ $component) | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - interval: {{ $monitoring.serviceMonitors.interval }}
      {{- if eq $component "control" }}
      port: api
      scheme: https
      {{- with $monitoring.serviceMonitors.tokenSecret }}
      authorization: { type: Bearer, credentials: { name: {{ quote . }}, key: token } }
      {{- else }}
      {{- if dig "strict_access" $.Values.strict $.Values.control.config }}{{ fail "strict control nodes need monitoring.serviceMonitors.tokenSecret" }}{{ end }}
      {{- end }}
      tlsConfig:
        ca: { secret: { name: {{ include "meridian.controlTlsSecret" $ | quote }}, key: ca.crt } }
        serverName: {{ include "meridian.name" $ }}-control.{{ $.Release.Namespace }}.svc
      {{- else }}
      port: admin
      {{- end }}
      {{- if eq $component "edge" }}
      relabelings:
        - { action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: edge }
        - { action: replace, sourceLabels: [__meta_kubernetes_pod_label_region], targetLabel: region }
      {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- if $monitoring.rules.enabled }}
{{- range $path, $_ := .Files.Glob "files/rules/*.yaml" }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "meridian.metadata" (list $ "rules" (base $path | trimSuffix ".yaml")) | fromYaml | merge (dict "labels" (deepCopy $monitoring.rules.labels)) | toYaml | nindent 2 }}
spec:
  {{- $.Files.Get $path | nindent 2 }}
{{- end }}
{{- end }}

{{- /* `kubectl apply` copies an object into an annotation of at most 256 KiB, so each dashboard has its own ConfigMap. */}}
{{- if $monitoring.dashboards.enabled }}
{{- range $path, $_ := .Files.Glob "files/dashboards/*.json" }}
{{- $board := base $path | trimSuffix ".json" | trimPrefix "meridian-" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "meridian.metadata" (list $ "dashboards" (print "dashboard-" $board)) | fromYaml | merge (dict "labels" (deepCopy $monitoring.dashboards.labels)) | toYaml | nindent 2 }}
  {{- with $monitoring.dashboards.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
data:
  {{ base $path }}: {{ $.Files.Get $path | mustFromJson | toRawJson | toRawJson }}
{{- end }}
{{- end }}
