{{- $name := include "raftbank.name" . }}
{{- $bank := printf "%s/%s" .Release.Namespace (include "raftbank.instance" .) }}
{{- $metadata := include "raftbank.metadata" (dict "root" .) | fromYaml }}
{{- $metadata = merge $metadata (dict "name" $name "labels" .Values.monitoring.labels) }}
{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "raftbank.selector" (dict "root" .) | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      interval: {{ .Values.monitoring.interval }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: raftbank}
        - {action: replace, targetLabel: bank, replacement: {{ $bank }}}
        # A server keeps its pod's name, but not its address.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.monitoring.prometheusRule }}
{{- /*
files/alerts.yml is a copy of docs/alerts.yml. Every selector is limited to this release: otherwise
the leader of another bank's C1 would hide that this one has none.
*/}}
{{- $alerts := .Files.Get "files/alerts.yml" | fromYaml }}
{{- range $alerts.groups }}
  {{- range .rules }}
    {{- $expr := regexReplaceAll `\b(raftbank_\w+|up)\b` .expr (printf `${1}{bank=%q}` $bank) }}
    {{- $_ := set . "expr" (replace "}{" ", " $expr) }}
    {{- $_ = set . "labels" (merge (dict "bank" $bank "namespace" $.Release.Namespace) (.labels | default dict)) }}
  {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- toYaml $metadata | nindent 2 }}
spec: {{- toYaml $alerts | nindent 2 }}
{{- end }}
