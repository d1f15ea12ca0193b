{{- if and .Values.webhooks.endpointsSecret (not .Values.restore.from) }}
{{- $webhooks := .Values.webhooks }}
{{- $claim := $webhooks.claim | default (print (include "raftbank.name" .) "-webhooks") }}
{{- $pod := dict "root" . "component" "webhooks" "values" $webhooks "rights" (list "read") }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "raftbank.name" . }}-webhooks
  {{- include "raftbank.metadata" $pod | nindent 2 }}
spec:
  # Only one process may send to an endpoint.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "raftbank.selector" $pod | nindent 6 }}
  template:
    metadata: {{- include "raftbank.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "raftbank.podSpec" $pod | nindent 6 }}
      containers:
        - name: webhooks
          {{- include "raftbank.mainContainer" $pod | nindent 10 }}
          args:
            - webhook
            - /etc/raftbank/endpoints/webhooks.toml
            - --data-dir=/data/positions
            - --metrics=0.0.0.0:9100
          env: {{- include "raftbank.env" $pod | nindent 12 }}
          ports:
            - {name: metrics, containerPort: 9100}
          {{- include "raftbank.probes" . | nindent 10 }}
          volumeMounts:
            {{- include "raftbank.mounts" $pod | nindent 12 }}
            - {name: endpoints, mountPath: /etc/raftbank/endpoints, readOnly: true}
            - {name: data, mountPath: /data}
        {{- include "raftbank.renewalContainer" $pod | nindent 8 }}
      volumes:
        {{- include "raftbank.volumes" $pod | nindent 8 }}
        - name: endpoints
          secret: {{ include "raftbank.secret" $webhooks.endpointsSecret }}
        - name: data
          persistentVolumeClaim: {claimName: {{ quote $claim }}}
{{- if not $webhooks.claim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  {{- include "raftbank.metadata" $pod | nindent 2 }}
  annotations: {{- include "raftbank.keep" . | nindent 4 }}
spec: {{- include "raftbank.claimSpec" $webhooks.volume | nindent 2 }}
{{- end }}
{{- end }}
