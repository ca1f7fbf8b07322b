{{- $own := .Values.backup | default dict }}
{{- if $own.store }}
{{- $secret := required "backup.store needs backup.secret" $own.secret }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "dogfs.name" . }}-backup
  labels:
    {{- include "dogfs.selector" (list . "backup") | nindent 4 }}
spec:
  schedule: {{ $own.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata:
          labels:
            {{- include "dogfs.selector" (list . "backup") | nindent 12 }}
        spec:
          {{- include "dogfs.pod" (list . "gateway") | nindent 10 }}
          automountServiceAccountToken: false
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "dogfs.container" . | nindent 14 }}
              args: {{ concat (list "backup" $own.directory $own.store "--every" $own.every) $own.arguments | toJson }}
              resources: {{ toJson $own.resources }}
              env:
                - {name: DOGFS_CLUSTER, value: {{ include "dogfs.metadataServers" . | quote }}}
                - {name: DOGFS_BACKUP_KEY_FILE, value: /keys/backup/backup.key}
                - name: DOGFS_ACCESS_KEY
                  valueFrom: {secretKeyRef: {name: {{ include "dogfs.keys" . }}, key: access-key}}
                - name: DOGFS_SECRET_KEY
                  valueFrom: {secretKeyRef: {name: {{ include "dogfs.keys" . }}, key: secret-key}}
                - name: AWS_ACCESS_KEY_ID
                  valueFrom: {secretKeyRef: {name: {{ $secret | quote }}, key: access-key}}
                - name: AWS_SECRET_ACCESS_KEY
                  valueFrom: {secretKeyRef: {name: {{ $secret | quote }}, key: secret-key}}
              volumeMounts:
                - {name: backup, mountPath: /keys/backup, readOnly: true}
          volumes:
            - name: backup
              secret: {secretName: {{ $secret | quote }}, defaultMode: 0440}
{{- end }}
