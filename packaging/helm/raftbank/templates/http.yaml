{{- if and .Values.http.enabled (not .Values.restore.from) }}
{{- $http := .Values.http }}
{{- $pinned := not (or $http.tlsSecret $http.plain) }}
{{- $scheme := ternary "http" "https" $http.plain }}
{{- $pod := dict "root" . "component" "http" "values" $http "rights" $http.rights "key" $pinned }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "raftbank.name" . }}-http
  {{- include "raftbank.metadata" $pod | nindent 2 }}
spec:
  replicas: {{ int $http.replicas }}
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels: {{- include "raftbank.selector" $pod | nindent 6 }}
  template:
    metadata: {{- include "raftbank.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "raftbank.podSpec" $pod | nindent 6 }}
      # Requests in progress may take up to two minutes to finish.
      terminationGracePeriodSeconds: 135
      containers:
        - name: http
          {{- include "raftbank.mainContainer" $pod | nindent 10 }}
          args:
            - client
            - --serve
            - --listen=0.0.0.0
            - --port=9000
            - --metrics=0.0.0.0:9100
            {{- if $pinned }}
            - --key-file=/etc/raftbank/key/bank.key
            {{- else if $http.plain }}
            - --plain-http
            {{- else }}
            - --tls-cert=/etc/raftbank/tls/tls.crt
            - --tls-key=/etc/raftbank/tls/tls.key
            {{- end }}
            {{- if ($http.sso).issuer }}
            - {{ print "--sso-issuer=" $http.sso.issuer | quote }}
            - {{ print "--sso-audience=" $http.sso.audience | quote }}
            {{- range $group, $rights := $http.sso.groups }}
            - {{ print "--sso-group=" $group "=" (join "," $rights) | quote }}
            {{- end }}
            {{- range $http.sso.trustedClients }}
            - {{ print "--sso-trusted-client=" . | quote }}
            {{- end }}
            {{- with $http.sso.nameClaim }}
            - {{ print "--sso-name-claim=" . | quote }}
            {{- end }}
            {{- with $http.sso.groupsClaim }}
            - {{ print "--sso-groups-claim=" . | quote }}
            {{- end }}
            {{- with $http.sso.signOutURL }}
            - {{ print "--sso-sign-out-url=" . | quote }}
            {{- end }}
            {{- end }}
          env: {{- include "raftbank.env" $pod | nindent 12 }}
          ports:
            - {name: api, containerPort: 9000}
            - {name: metrics, containerPort: 9100}
          {{- include "raftbank.probes" . | nindent 10 }}
          lifecycle:
            # Keep accepting connections until the Service has stopped sending them here.
            preStop:
              sleep: {seconds: 5}
          volumeMounts:
            {{- include "raftbank.mounts" $pod | nindent 12 }}
            {{- if $http.tlsSecret }}
            - {name: tls, mountPath: /etc/raftbank/tls, readOnly: true}
            {{- end }}
        {{- include "raftbank.renewalContainer" $pod | nindent 8 }}
      volumes:
        {{- include "raftbank.volumes" $pod | nindent 8 }}
        {{- with $http.tlsSecret }}
        - name: tls
          secret: {{ include "raftbank.secret" . }}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "raftbank.name" . }}-http
  {{- include "raftbank.metadata" $pod | nindent 2 }}
  {{- with $http.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $http.service.type }}
  selector: {{- include "raftbank.selector" $pod | nindent 4 }}
  ports:
    - {name: api, port: {{ int $http.service.port }}, targetPort: api, appProtocol: {{ $scheme }}}
---
{{- /*
It takes neither the type nor the annotations of http.service, which could publish it. Its own
component label keeps it out of a ServiceMonitor that selects the Service above by that label.
*/}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "raftbank.name" . }}-status
  {{- include "raftbank.metadata" (dict "root" . "component" "status") | nindent 2 }}
spec:
  type: ClusterIP
  # While the whole bank is down, no pod is ready, but each still serves the status and the console.
  publishNotReadyAddresses: true
  selector: {{- include "raftbank.selector" $pod | nindent 4 }}
  ports:
    - {name: api, port: {{ int $http.service.port }}, targetPort: api, appProtocol: {{ $scheme }}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "raftbank.name" . }}-http
  {{- include "raftbank.metadata" $pod | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "raftbank.selector" $pod | nindent 6 }}
{{- end }}
