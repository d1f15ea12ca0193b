{{/* How the Jobs of prune and restore reach a location of backups. */}}

{{/*
Takes root, a Job's values and its location. Is those values as JSON. For a bucket, they have the
defaults from the values of backup, and its variables as defaultEnv.
*/}}
{{- define "raftbank.jobValues" -}}
{{- $backup := .root.Values.backup }}
{{- $job := deepCopy .values }}
{{- $s3 := "^(AWS_|RAFTBANK_S3_|SSL_CERT_|(?i:https?|no)_(?i:proxy)$)" }}
{{- $credentials := "^AWS_(ACCESS_|SECRET_|SESSION_|PROFILE|SHARED_|CONFIG_|ROLE_|WEB_|CONTAINER_|EC2_)" }}

{{- /* The patterns of the settings that the Job has itself. Each setting has several variables. */}}
{{- $own := list }}
{{- range $name, $value := $job.env }}
  {{- range list $credentials "^(AWS|RAFTBANK_S3)_ENDPOINT" "^(AWS|AWS_DEFAULT|RAFTBANK_S3)_REGION" }}
    {{- if and (regexMatch . $name) (ne $value (dig "env" $name "" $backup)) }}
      {{- $own = append $own . }}
    {{- end }}
  {{- end }}
{{- end }}
{{- range list "envSecret" "serviceAccountName" }}
  {{- if and (hasKey $job .) (ne (get $job .) (get $backup .)) }}
    {{- $own = append $own $credentials }}
  {{- end }}
{{- end }}

{{- /* Another bucket with settings of its own may be at another provider. */}}
{{- $bucket := regexFind "^s3://[^/]+" .location }}
{{- if and $bucket (or (not $own) (eq $bucket (regexFind "^s3://[^/]+" $backup.to))) }}
  {{- if and $backup.serviceAccountName (not (hasKey $job "serviceAccountName")) }}
    {{- $_ := set $job "serviceAccountName" $backup.serviceAccountName }}
  {{- end }}
  {{- /* The backup's keys would take precedence over the Job's role or profile. */}}
  {{- if not (or $job.envSecret (has $credentials $own)) }}
    {{- $_ := set $job "defaultEnvSecret" $backup.envSecret }}
  {{- end }}
  {{- $env := dict }}
  {{- range $name, $value := $backup.env }}
    {{- $replaced := or (hasKey ($job.env | default dict) $name) (and $own (regexMatch (join "|" $own) $name)) }}
    {{- if and (regexMatch $s3 $name) (not $replaced) }}
      {{- $_ := set $env $name $value }}
      {{- include "raftbank.inheritFile" (dict "backup" $backup "job" $job "path" $value) }}
    {{- end }}
  {{- end }}
  {{- $_ := set $job "defaultEnv" $env }}
{{- end }}
{{- toJson $job }}
{{- end }}

{{/*
Adds to job the volume of backup that contains path, unless job has one there. The other volumes are
not shared, because they may have the signing key, or be limited to one node.
*/}}
{{- define "raftbank.inheritFile" -}}
{{- $job := .job }}
{{- $mount := dict }}
{{- range .backup.volumeMounts }}
  {{- if hasPrefix (print (clean .mountPath) "/") (print $.path "/") }}
    {{- $mount = . }}
  {{- end }}
{{- end }}
{{- range $job.volumeMounts }}
  {{- if hasPrefix (print (clean .mountPath) "/") (print $.path "/") }}
    {{- $mount = dict }}
  {{- end }}
{{- end }}
{{- range .backup.volumes }}
  {{- if eq .name (get $mount "name") }}
    {{- $name := print "backup-" .name }}
    {{- $_ := merge (dict "name" $name) . | append ($job.volumes | default list) | uniq | set $job "volumes" }}
    {{- $_ = merge (dict "name" $name) $mount | append ($job.volumeMounts | default list) | set $job "volumeMounts" }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
Takes the argument of _pods.tpl. The defaults are in a ConfigMap because variables in a pod's env
would override the Job's own Secret.
*/}}
{{- define "raftbank.defaultEnv" -}}
{{- if .values.defaultEnv -}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "raftbank.name" .root }}-{{ .component }}-env
  {{- include "raftbank.metadata" . | nindent 2 }}
data: {{- toYaml .values.defaultEnv | nindent 2 }}
{{- end }}
{{- end }}
