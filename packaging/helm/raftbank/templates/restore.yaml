{{- /*
Each server has its own Job, because volumes in different zones cannot be mounted in one pod. The
argument is that of _pods.tpl, with server and its claim. Without them, the Job lists the backups,
after it has written one from restore.survivors if there are any.
*/}}
{{- define "raftbank.restoreJob" -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "raftbank.name" .root }}-restore-{{ .server | default "list" }}
  {{- include "raftbank.metadata" . | nindent 2 }}
spec:
  # The command retries through outages of the store. Any other failure needs an operator.
  backoffLimit: 0
  template:
    metadata: {{- include "raftbank.podMetadata" . | nindent 6 }}
    spec:
      {{- include "raftbank.podSpec" . | nindent 6 }}
      restartPolicy: Never
      {{- $survivors := and (not .server) .values.survivors }}
      {{- if $survivors }}
      initContainers:
        - name: salvage
          {{- include "raftbank.mainContainer" . | nindent 10 }}
          args:
            - backup
            - {{ quote .values.from }}
            {{- range $survivors }}
            - --from-data=/survivors/{{ . }}
            {{- end }}
            {{- range .root.Values.backup.recipients }}
            - --recipient={{ . }}
            {{- end }}
          env: {{- include "raftbank.env" . | nindent 12 }}
          volumeMounts:
            {{- include "raftbank.mounts" . | nindent 12 }}
            {{- range $i, $claim := $survivors }}
            - {name: survivor-{{ $i }}, mountPath: /survivors/{{ $claim }}}
            {{- end }}
            {{- if .values.claim }}
            - {name: backups, mountPath: /backups}
            {{- end }}
      {{- end }}
      containers:
        - name: restore
          {{- include "raftbank.mainContainer" . | nindent 10 }}
          args:
            {{- if .server }}
            - restore
            - {{ quote .values.from }}
            - {{ print "--point=" .values.point | quote }}
            - --restore-time={{ .values.time }}
            - --only-server={{ .server }}
            - --new-key-file=/etc/raftbank/key/bank.key
            - --to=/data
            {{- else }}
            - backup
            - list
            - {{ quote .values.from }}
            {{- end }}
            {{- if .values.identitySecret }}
            - --identity=/etc/raftbank/identity/backup.identity
            {{- end }}
          env: {{- include "raftbank.env" . | nindent 12 }}
          volumeMounts:
            {{- include "raftbank.mounts" . | nindent 12 }}
            {{- if .server }}
            - {name: data, mountPath: /data}
            {{- end }}
            {{- if .values.claim }}
            - {name: backups, mountPath: /backups, readOnly: true}
            {{- end }}
      volumes:
        {{- include "raftbank.volumes" . | nindent 8 }}
        {{- if .server }}
        - name: data
          persistentVolumeClaim: {claimName: {{ .claim }}}
        {{- end }}
        {{- with .values.claim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote . }}, readOnly: {{ not $survivors }}}
        {{- end }}
        {{- range $i, $claim := $survivors | default list }}
        - name: survivor-{{ $i }}
          persistentVolumeClaim: {claimName: {{ quote $claim }}}
        {{- end }}
{{- end }}

{{- $restore := include "raftbank.jobValues" (dict "root" . "values" .Values.restore "location" .Values.restore.from) | fromJson }}
{{- $pod := dict "root" . "component" "restore" "values" $restore }}
{{- if .Values.restore.point }}
{{- range $cluster := include "raftbank.clusters" . | fromJsonArray }}
{{- range .servers }}
{{- $claim := printf "data-%s-%d" $cluster.name (int .) }}
---
# The StatefulSet later finds this claim by its name.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  {{- include "raftbank.metadata" (dict "root" $ "component" "server" "cluster" $cluster) | nindent 2 }}
  annotations: {{- include "raftbank.keep" . | nindent 4 }}
spec: {{- include "raftbank.claimSpec" $.Values.servers.volume | nindent 2 }}
---
{{ include "raftbank.restoreJob" (dict "root" $ "component" "restore" "values" $restore "cluster" $cluster "key" true "server" (int .) "claim" $claim) }}
{{- end }}
{{- end }}
{{- else if .Values.restore.from }}
{{ include "raftbank.restoreJob" $pod }}
{{- end }}
{{ include "raftbank.defaultEnv" $pod }}
