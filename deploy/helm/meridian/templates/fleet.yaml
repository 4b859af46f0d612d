{{- $fleet := .Values.fleet }}
{{- if and $fleet.existingConfigMap (or $fleet.config $fleet.files) }}
{{- fail "fleet.existingConfigMap replaces fleet.config and fleet.files: set only one" }}
{{- end }}
{{- if and (or $fleet.files $fleet.schedule) (not (or $fleet.config $fleet.existingConfigMap)) }}
{{- fail "fleet.files and fleet.schedule have no effect without fleet.config" }}
{{- end }}
{{- if $fleet.config }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "meridian.metadata" (list . "fleet") | nindent 2 }}
data:
  {{- include "meridian.fleetFiles" . | nindent 2 }}
{{- end }}
{{- if or $fleet.config $fleet.existingConfigMap }}
{{- $job := include "meridian.fleetJob" . }}
---
# A Job is immutable, so its name changes with its specification and with the document. It is not a hook, because
# `helm install --wait` runs those after the edges are ready, and the edges are ready only when they have sites.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "meridian.metadata" (list . "fleet" (printf "fleet-%s" (print $job (include "meridian.fleetFiles" .) | sha256sum | trunc 10))) | nindent 2 }}
spec:
  {{- $job | nindent 2 }}
{{- with $fleet.schedule }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "meridian.metadata" (list $ "fleet") | nindent 2 }}
spec:
  schedule: {{ quote . }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      {{- $job | nindent 6 }}
{{- end }}
{{- end }}
