# Prometheus alerting rules for raftbank. Configure Prometheus to load this file and to scrape
# each server, client server and backup service at the address given by its --metrics flag:
#
#   rule_files: [alerts.yml]
#   scrape_configs:
#     - job_name: raftbank
#       static_configs: [{targets: ["a.example:9101", "b.example:9102", "c.example:9103"]}]
#
# In the repository, lab/alerts/alerts_test.yml shows when each alert fires, and .ci/alerts checks both files.
# A test keeps docs/alerts.yml and the copy in the Helm chart identical.
groups:
  - name: raftbank
    rules:
      # The share of payments that cross clusters. Both of a payment's clusters count it.
      - record: raftbank:cross_cluster_payments:ratio
        expr: |
          1 - (sum(max by (shard) (rate(raftbank_server_transfers_total{outcome="committed", kind="intra"}[5m]))) or vector(0))
          / sum(max by (shard, kind) (
              rate(raftbank_server_transfers_total{outcome="committed", kind="intra"}[5m])
              or rate(raftbank_server_transfers_total{outcome="committed", kind="cross"}[5m]) / 2))

      - alert: RaftbankNoLeader
        expr: max by (shard) (raftbank_server_has_leader) == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.shard }} has no leader, so its accounts are unavailable, and payments with a caller's id wait on all clusters. Run raftbank status to see which servers are down, and start them."

      - alert: RaftbankServerDown
        expr: up{job="raftbank"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The server at {{ $labels.instance }} is not responding. Check the end of its log for the cause, fix it, and restart the server."

      # A peer that is down exports no metrics, so it raises only RaftbankServerDown.
      - alert: RaftbankPeerUnreachable
        expr: raftbank_server_peer_unreachable_seconds and on (peer) label_replace(raftbank_server_serving, "peer", "$1", "server", "(.+)")
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.shard }} cannot reach server {{ $labels.peer }} at {{ $labels.addr }}, although both are running. Payments can hang. Check the firewall and that address in bank.toml; raftbank status shows the cause."

      - alert: RaftbankTransferInDoubt
        expr: max by (shard) (raftbank_server_oldest_prepared_seconds) > 30
        labels: {severity: page}
        annotations:
          summary: "A transfer has been in doubt on {{ $labels.shard }} for {{ $value | humanizeDuration }}, and its money is reserved. Run raftbank status to see the transfer and which cluster is down or unreachable."

      - alert: RaftbankNotServing
        expr: raftbank_server_serving == 0 unless raftbank_server_learner == 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.shard }} is running but is not participating in its cluster. See http://{{ $labels.instance }}/readyz for the reason."

      - alert: RaftbankAlarm
        expr: raftbank_server_alarm == 1
        labels: {severity: page}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.shard }} has raised the alarm {{ $labels.alarm }}. Run raftbank status for details and recovery steps."

      - alert: RaftbankPaymentsMayBeLost
        expr: min by (shard) (raftbank_server_possible_loss_since_timestamp_seconds > 0)
        labels: {severity: page}
        annotations:
          summary: "Payments that {{ $labels.shard }} has acknowledged since {{ $value | humanizeTimestamp }} may be lost. Senders must send them again with the same ids. Run raftbank status for details."

      - alert: RaftbankReplicaBehind
        expr: raftbank_server_follower_behind_entries > 1000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Server {{ $labels.follower }} of {{ $labels.shard }} is {{ $value }} log entries behind its leader. Check whether it is down or has a slow disk or network. Do not stop any other server of {{ $labels.shard }} until it has caught up."

      - alert: RaftbankHandoverStuck
        expr: max by (shard) (raftbank_server_split{stage="handover"}) == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.shard }} has been split, but the new cluster has no leader, so the accounts that moved are unavailable. Run raftbank status to see which new servers are down, and start them."

      - alert: RaftbankSplitStuck
        expr: max(raftbank_server_split{stage!="handover"}) == 1 and sum(changes(raftbank_server_split_progress_ratio[15m])) == 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "A split has made no progress for at least 15 minutes. Run raftbank status to see what it waits for, then continue or cancel it with raftbank grow."

      - alert: RaftbankDiskFillsUp
        expr: raftbank_server_disk_free_bytes / raftbank_server_disk_size_bytes < 0.2
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of server {{ $labels.server }} has only {{ $value | humanizePercentage }} free space. Free up space or enlarge the disk: new transfers are rejected below 5%."

      # clamp_max gives the reserve, below which new transfers are rejected.
      - alert: RaftbankDiskFullSoon
        expr: >
          raftbank_server_disk_free_bytes / raftbank_server_disk_size_bytes < 0.2
          and predict_linear(raftbank_server_disk_free_bytes[6h], 86400) < clamp_max(raftbank_server_disk_size_bytes / 20, 2 ^ 31)
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The disk of server {{ $labels.server }} has {{ $value | humanizePercentage }} free space, and will be too full for new transfers within a day. Enlarge the disk, or replace the server with one that has a larger disk."

      - alert: RaftbankRepairStuck
        expr: raftbank_server_history_repairing_blocks > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.shard }} has damaged history that it has not been able to repair. Run raftbank status to see which server it waits for, and do not replace that one."

      - alert: RaftbankHistoryLost
        expr: raftbank_server_history_lost_blocks > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.shard }} has damaged history of which no server has an intact copy. Keep all data directories and backups, and run raftbank status for the rows and the remedy."

      - alert: RaftbankHistoryRepaired
        expr: increase(raftbank_server_history_repaired_blocks_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.shard }} has repaired damaged history. Check its disk, and run raftbank check storage."

      - alert: RaftbankIndexDamaged
        expr: raftbank_server_id_index_damaged == 1
        labels: {severity: page}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.shard }} has a damaged id index, and will stop when it needs that part. Run raftbank status to see how to replace it."

      - alert: RaftbankRestartUnsafe
        expr: raftbank_server_restart_unsafe == 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.shard }} has damaged data, and may not start again. Run raftbank status before you stop any server."

      - alert: RaftbankFileRepaired
        expr: increase(raftbank_server_repaired_files_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.shard }} has repaired its Raft log or a small file. Check its disk, and run raftbank check storage."

      - alert: RaftbankScrubOverdue
        expr: raftbank_server_scrub_age_seconds > 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.shard }} has not verified all its data for 14 days. Run raftbank check storage, and raise RAFTBANK_SCRUB_RATE."

      - alert: RaftbankMemoryFillsUp
        expr: max by (shard) (raftbank_server_state_bytes / (raftbank_server_state_limit_bytes > 0)) >= 0.8
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The accounts and holds of {{ $labels.shard }} take {{ $value | humanizePercentage }} of the memory for them, and new ones are refused at 100%. Raise the memory limit of its servers, or add a cluster with raftbank grow."

      - alert: RaftbankIDFilterFillsUp
        expr: max by (shard) (raftbank_server_id_filter_needed_bytes > raftbank_server_id_filter_limit_bytes)
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The id filter of {{ $labels.shard }} needs {{ $value | humanize1024 }}B, which is more than its limit, so payments will slow down as ids are added. Give its servers more memory, or raise or remove index_filter_mib if it is set."

      - alert: RaftbankRevocationsFillUp
        expr: max by (shard) (raftbank_server_revocations) >= 800
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The list of revoked tokens of {{ $labels.shard }} has {{ $value }} of at most 1000 entries, and no token can be revoked when it is full. Rotate the bank's key with raftbank key change."

      - alert: RaftbankSlowDisk
        expr: histogram_quantile(0.99, sum by (server, shard, le) (rate(raftbank_server_log_write_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The 99th percentile of log write latency on server {{ $labels.server }} is {{ $value | humanizeDuration }}. Check whether other processes are using its disk."

      - alert: RaftbankServerStalled
        expr: raftbank_server_longest_turn_seconds >= 2
        labels: {severity: ticket}
        annotations:
          summary: "Server {{ $labels.server }} answered nothing for {{ $value | humanizeDuration }}. Check its log, its disk and its CPU."

      - alert: RaftbankReadStalled
        expr: raftbank_server_stalled_read_seconds > 0
        labels: {severity: ticket}
        annotations:
          summary: "A read of the disk of server {{ $labels.server }} has stalled for {{ $value | humanizeDuration }}. If the server still leads, statements, searches, erasures, captures and refunds may fail. Check its disk."

      - alert: RaftbankClockOff
        expr: abs(raftbank_server_clock_ahead_seconds) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clocks of servers {{ $labels.server }} and {{ $labels.of }} differ by {{ $value | humanizeDuration }}. Check time synchronisation on both machines."

      - alert: RaftbankTimeAhead
        expr: max by (shard) (raftbank_server_time_ahead_seconds) > 30
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The time of {{ $labels.shard }} is {{ $value | humanizeDuration }} ahead of its servers' clocks. Payments are dated in the future, and holds may expire early. See docs/operate/troubleshoot.md#wrong-clocks."

      - alert: RaftbankNoBackup
        expr: time() - max by (shard) (raftbank_server_last_backup_timestamp_seconds) > 26 * 3600
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.shard }} has not been backed up for more than a day. Run raftbank backup, and check why the scheduled backup did not run."

      # From raftbank backup --every. If that process is down, RaftbankServerDown fires instead.
      - alert: RaftbankBackupLate
        expr: time() - raftbank_backup_last_success_timestamp_seconds > 3 * raftbank_backup_interval_seconds
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The backup service at {{ $labels.instance }} has missed several backups, so a disaster would lose more payments than planned. Its log says whether the bank or the store is failing."

      - alert: RaftbankClientNotReady
        expr: raftbank_client_ready == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The client server at {{ $labels.instance }} cannot use the bank. Its log and /readyz give the reason."

      - alert: RaftbankClientCannotReachLeader
        expr: raftbank_client_unreached_leader > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The client server at {{ $labels.instance }} cannot reach server {{ $value }}, the leader of {{ $labels.shard }}, so its requests for that cluster fail, and so do its payments on the others unless it has --skip-id-check. Check the network between them, or restart that server so that another one leads."

      - alert: RaftbankHTTPErrors
        expr: >
          sum by (instance) (rate(raftbank_client_response_seconds_count{route=~".* /v1/.*", status=~"5.."}[5m]))
          / sum by (instance) (rate(raftbank_client_response_seconds_count{route=~".* /v1/.*"}[5m])) > 0.05
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the API requests to {{ $labels.instance }} fail with a server error. Run raftbank status on its machine."

      # Unlike increase(), this also sees rows that were copied before the first scrape.
      - alert: RaftbankBackupFilesLost
        expr: raftbank_backup_recopied_rows_total > 0 unless raftbank_backup_recopied_rows_total == raftbank_backup_recopied_rows_total offset 1h
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Files have disappeared from the location of the backup service at {{ $labels.instance }}, which has copied their rows again. Find out what deletes them, such as an expiry rule, and run raftbank backup verify."

      - alert: RaftbankBackupKeysDiffer
        expr: raftbank_backup_recipient_sets > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The files of the backup service at {{ $labels.instance }} are encrypted for different recipients, so a restore may need several keys. Its log names them. Run raftbank backup prune with the recipients of the service."

      - alert: RaftbankTokenExpires
        expr: raftbank_client_token_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The token of the client server at {{ $labels.instance }} expires in less than 14 days, or has expired. Run raftbank token create and overwrite its token file; no restart is needed. Renew the tokens of applications and backups too."

      - alert: RaftbankCertificateExpires
        expr: raftbank_client_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The certificate of the client server at {{ $labels.instance }} expires in less than 14 days, or has expired. Overwrite the files of --tls-cert and --tls-key; no restart is needed."

      - alert: RaftbankWebhookLag
        expr: raftbank_webhook_lag_seconds > 600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Webhooks for {{ $labels.endpoint }} are more than 10 minutes late. The log of raftbank webhook says whether the receiver or the bank is failing."
