{{- if and .Values.backup.to (not .Values.restore.from) }}
{{- $backup := .Values.backup }}
{{- $pod := dict "root" . "component" "backup" "values" $backup "rights" (list "operate") }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "raftbank.name" . }}-backup
  {{- include "raftbank.metadata" $pod | nindent 2 }}
spec:
  # Only one process may write to a location.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "raftbank.selector" $pod | nindent 6 }}
  template:
    metadata: {{- include "raftbank.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "raftbank.podSpec" $pod | nindent 6 }}
      containers:
        - name: backup
          {{- include "raftbank.mainContainer" $pod | nindent 10 }}
          args:
            - backup
            - {{ quote $backup.to }}
            - --every={{ $backup.every }}
            - --metrics=0.0.0.0:9100
          env:
            {{- include "raftbank.env" $pod | nindent 12 }}
            {{- with $backup.recipients }}
            - {name: RAFTBANK_RECIPIENT, value: {{ join "," . | quote }}}
            {{- end }}
          ports:
            - {name: metrics, containerPort: 9100}
          {{- include "raftbank.probes" . | nindent 10 }}
          volumeMounts:
            {{- include "raftbank.mounts" $pod | nindent 12 }}
            {{- if $backup.claim }}
            - {name: backups, mountPath: /backups}
            {{- end }}
        {{- include "raftbank.renewalContainer" $pod | nindent 8 }}
      volumes:
        {{- include "raftbank.volumes" $pod | nindent 8 }}
        {{- with $backup.claim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
{{- end }}
