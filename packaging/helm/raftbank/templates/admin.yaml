{{- if and .Values.admin.enabled (not .Values.restore.from) }}
{{- $pod := dict "root" . "component" "admin" "values" .Values.admin "rights" (list "accounts" "operate") "key" true }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "raftbank.name" . }}-admin
  {{- include "raftbank.metadata" $pod | nindent 2 }}
spec:
  replicas: 1
  # After a rollout, "kubectl exec" must not find the previous pod.
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "raftbank.selector" $pod | nindent 6 }}
  template:
    metadata: {{- include "raftbank.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "raftbank.podSpec" $pod | nindent 6 }}
      containers:
        - name: admin
          {{- include "raftbank.mainContainer" $pod | nindent 10 }}
          args: {{- include "raftbank.renewalArgs" $pod | nindent 12 }}
          env: {{- include "raftbank.env" $pod | nindent 12 }}
          volumeMounts: {{- include "raftbank.mounts" $pod | nindent 12 }}
      volumes: {{- include "raftbank.volumes" $pod | nindent 8 }}
{{- end }}
