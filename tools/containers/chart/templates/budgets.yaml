{{- /* A pod with a local volume stays down during a drain, so all pods of a node must fit the budget. */}}
{{- $spare := sub (splitList "-" .Values.policy | last | atoi) (hasPrefix "rep" .Values.policy | ternary 1 0) }}
{{- $perNode := eq .Values.antiAffinity "required" | ternary 1 (div (add .Values.chunk.replicas 2) 3) }}
{{- $chunks := int .Values.chunk.maxUnavailable | default (max 1 (min $spare $perNode)) }}
{{- range $kind := list "meta" "chunk" "gateway" }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "dogfs.name" $ }}-{{ $kind }}
  labels:
    {{- include "dogfs.labels" $ | nindent 4 }}
spec:
  maxUnavailable: {{ eq $kind "chunk" | ternary $chunks 1 }}
  # A pod that cannot start must block neither a drain nor its own repair.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "dogfs.selector" (list $ $kind) | nindent 6 }}
{{- end }}
