{{- /* After "helm upgrade --reuse-values" from an older chart, prune has no defaults. */}}
{{- if and (.Values.prune).schedule (not .Values.restore.from) }}
{{- $backup := .Values.backup }}
{{- $prune := include "raftbank.jobValues" (dict "root" . "values" .Values.prune "location" $backup.to) | fromJson }}
{{- $pod := dict "root" . "component" "prune" "values" $prune }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "raftbank.name" . }}-prune
  {{- include "raftbank.metadata" $pod | nindent 2 }}
spec:
  schedule: {{ quote $prune.schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata:
      labels: {{- include "raftbank.selector" $pod | nindent 8 }}
    spec:
      # A prune can be repeated after an eviction or an outage of the store.
      backoffLimit: 2
      # A pod that cannot start never fails, and its Job would block all later ones.
      activeDeadlineSeconds: {{ $prune.deadlineSeconds | default 43200 | int64 }}
      template:
        metadata: {{- include "raftbank.podMetadata" $pod | nindent 10 }}
        spec:
          {{- include "raftbank.podSpec" $pod | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: prune
              {{- include "raftbank.mainContainer" $pod | nindent 14 }}
              args:
                - backup
                - prune
                - {{ quote $backup.to }}
                {{- range $rule, $value := $prune.keep }}
                - --keep-{{ $rule }}={{ eq $rule "within" | ternary $value (int64 $value) }}
                {{- end }}
                {{- range $backup.recipients }}
                - --recipient={{ . }}
                {{- end }}
                {{- if $prune.identitySecret }}
                - --identity=/etc/raftbank/identity/backup.identity
                {{- end }}
              env: {{- include "raftbank.env" $pod | nindent 16 }}
              volumeMounts:
                {{- include "raftbank.mounts" $pod | nindent 16 }}
                {{- if $backup.claim }}
                - {name: backups, mountPath: /backups}
                {{- end }}
          volumes:
            {{- include "raftbank.volumes" $pod | nindent 12 }}
            {{- with $backup.claim }}
            - name: backups
              persistentVolumeClaim: {claimName: {{ quote . }}}
            {{- end }}
{{ include "raftbank.defaultEnv" $pod }}
{{- end }}
