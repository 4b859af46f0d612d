{{- /* The content of the fleet's ConfigMap, as YAML. */}}
{{- define "meridian.fleetFiles" -}}
{{- $files := dict }}
{{- range $name, $content := merge (dict "fleet.yaml" .Values.fleet.config) .Values.fleet.files }}
{{- $_ := set $files $name (kindIs "string" $content | ternary $content (toYaml $content)) }}
{{- end }}
{{- toYaml $files }}
{{- end }}

{{- define "meridian.fleetContainer" -}}
{{ include "meridian.container" . }}
env:
  - { name: MERIDIAN_LOGIN, value: /var/lib/meridian/login.json }
resources: { requests: { cpu: 50m, memory: 64Mi }, limits: { memory: 1Gi } }
volumeMounts:
  - { name: fleet, mountPath: /etc/meridian, readOnly: true }
  - { name: credentials, mountPath: /run/meridian, readOnly: true }
  - { name: login, mountPath: /var/lib/meridian }
{{- end }}

{{- /* The specification of the Job that applies the fleet configuration. The image has no shell, so each command is a container. */}}
{{- define "meridian.fleetJob" -}}
# About 20 minutes of retries, for a control plane that is still starting.
backoffLimit: 8
podFailurePolicy:
  rules:
    - { action: FailJob, onExitCodes: { containerName: check, operator: In, values: [1, 2] } }
    # A retry would roll out a version again that was just rolled back. Status 3, an unknown outcome, is retried.
    - { action: FailJob, onExitCodes: { containerName: apply, operator: In, values: [1, 2, 4] } }
template:
  metadata:
    labels:
      {{- include "meridian.labels" (list . "fleet") | nindent 6 }}
  spec:
    {{- include "meridian.pod" (list . "fleet" (pick .Values.control.pod "nodeSelector" "tolerations")) | nindent 4 }}
    restartPolicy: Never
    initContainers:
      - name: check
        command: [meridian, config, check, /etc/meridian/fleet.yaml]
        {{- include "meridian.fleetContainer" . | nindent 8 }}
      - name: login
        command:
          - meridian
          - login
          - --token-file=/run/meridian/admin-token
          {{- include "meridian.serverArguments" . | trim | nindent 10 }}
        {{- include "meridian.fleetContainer" . | nindent 8 }}
    containers:
      - name: apply
        command:
          - meridian
          - config
          - apply
          - /etc/meridian/fleet.yaml
          - --yes
          - --wait
          - --timeout={{ .Values.fleet.timeout }}
          - --message=Helm release {{ .Release.Namespace }}/{{ .Release.Name }}
        {{- include "meridian.fleetContainer" . | nindent 8 }}
    volumes:
      - { name: fleet, configMap: { name: {{ .Values.fleet.existingConfigMap | default (printf "%s-fleet" (include "meridian.name" .)) | quote }} } }
      - { name: login, emptyDir: {} }
      {{- include "meridian.credentialsVolume" (list . (list "admin-token") (list "ca.crt")) | nindent 6 }}
{{- end }}
