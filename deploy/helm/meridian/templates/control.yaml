{{- if .Values.control.enabled }}
{{- $name := include "meridian.name" . }}
{{- $control := .Values.control }}
{{- if and (gt (int $control.replicas) 1) (not $control.config.etcd) }}
{{- fail "control.replicas above 1 needs control.config.etcd.endpoints: the nodes share their log in etcd" }}
{{- end }}
{{- $defaults := dict
  "listen" (printf ":%d" (int $control.port))
  "data" "/var/lib/meridian/control"
  "tls" (dict "certificate" "/run/meridian/tls.crt" "key" "/run/meridian/tls.key")
  "cluster_key" "/run/meridian/cluster-key"
  "admin_token" "/run/meridian/admin-token"
  "join_secret" "/run/meridian/join-secret"
  "name_server_secret" "/run/meridian/name-server-secret"
  "default_health" true }}
{{- if .Values.strict }}{{ $_ := set $defaults "strict_access" true }}{{ end }}
{{- $config := mergeOverwrite $defaults (deepCopy $control.config) | toYaml }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "meridian.metadata" (list . "control") | nindent 2 }}
data:
  control.yaml: |
    {{- $config | nindent 4 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "meridian.metadata" (list . "control") | nindent 2 }}
spec:
  serviceName: {{ $name }}-control-nodes
  replicas: {{ int $control.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "meridian.selector" (list . "control") | nindent 6 }}
  template:
    metadata:
      {{- include "meridian.podMetadata" (list . "control" $control.pod $config) | nindent 6 }}
    spec:
      {{- include "meridian.pod" (list . "control" $control.pod) | nindent 6 }}
      containers:
        - name: control
          {{- include "meridian.container" . | nindent 10 }}
          command: [meridian-control, --config=/etc/meridian/control.yaml]
          {{- with $control.pod.env }}
          env: {{ toJson . }}
          {{- end }}
          ports: [ { name: api, containerPort: {{ int $control.port }} } ]
          {{- include "meridian.probes" (list "api" "HTTPS") | nindent 10 }}
          resources: {{ toJson $control.resources }}
          volumeMounts:
            - { name: config, mountPath: /etc/meridian, readOnly: true }
            - { name: credentials, mountPath: /run/meridian, readOnly: true }
            - { name: data, mountPath: /var/lib/meridian }
            {{- range $control.pod.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ $name }}-control } }
        {{- include "meridian.credentialsVolume" (list . (list "cluster-key" "admin-token" "join-secret" "name-server-secret") (list "tls.crt" "tls.key" "ca.crt")) | nindent 8 }}
        {{- range $control.pod.volumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    {{- include "meridian.claim" (list "data" $control.persistence.size $control.persistence) | nindent 4 }}
---
# For people, and for edges in other clusters.
apiVersion: v1
kind: Service
metadata:
  {{- include "meridian.metadata" (list . "control") | nindent 2 }}
  {{- with $control.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- include "meridian.serviceType" $control.service | nindent 2 }}
  selector:
    {{- include "meridian.selector" (list . "control") | nindent 4 }}
  ports: [ { name: api, port: {{ int $control.port }}, targetPort: api } ]
---
{{ include "meridian.headlessService" (list . "control" "api" $control.port) }}
---
{{ include "meridian.disruptionBudget" (list . "control") }}
{{- end }}
