{{- if not .Values.restore.from }}
{{- $name := include "raftbank.name" . }}
{{- $all := dict "root" . "component" "server" }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-servers
  {{- include "raftbank.metadata" $all | nindent 2 }}
spec:
  # It gives the pods their host names, by which earlier charts' processes find them during an upgrade.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "raftbank.selector" $all | nindent 4 }}
  ports:
    - {name: bank, port: 9001, targetPort: bank, appProtocol: tcp}
{{- range include "raftbank.clusters" . | fromJsonArray }}
{{- $pod := dict "root" $ "component" "server" "values" $.Values.servers "cluster" . "key" true }}
{{- range .servers }}
{{- $podName := printf "%s-%d" $pod.cluster.name (int .) }}
---
# A new pod has a new address, and DNS caches keep the old one for up to 30 s. That of a Service stays.
apiVersion: v1
kind: Service
metadata:
  name: {{ $podName }}
  {{- include "raftbank.metadata" $pod | nindent 2 }}
spec:
  # Servers must reach each other to become ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "raftbank.selector" $pod | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $podName }}
  ports:
    - {name: bank, port: 9001, targetPort: bank, appProtocol: tcp}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .name }}
  {{- include "raftbank.metadata" $pod | nindent 2 }}
spec:
  serviceName: {{ $name }}-servers
  replicas: {{ len .servers }}
  # A pod's ordinal is its server's id.
  ordinals: {start: {{ first .servers | int }}}
  # The first server is not ready until the others run.
  podManagementPolicy: Parallel
  updateStrategy: {type: {{ $.Values.servers.updateStrategy }}}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {{- include "raftbank.selector" $pod | nindent 6 }}
  template:
    metadata: {{- include "raftbank.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "raftbank.podSpec" $pod | nindent 6 }}
      containers:
        - name: server
          {{- include "raftbank.mainContainer" $pod | nindent 10 }}
          args:
            - server
            - $(SERVER_ID)
            - --data-dir=/data/$(SERVER_ID)
            - --key-file=/etc/raftbank/key/bank.key
            - --listen=0.0.0.0
            - --metrics=0.0.0.0:9100
          env:
            - name: SERVER_ID
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            - name: RAFTBANK_ALLOW_FOUNDING
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-config, key: founding}
            {{- include "raftbank.env" $pod | nindent 12 }}
          ports:
            - {name: bank, containerPort: 9001}
            - {name: metrics, containerPort: 9100}
          {{- include "raftbank.probes" . | nindent 10 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- include "raftbank.mounts" $pod | nindent 12 }}
      volumes: {{- include "raftbank.volumes" $pod | nindent 8 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec: {{- include "raftbank.claimSpec" $.Values.servers.volume | nindent 8 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  {{- include "raftbank.metadata" $pod | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "raftbank.selector" $pod | nindent 6 }}
{{- end }}
{{- end }}
