{{- range $kind := list "meta" "chunk" "gateway" }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "dogfs.name" $ }}-{{ $kind }}
  labels:
    {{- include "dogfs.labels" $ | nindent 4 }}
spec:
  maxUnavailable: 1
  # A pod that cannot start must block neither a drain nor its own repair.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "dogfs.selector" (list $ $kind) | nindent 6 }}
{{- end }}
