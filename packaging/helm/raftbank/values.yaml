image:
  # Required. No registry has an official image, so push the one of the release to your own.
  repository: ""
  # The default is the chart's appVersion. To pin a digest, write TAG@sha256:DIGEST.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# Required. The name of a Secret with the entry bank.key, from "raftbank init --key-file bank.key".
keySecret: ""

# Lets servers with empty volumes create a new bank: true for an hour after the installation, or until a
# time such as "2027-03-01T12:00:00Z". With Argo CD and other tools that use "helm template", give a time.
founding: false

# These values, down to clusterDomain, cannot be changed after the installation.
# The number of clusters with which the bank is founded. To add one later, use splits.
clusters: 1
# 3 or 5. A cluster of 1 is for development: it does not survive the loss of its volume.
serversPerCluster: 3
# Numbered accounts with play money. A bank for real money has none.
numberedAccounts:
  perCluster: 0
  # In the smallest unit. Quote a number of more than 15 digits.
  openingBalance: 0
  currency: ""
# bank_accounts of bank.toml. It is needed only to restore a bank that had it.
bankAccounts: []
# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

# For each added cluster, the cluster from which it is split, such as [C1]. Only append to it.
splits: []

# Shown in the console's header and by "raftbank status", such as staging. A change restarts all pods.
label: ""

# Decimal places of currencies that are not in ISO 4217, such as {BTC: 8}.
decimals: {}

# Each of servers, http, admin, backup, prune, webhooks and restore also accepts:
#   env         variables by name; any flag is one, such as {RAFTBANK_LOG_FORMAT: json}
#   envSecret   the name of a Secret with further variables
#   podLabels, podAnnotations
# and, as in a pod: nodeSelector, nodeAffinity, tolerations, topologySpreadConstraints,
# priorityClassName, serviceAccountName, volumes and volumeMounts.

servers:
  # The volume of each server. To change these values, see "Enlarging the volumes" in
  # docs/operate/kubernetes.md.
  volume:
    size: 20Gi
    # The default is the default StorageClass.
    storageClass: ""
  # The table [storage] of bank.toml, such as {max_log_mib: 4096}.
  storage: {}
  # "required" never puts two servers of a cluster into one failure domain. "preferred" does if it
  # must, as on a single node.
  antiAffinity: required
  # The node label that defines a failure domain. Different zones are preferred in any case.
  topologyKey: kubernetes.io/hostname
  # With OnDelete, a server is updated only when you delete its pod.
  updateStrategy: RollingUpdate
  # Allow 1 GiB, plus 1 GiB per million accounts of the cluster. Change both values.
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 2Gi}

# The HTTP API and the console.
http:
  enabled: true
  replicas: 2
  # They limit all callers. These two cover every route.
  rights: [accounts, operate]
  # The name of a Secret with the entry token, to use instead of automatic tokens.
  tokenSecret: ""
  # The name of a Secret with tls.crt and tls.key. By default, callers pin the bank's key.
  tlsSecret: ""
  # Serves without TLS, behind a proxy or service mesh that provides it. A plain LoadBalancer
  # does not, and would expose the callers' tokens.
  plain: false
  # Single sign-on through your oauth2-proxy. The first three values enable it.
  sso:
    # The URL of the OpenID Connect provider.
    issuer: ""
    # The proxy's client id.
    audience: ""
    # The rights of each group, such as {helpdesk: [refund, support]}.
    groups: {}
    # Further clients whose tokens for that audience are accepted.
    trustedClients: []
    # The claim that names a user, permanently, in the history.
    nameClaim: sub
    groupsClaim: groups
    signOutURL: /oauth2/sign_out
  # The Service NAME-http. NAME-status has the same port, but is always a plain ClusterIP.
  service:
    type: ClusterIP
    port: 9000
    annotations: {}
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi}

# An idle pod with all rights, in which "kubectl exec" runs an operator's commands.
admin:
  enabled: true
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {memory: 1Gi}

backup:
  # Enables backups: s3://BUCKET/PREFIX, or /backups/DIRECTORY together with claim.
  to: ""
  # The name of your PersistentVolumeClaim, which is mounted at /backups.
  claim: ""
  every: 1m
  # The age public keys for which the backups are encrypted.
  recipients: []
  tokenSecret: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 2Gi}

# A CronJob that verifies the newest backup, and removes old backups and erased text. For a bucket,
# prune and restore default to the S3 settings of backup; see "Access to the bucket" in
# docs/operate/kubernetes.md.
prune:
  # Enables it: a cron schedule in UTC, such as "0 3 * * *".
  schedule: ""
  # The --keep flags of "raftbank backup prune", such as {within: 2d, daily: 30, monthly: 12}.
  # The others are last, hourly, weekly and yearly. Without any, all backups are kept.
  keep: {}
  # For encrypted backups, the name of a Secret with the entry backup.identity.
  identitySecret: ""
  # A Job that has not finished after this time fails, so that the next one can run.
  deadlineSeconds: 43200
  # It needs about as much memory as one server of every cluster together.
  resources:
    requests: {cpu: 500m, memory: 2Gi}

webhooks:
  # Enables webhooks: the name of a Secret with webhooks.toml and any secret_file that it names.
  endpointsSecret: ""
  # The volume for the endpoints' positions.
  volume:
    size: 1Gi
    storageClass: ""
  # The name of an existing claim to use instead, such as that of the bank before a restore.
  claim: ""
  tokenSecret: ""
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 1Gi}

# The Jobs are placed like the servers, so of the values that select nodes, restore has only nodes.
restore:
  # Makes a new release restore a backup instead of running a bank. It has the form of backup.to.
  from: ""
  claim: ""
  # After the loss of most volumes, the old bank's remaining claims, at least one of each cluster.
  # They are written as a backup to restore.from, which must be empty.
  survivors: []
  # The name of the backup. Without it, a Job only lists the backups.
  point: ""
  # Required with point: the present time, such as "2026-12-26T13:30:00Z".
  time: ""
  # For encrypted backups, the name of a Secret with the entry backup.identity.
  identitySecret: ""
  # For volumes that are bound to a node or a zone: the nodes that get servers 1, 2, 3 and so on, by
  # their label kubernetes.io/hostname. The list is repeated for further servers.
  nodes: []
  # Each Job needs about as much memory as one server of every cluster together.
  resources:
    requests: {cpu: 500m, memory: 2Gi}

# Both resources need the Prometheus Operator.
monitoring:
  podMonitor: false
  prometheusRule: false
  interval: 15s
  # The labels by which your Prometheus selects them.
  labels: {}

# The containers that create and renew the services' tokens.
tokens:
  resources:
    requests: {cpu: 5m, memory: 32Mi}
    limits: {memory: 128Mi}

# For all pods. Where the platform assigns the three ids, as OpenShift does, set them to null.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  # Otherwise every start would make all files of a volume group-writable.
  fsGroupChangePolicy: OnRootMismatch
  runAsNonRoot: true
  seccompProfile: {type: RuntimeDefault}

# The prefix of all resources' names, in place of the release's name. Do not change it later.
fullnameOverride: ""
# Replaces the release's name in labels too, for several banks in one release. Do not change it later.
instanceOverride: ""

# The chart ignores enabled, tags and global, which are for a parent chart. enabled has no default
# because a condition that is set overrides the parent's tags.
