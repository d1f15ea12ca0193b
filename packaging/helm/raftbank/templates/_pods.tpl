{{/*
What the workloads share. Unless noted, these templates take a dict with:
  root        the chart's context
  component   the value of the label app.kubernetes.io/component
  values      the component's values; for a Job, those from raftbank.jobValues
  cluster     only for servers and their restore: an entry of raftbank.clusters
  server      only for a restore: the server's id
  rights      only for clients of the bank: the rights of their token
  key         whether the main container needs the bank's key
*/}}

{{- define "raftbank.selector" -}}
app.kubernetes.io/name: raftbank
app.kubernetes.io/instance: {{ include "raftbank.instance" .root | quote }}
{{- with .component }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- with .cluster }}
raftbank/cluster: C{{ int .shard }}
{{- end }}
{{- end }}

{{- define "raftbank.metadata" -}}
namespace: {{ quote .root.Release.Namespace }}
labels:
  {{- include "raftbank.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .root.Release.Service }}
  app.kubernetes.io/version: {{ .root.Chart.AppVersion | replace "+" "_" | trunc 63 | trimAll "._-" | quote }}
  helm.sh/chart: {{ print "raftbank-" .root.Chart.Version | replace "+" "_" | trunc 63 | trimAll "._-" }}
{{- end }}

{{/* The admin pod restarts for a new cluster too, so that "grow" never reads an outdated file. */}}
{{- define "raftbank.podMetadata" -}}
labels:
  {{- include "raftbank.selector" . | nindent 2 }}
  {{- with .values.podLabels }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
annotations:
  kubectl.kubernetes.io/default-container: {{ .component }}
  {{- $watched := eq .component "admin" | ternary "raftbank.config" "raftbank.settings" }}
  checksum/config: {{ include $watched .root | sha256sum | quote }}
  {{- with .values.podAnnotations }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* A pod's spec, except for its containers and volumes. */}}
{{- define "raftbank.podSpec" -}}
automountServiceAccountToken: false
# The variables of a Service could be mistaken for flags.
enableServiceLinks: false
securityContext: {{- toYaml .root.Values.podSecurityContext | nindent 2 }}
{{- with .root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with pick .values "priorityClassName" "serviceAccountName" }}
{{ toYaml . }}
{{- end }}
{{ include "raftbank.placement" . }}
{{- if include "raftbank.renewsToken" . }}
initContainers:
  - name: create-token
    {{- include "raftbank.tokenContainer" . | nindent 4 }}
    args: {{- include "raftbank.tokenArgs" . | nindent 6 }}
{{- end }}
{{- end }}

{{/*
A restore is placed like the servers, because a new volume is created where it is first used.
Anti-affinity ignores Jobs that have finished, so only restore.nodes keeps their volumes apart.
*/}}
{{- define "raftbank.placement" -}}
{{- $values := eq .component "restore" | ternary .root.Values.servers .values }}
{{- if and .server .values.nodes }}
  {{- $node := len .values.nodes | mod (sub .server 1) | index .values.nodes }}
  {{- $values = merge (dict "nodeSelector" (dict "kubernetes.io/hostname" $node)) $values }}
{{- end }}
{{- $domain := $values.topologyKey | default "kubernetes.io/hostname" -}}
affinity:
  {{- with $values.nodeAffinity }}
  nodeAffinity: {{- toYaml . | nindent 4 }}
  {{- end }}
  podAntiAffinity:
    {{- if and .cluster (eq $values.antiAffinity "required") }}
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: {{ $domain }}
        labelSelector:
          matchLabels: {{- include "raftbank.selector" . | nindent 12 }}
    {{- end }}
    preferredDuringSchedulingIgnoredDuringExecution:
      {{- range list $domain "topology.kubernetes.io/zone" | uniq }}
      - weight: 100
        podAffinityTerm:
          topologyKey: {{ . }}
          labelSelector:
            matchLabels: {{- include "raftbank.selector" $ | nindent 14 }}
      {{- end }}
{{- $placement := pick $values "nodeSelector" "tolerations" "topologySpreadConstraints" }}
{{- if has .component (list "admin" "backup") }}
  {{- /* By default they would stay on a failed node for five minutes. The first toleration that matches counts. */}}
  {{- $leave := dict "key" "node.kubernetes.io/unreachable" "operator" "Exists" "effect" "NoExecute" "tolerationSeconds" 0 }}
  {{- $_ := append ($values.tolerations | default list) $leave | set $placement "tolerations" }}
{{- end }}
{{- with $placement }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* What every container has. */}}
{{- define "raftbank.container" -}}
{{- $image := .root.Values.image -}}
image: "{{ $image.repository }}:{{ $image.tag | default (.root.Chart.AppVersion | replace "+" "_") }}"
imagePullPolicy: {{ $image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "raftbank.mainContainer" -}}
{{ include "raftbank.container" . }}
resources: {{- toYaml .values.resources | nindent 2 }}
{{- if or .values.defaultEnvSecret .values.defaultEnv .values.envSecret }}
envFrom:
  {{- /* Later sources take precedence. */}}
  {{- with .values.defaultEnvSecret }}
  - secretRef: {name: {{ quote . }}}
  {{- end }}
  {{- if .values.defaultEnv }}
  - configMapRef: {name: {{ include "raftbank.name" .root }}-{{ .component }}-env}
  {{- end }}
  {{- with .values.envSecret }}
  - secretRef: {name: {{ quote . }}}
  {{- end }}
{{- end }}
{{- end }}

{{/* Unlike flags, variables also apply to commands that "kubectl exec" runs. */}}
{{- define "raftbank.env" -}}
- {name: RAFTBANK_CONFIG, value: /etc/raftbank/config/bank.toml}
{{- if .rights }}
- {name: RAFTBANK_TOKEN_FILE, value: /etc/raftbank/token/token}
{{- end }}
{{- range $name, $value := .values.env }}
- {name: {{ quote $name }}, value: {{ quote $value }}}
{{- end }}
{{- end }}

{{/* Ignores its argument. A restart does not help a process that is only unready. */}}
{{- define "raftbank.probes" -}}
startupProbe:
  httpGet: {path: /livez, port: metrics}
  periodSeconds: 2
  timeoutSeconds: 2
  # Six hours: a server that rebuilds an index reads its whole history.
  failureThreshold: 10800
livenessProbe:
  httpGet: {path: /livez, port: metrics}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: /readyz, port: metrics}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 3
{{- end }}

{{/* No mount has a subPath, which would hide later changes of a Secret. */}}
{{- define "raftbank.mounts" -}}
- {name: config, mountPath: /etc/raftbank/config, readOnly: true}
- {name: tmp, mountPath: /tmp}
{{- if .key }}
- {name: key, mountPath: /etc/raftbank/key, readOnly: true}
{{- end }}
{{- if .rights }}
- {name: token, mountPath: /etc/raftbank/token, readOnly: {{ ne .component "admin" }}}
{{- end }}
{{- if .values.identitySecret }}
- {name: identity, mountPath: /etc/raftbank/identity, readOnly: true}
{{- end }}
{{- with .values.volumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/*
The key is read from its Secret and never copied to a writable volume, where fsGroup would make it
group-writable. raftbank refuses such a key.
*/}}
{{- define "raftbank.volumes" -}}
- name: config
  configMap: {name: {{ include "raftbank.name" .root }}-config}
- name: tmp
  emptyDir: {}
{{- if or .key (include "raftbank.renewsToken" .) }}
- name: key
  secret: {{ include "raftbank.secret" .root.Values.keySecret }}
{{- end }}
{{- if .values.tokenSecret }}
- name: token
  secret: {{ include "raftbank.secret" .values.tokenSecret }}
{{- else if .rights }}
- name: token
  emptyDir: {medium: Memory, sizeLimit: 8Mi}
{{- end }}
{{- with .values.identitySecret }}
- name: identity
  secret: {{ include "raftbank.secret" . }}
{{- end }}
{{- with .values.volumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* Takes a Secret's name. The mode is 0440, in decimal because YAML versions differ on octal. */}}
{{- define "raftbank.secret" -}}
{secretName: {{ quote . }}, defaultMode: 288}
{{- end }}

{{/* Takes the values of a volume. */}}
{{- define "raftbank.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ .size }}}
{{- end }}

{{/* Ignores its argument. The annotations of a claim that must outlive its release. */}}
{{- define "raftbank.keep" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
{{- end }}
