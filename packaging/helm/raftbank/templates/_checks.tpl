{{/* Refuses values that contradict each other. values.schema.json checks each value by itself. */}}
{{- define "raftbank.checkValues" -}}
{{- $v := .Values }}
{{- if not $v.image.repository }}
  {{- fail "image.repository is required: push the release's image to your registry, and name it here" }}
{{- end }}
{{- if not $v.keySecret }}
  {{- fail "keySecret is required: name a Secret with the file that \"raftbank init --key-file bank.key\" creates" }}
{{- end }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" (include "raftbank.name" .)) }}
  {{- fail "the release's name, instanceOverride or fullnameOverride must begin with a letter and have at most 40 letters, digits and hyphens" }}
{{- end }}
{{- range include "raftbank.clusters" . | fromJsonArray }}
  {{- if ge .parent .shard }}
    {{- fail (printf "splits: C%v cannot be split from C%v, which does not exist before it" .shard .parent) }}
  {{- end }}
{{- end }}
{{- if and $v.founding (or $v.splits $v.restore.from) }}
  {{- fail "founding creates a new bank, so it cannot be combined with splits or restore.from" }}
{{- end }}
{{- if and (int64 $v.numberedAccounts.openingBalance) (not $v.numberedAccounts.perCluster) }}
  {{- fail "numberedAccounts.openingBalance needs numberedAccounts.perCluster" }}
{{- end }}
{{- if and $v.http.plain $v.http.tlsSecret }}
  {{- fail "http.plain and http.tlsSecret cannot be used together" }}
{{- end }}
{{- with $v.http.sso }}
  {{- if and (or .issuer .audience .groups .trustedClients) (not (and .issuer .audience .groups)) }}
    {{- fail "http.sso needs issuer, audience and groups" }}
  {{- end }}
{{- end }}
{{- if and $v.http.tokenSecret (ne (join "," $v.http.rights) "accounts,operate") }}
  {{- fail "http.rights does not limit the token in http.tokenSecret: create that token with these rights instead" }}
{{- end }}
{{- if eq (hasPrefix "/" $v.backup.to) (empty $v.backup.claim) }}
  {{- fail "backup.claim and a directory in backup.to need each other" }}
{{- end }}
{{- if and (not $v.backup.to) (or $v.backup.recipients $v.backup.envSecret $v.backup.tokenSecret) }}
  {{- fail "backup.to is missing, so no backups would be taken" }}
{{- end }}
{{- with $v.prune }}
  {{- if and .schedule (not $v.backup.to) }}
    {{- fail "prune.schedule needs backup.to" }}
  {{- end }}
  {{- if and .schedule (ne (empty .identitySecret) (empty $v.backup.recipients)) }}
    {{- fail "to prune encrypted backups, set both prune.identitySecret and backup.recipients" }}
  {{- end }}
  {{- if and (not .schedule) (or .keep .identitySecret .envSecret .serviceAccountName) }}
    {{- fail "prune.schedule is missing, so the backups would not be pruned" }}
  {{- end }}
{{- end }}
{{- if and (not $v.webhooks.endpointsSecret) (or $v.webhooks.claim $v.webhooks.tokenSecret) }}
  {{- fail "webhooks.endpointsSecret is missing, so no events would be sent" }}
{{- end }}
{{- if eq (hasPrefix "/" $v.restore.from) (empty $v.restore.claim) }}
  {{- fail "restore.claim and a directory in restore.from need each other" }}
{{- end }}
{{- if and (or $v.restore.point $v.restore.time) (not (and $v.restore.from $v.restore.point $v.restore.time)) }}
  {{- fail "a restore needs restore.from, restore.point and restore.time" }}
{{- end }}
{{- if and $v.restore.from (eq $v.restore.from $v.backup.to) (eq $v.restore.claim $v.backup.claim) }}
  {{- fail "backup.to must differ from restore.from: a restored bank needs a new location" }}
{{- end }}
{{- if and $v.restore.survivors (not $v.restore.from) }}
  {{- fail "restore.survivors needs restore.from, an empty location for their backup" }}
{{- end }}
{{- if and $v.restore.survivors (ne (empty $v.restore.identitySecret) (empty $v.backup.recipients)) }}
  {{- fail "to encrypt the backup of restore.survivors, set both restore.identitySecret and backup.recipients" }}
{{- end }}
{{- if and $v.restore.nodes (lt (len $v.restore.nodes) (int $v.serversPerCluster)) }}
  {{- fail (printf "restore.nodes needs at least %v nodes, one for each server of a cluster" $v.serversPerCluster) }}
{{- end }}
{{- end }}

{{/*
Refuses two banks of one release whose Services would select each other's pods. A dependency cannot
see the others' values, so each leaves a mark in .Release, which they share.
*/}}
{{- define "raftbank.checkAliases" -}}
{{- $mark := print "raftbank/" (include "raftbank.instance" .) }}
{{- $path := dir .Template.BasePath }}
{{- $other := get .Release $mark }}
{{- if and $other (ne $other $path) }}
  {{- fail (printf "%s and %s are banks of one release, so they need different values of instanceOverride" $path $other) }}
{{- end }}
{{- $_ := set .Release $mark $path }}
{{- end }}

{{/* Refuses changes that would break the installed bank. With "helm template", lookup finds nothing. */}}
{{- define "raftbank.checkChanges" -}}
{{- range (lookup "v1" "ConfigMap" .Release.Namespace "").items }}
  {{- $sameInstance := eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" .) (include "raftbank.instance" $) }}
  {{- $sameRelease := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name }}
  {{- $sameChart := eq (dig "data" "chart-path" "" .) (dir $.Template.BasePath) }}
  {{- if and (or $sameInstance (and $sameRelease $sameChart)) (dig "data" "fixed-values" "" .) }}
    {{- if eq .data.stage "running" }}
      {{- include "raftbank.checkRunning" (dict "root" $ "installed" .data) }}
    {{- else if not $.Values.restore.from }}
      {{- include "raftbank.checkRestored" $ }}
    {{- end }}
    {{- if ne .data.stage "listing" }}
      {{- include "raftbank.checkFixed" (dict "root" $ "installed" .data) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes root, and as installed the data of the release's present ConfigMap. */}}
{{- define "raftbank.checkFixed" -}}
{{- $wanted := include "raftbank.fixedValues" .root | fromJson }}
{{- range $name, $was := get .installed "fixed-values" | fromJson }}
  {{- if or (not (hasKey $wanted $name)) (deepEqual $was (get $wanted $name)) }}
  {{- else if eq $name "servers.volume" }}
    {{- include "raftbank.checkNoStatefulSets" $.root }}
  {{- else }}
    {{- fail (printf "%s cannot be changed from %s after the installation; see \"Values that cannot change\" in the chart's README" $name (toJson $was)) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Kubernetes cannot change the claim template of a StatefulSet, and would fail halfway through the upgrade. */}}
{{- define "raftbank.checkNoStatefulSets" -}}
{{- range include "raftbank.clusters" . | fromJsonArray }}
  {{- if lookup "apps/v1" "StatefulSet" $.Release.Namespace .name }}
    {{- fail (printf "servers.volume cannot be changed while the StatefulSet %s exists; see \"Enlarging the volumes\" in docs/operate/kubernetes.md" .name) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes the same argument as raftbank.checkFixed. */}}
{{- define "raftbank.checkRunning" -}}
{{- $v := .root.Values }}
{{- if $v.restore.from }}
  {{- fail "restore.from would stop this release's bank: restore into a new release" }}
{{- end }}
{{- if and $v.founding (has .installed.founding (list "false" "true")) }}
  {{- fail "founding cannot be turned on in an upgrade: set founding=false. If the bank was never founded, uninstall the release and install it with founding=true" }}
{{- end }}
{{- range $code, $was := fromJson .installed.decimals }}
  {{- if and (hasKey $v.decimals $code) (ne (int $was) (get $v.decimals $code | int)) }}
    {{- fail (printf "decimals.%s cannot be changed from %v: the bank records it permanently" $code $was) }}
  {{- end }}
{{- end }}
{{- $secret := get .installed "key-secret" }}
{{- if ne $secret $v.keySecret }}
  {{- $was := include "raftbank.bankOfKey" (dict "root" .root "secret" $secret) }}
  {{- if and $was (ne $was (include "raftbank.bankOfKey" (dict "root" .root "secret" $v.keySecret))) }}
    {{- fail (printf "keySecret: %s does not have a key of the same bank as %s" $v.keySecret $secret) }}
  {{- end }}
{{- end }}
{{- range $i, $parent := fromJsonArray .installed.splits }}
  {{- if or (ge $i (len $v.splits)) (ne $parent (index $v.splits $i)) }}
    {{- $name := printf "%s-c%d" (include "raftbank.name" $.root) (add $v.clusters $i 1) }}
    {{- if lookup "apps/v1" "StatefulSet" $.root.Release.Namespace $name }}
      {{- fail (printf "splits must begin with %s: %s may have accounts. If you have cancelled its split, delete that StatefulSet first" $.installed.splits $name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes root and secret. Is the line of a key file that has the bank's id, or empty. */}}
{{- define "raftbank.bankOfKey" -}}
{{ lookup "v1" "Secret" .root.Release.Namespace .secret | dig "data" "bank.key" "" | b64dec | regexFind `bank = "\w+"` }}
{{- end }}

{{/* Refuses to start a bank before all of its servers are restored. */}}
{{- define "raftbank.checkRestored" -}}
{{- range include "raftbank.clusters" . | fromJsonArray }}
  {{- range .servers }}
    {{- $name := printf "%s-restore-%d" (include "raftbank.name" $) (int .) }}
    {{- if not (lookup "batch/v1" "Job" $.Release.Namespace $name | dig "status" "succeeded" 0) }}
      {{- fail (printf "the restore is not complete: the Job %s has not succeeded" $name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
