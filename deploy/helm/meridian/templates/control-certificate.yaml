{{- if and .Values.control.enabled (not .Values.control.tls.existingSecret) }}
{{- $name := include "meridian.name" . }}
{{- $tls := .Values.control.tls }}
{{- $hosts := list "localhost" (printf "%s-control.%s.svc" $name .Release.Namespace) (printf "*.%s-control-nodes.%s.svc" $name .Release.Namespace) }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "meridian.metadata" (list . "control") | nindent 2 }}
spec:
  secretName: {{ include "meridian.controlTlsSecret" . }}
  commonName: {{ $name }}-control
  dnsNames: {{ concat $hosts $tls.dnsNames | toJson }}
  {{- with $tls.ipAddresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  usages: [digital signature, server auth]
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: {{ $tls.issuerRef | default (dict "kind" "Issuer" "name" (printf "%s-control-ca" $name)) | toJson }}
{{- if not $tls.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "meridian.metadata" (list . "control" "self-signed") | nindent 2 }}
spec: { selfSigned: {} }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "meridian.metadata" (list . "control" "control-ca") | nindent 2 }}
spec:
  isCA: true
  secretName: {{ $name }}-control-ca
  commonName: {{ $name }}-control-ca
  # Edges and name servers read the CA only when they start, so it lasts ten years and a renewal keeps its key.
  duration: 87600h0m0s
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { kind: Issuer, name: {{ $name }}-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "meridian.metadata" (list . "control" "control-ca") | nindent 2 }}
spec: { ca: { secretName: {{ $name }}-control-ca } }
{{- end }}
{{- end }}
