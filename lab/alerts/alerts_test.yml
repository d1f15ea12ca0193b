# Unit tests for docs/alerts.yml. Run them with .ci/alerts.
rule_files: [../../docs/alerts.yml]
evaluation_interval: 30s
tests:
  - name: a payment between clusters counts once in the share
    interval: 15s
    input_series:
      - {series: 'raftbank_server_transfers_total{server="1", shard="C1", kind="intra", outcome="committed"}', values: "0+45x40"}
      - {series: 'raftbank_server_transfers_total{server="2", shard="C1", kind="intra", outcome="committed"}', values: "0+45x40"}
      - {series: 'raftbank_server_transfers_total{server="1", shard="C1", kind="cross", outcome="committed"}', values: "0+15x40"}
      - {series: 'raftbank_server_transfers_total{server="4", shard="C2", kind="cross", outcome="committed"}', values: "0+15x40"}
    promql_expr_test:
      - expr: round(100 * raftbank:cross_cluster_payments:ratio)
        eval_time: 10m
        exp_samples: [{labels: "{}", value: 25}]

  - name: a healthy bank fires no alerts
    interval: 15s
    input_series:
      - {series: 'up{job="raftbank", instance="a:9101"}', values: "1x480"}
      - {series: 'raftbank_server_serving{server="1", shard="C1"}', values: "1x480"}
      - {series: 'raftbank_server_has_leader{server="1", shard="C1"}', values: "1x480"}
      - {series: 'raftbank_server_has_leader{server="2", shard="C1"}', values: "0x480"}
      - {series: 'raftbank_server_alarm{server="1", shard="C1", alarm="lost_data"}', values: "0x480"}
      - {series: 'raftbank_server_follower_behind_entries{server="1", shard="C1", follower="2"}', values: "0x40 5000x10 0x430"}
      - {series: 'raftbank_server_state_bytes{server="1", shard="C1"}', values: "79x480"}
      - {series: 'raftbank_server_state_limit_bytes{server="1", shard="C1"}', values: "100x480"}
      - {series: 'raftbank_server_state_bytes{server="2", shard="C1"}', values: "79x480"}
      - {series: 'raftbank_server_state_limit_bytes{server="2", shard="C1"}', values: "0x480"}
      - {series: 'raftbank_server_revocations{server="1", shard="C1"}', values: "799x480"}
      - {series: 'raftbank_server_disk_free_bytes{server="1", shard="C1"}', values: "21x480"}
      - {series: 'raftbank_server_disk_size_bytes{server="1", shard="C1"}', values: "100x480"}
      - {series: 'raftbank_server_log_write_seconds_bucket{server="1", shard="C1", le="0.0512"}', values: "0+100x480"}
      - {series: 'raftbank_server_log_write_seconds_bucket{server="1", shard="C1", le="+Inf"}', values: "0+100x480"}
      - {series: 'raftbank_server_clock_ahead_seconds{server="1", shard="C1", of="2"}', values: "-0.2x480"}
      - {series: 'raftbank_server_time_ahead_seconds{server="1", shard="C1"}', values: "0x480"}
      - {series: 'raftbank_server_last_backup_timestamp_seconds{server="1", shard="C1"}', values: "0x480"}
      - {series: 'raftbank_server_split{server="1", shard="C1", stage="copying"}', values: "0x480"}
      - {series: 'raftbank_server_split{server="1", shard="C1", stage="handover"}', values: "0x480"}
      - {series: 'raftbank_server_split_progress_ratio{server="1", shard="C1"}', values: "0x480"}
    alert_rule_test:
      - {eval_time: 2h, alertname: RaftbankHandoverStuck}
      - {eval_time: 2h, alertname: RaftbankSplitStuck}
      - {eval_time: 2h, alertname: RaftbankNoLeader}
      - {eval_time: 2h, alertname: RaftbankServerDown}
      - {eval_time: 2h, alertname: RaftbankNotServing}
      - {eval_time: 2h, alertname: RaftbankAlarm}
      - {eval_time: 2h, alertname: RaftbankReplicaBehind}
      - {eval_time: 13m, alertname: RaftbankReplicaBehind}
      - {eval_time: 2h, alertname: RaftbankDiskFillsUp}
      - {eval_time: 2h, alertname: RaftbankDiskFullSoon}
      - {eval_time: 2h, alertname: RaftbankMemoryFillsUp}
      - {eval_time: 2h, alertname: RaftbankRevocationsFillUp}
      - {eval_time: 2h, alertname: RaftbankSlowDisk}
      - {eval_time: 2h, alertname: RaftbankClockOff}
      - {eval_time: 2h, alertname: RaftbankTimeAhead}
      - {eval_time: 2h, alertname: RaftbankNoBackup}

  - name: a cluster without a leader, and a server that is down
    interval: 15s
    input_series:
      - {series: 'up{job="raftbank", instance="a:9101"}', values: "0x20"}
      - {series: 'raftbank_server_has_leader{server="2", shard="C1"}', values: "1x3 0x17"}
      - {series: 'raftbank_server_has_leader{server="3", shard="C1"}', values: "0x20"}
    alert_rule_test:
      - {eval_time: 75s, alertname: RaftbankNoLeader}
      - eval_time: 90s
        alertname: RaftbankNoLeader
        exp_alerts:
          - exp_labels: {severity: page, shard: C1}
            exp_annotations:
              summary: "C1 has no leader, so its accounts are unavailable, and payments with a caller's id wait on all clusters. Run raftbank status to see which servers are down, and start them."
      - eval_time: 90s
        alertname: RaftbankServerDown
        exp_alerts:
          - exp_labels: {severity: page, job: raftbank, instance: "a:9101"}
            exp_annotations:
              summary: "The server at a:9101 is not responding. Check the end of its log for the cause, fix it, and restart the server."

  - name: a stall, and a client server whose requests fail
    interval: 15s
    input_series:
      - {series: 'raftbank_server_longest_turn_seconds{server="1"}', values: "12x80"}
      - {series: 'raftbank_server_longest_turn_seconds{server="2"}', values: "0.3x80"}
      - {series: 'raftbank_server_stalled_read_seconds{server="1"}', values: "0x80"}
      - {series: 'raftbank_server_stalled_read_seconds{server="2"}', values: "7x80"}
      - {series: 'raftbank_client_ready{instance="a"}', values: "0x80"}
      - {series: 'raftbank_client_ready{instance="b"}', values: "1x80"}
      - {series: 'raftbank_client_response_seconds_count{instance="a", route="PUT /v1/transfers/{id}", status="503"}', values: "0+1x80"}
      - {series: 'raftbank_client_response_seconds_count{instance="a", route="PUT /v1/transfers/{id}", status="200"}', values: "0+3x80"}
      - {series: 'raftbank_client_response_seconds_count{instance="a", route="GET /livez", status="200"}', values: "0+100x80"}
      - {series: 'raftbank_client_response_seconds_count{instance="b", route="PUT /v1/transfers/{id}", status="422"}', values: "0+9x80"}
    alert_rule_test:
      - eval_time: 15s
        alertname: RaftbankServerStalled
        exp_alerts:
          - exp_labels: {severity: ticket, server: 1}
            exp_annotations:
              summary: "Server 1 answered nothing for 12s. Check its log, its disk and its CPU."
      - eval_time: 15s
        alertname: RaftbankReadStalled
        exp_alerts:
          - exp_labels: {severity: ticket, server: 2}
            exp_annotations:
              summary: "A read of the disk of server 2 has stalled for 7s. If the server still leads, statements, searches, erasures, captures and refunds may fail. Check its disk."
      - eval_time: 2m
        alertname: RaftbankClientNotReady
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "The client server at a cannot use the bank. Its log and /readyz give the reason."
      - eval_time: 10m
        alertname: RaftbankHTTPErrors
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "25% of the API requests to a fail with a server error. Run raftbank status on its machine."

  - name: a client server reaches only the followers
    interval: 15s
    input_series:
      - {series: 'raftbank_client_unreached_leader{instance="a", shard="C1"}', values: "2x20"}
      - {series: 'raftbank_client_unreached_leader{instance="a", shard="C2"}', values: "0x7 5 0x10"}
    alert_rule_test:
      - eval_time: 2m
        alertname: RaftbankClientCannotReachLeader
        exp_alerts:
          - exp_labels: {severity: page, instance: a, shard: C1}
            exp_annotations:
              summary: "The client server at a cannot reach server 2, the leader of C1, so its requests for that cluster fail, and so do its payments on the others unless it has --skip-id-check. Check the network between them, or restart that server so that another one leads."

  # The disks of 100 GB reject transfers at 2.1 GB, and that of 10 GB at 0.5 GB.
  - name: disks that are full within a day, and others
    interval: 5m
    input_series:
      # It loses 0.6 GB an hour, so it has a day left after 5.75 hours.
      - {series: 'raftbank_server_disk_free_bytes{server="1"}', values: "20000000000-50000000x96"}
      - {series: 'raftbank_server_disk_size_bytes{server="1"}', values: "100000000000x96"}
      # It loses space faster, but has more than 20%.
      - {series: 'raftbank_server_disk_free_bytes{server="2"}', values: "60000000000-300000000x96"}
      - {series: 'raftbank_server_disk_size_bytes{server="2"}', values: "100000000000x96"}
      # It is low, but steady.
      - {series: 'raftbank_server_disk_free_bytes{server="3"}', values: "600000000x96"}
      - {series: 'raftbank_server_disk_size_bytes{server="3"}', values: "10000000000x96"}
    alert_rule_test:
      - {eval_time: 5h30m, alertname: RaftbankDiskFullSoon}
      - eval_time: 6h40m
        alertname: RaftbankDiskFullSoon
        exp_alerts:
          - exp_labels: {severity: page, server: 1}
            exp_annotations:
              summary: "The disk of server 1 has 16% free space, and will be too full for new transfers within a day. Enlarge the disk, or replace the server with one that has a larger disk."

  - name: an unhealthy server
    interval: 15s
    input_series:
      - {series: 'raftbank_server_serving{instance="a:9101", server="1", shard="C1"}', values: "0x80"}
      - {series: 'raftbank_server_alarm{server="1", shard="C1", alarm="lost_data"}', values: "1x80"}
      - {series: 'raftbank_server_follower_behind_entries{server="1", shard="C1", follower="2"}', values: "5000x80"}
      - {series: 'raftbank_server_state_bytes{server="1", shard="C1"}', values: "85x80"}
      - {series: 'raftbank_server_state_limit_bytes{server="1", shard="C1"}', values: "100x80"}
      - {series: 'raftbank_server_revocations{server="1", shard="C1"}', values: "800x80"}
      - {series: 'raftbank_server_disk_free_bytes{server="1", shard="C1"}', values: "19x80"}
      - {series: 'raftbank_server_disk_size_bytes{server="1", shard="C1"}', values: "100x80"}
      - {series: 'raftbank_server_log_write_seconds_bucket{server="1", shard="C1", le="0.1024"}', values: "0+90x80"}
      - {series: 'raftbank_server_log_write_seconds_bucket{server="1", shard="C1", le="0.2048"}', values: "0+100x80"}
      - {series: 'raftbank_server_log_write_seconds_bucket{server="1", shard="C1", le="+Inf"}', values: "0+100x80"}
      - {series: 'raftbank_server_clock_ahead_seconds{server="1", shard="C1", of="2"}', values: "-2x80"}
    alert_rule_test:
      - eval_time: 15m
        alertname: RaftbankNotServing
        exp_alerts:
          - exp_labels: {severity: page, instance: "a:9101", server: 1, shard: C1}
            exp_annotations:
              summary: "Server 1 of C1 is running but is not participating in its cluster. See http://a:9101/readyz for the reason."
      - eval_time: 15s
        alertname: RaftbankAlarm
        exp_alerts:
          - exp_labels: {severity: page, server: 1, shard: C1, alarm: lost_data}
            exp_annotations:
              summary: "Server 1 of C1 has raised the alarm lost_data. Run raftbank status for details and recovery steps."
      - eval_time: 15m
        alertname: RaftbankReplicaBehind
        exp_alerts:
          - exp_labels: {severity: ticket, server: 1, shard: C1, follower: 2}
            exp_annotations:
              summary: "Server 2 of C1 is 5000 log entries behind its leader. Check whether it is down or has a slow disk or network. Do not stop any other server of C1 until it has caught up."
      - eval_time: 15m
        alertname: RaftbankDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: ticket, server: 1, shard: C1}
            exp_annotations:
              summary: "The disk of server 1 has only 19% free space. Free up space or enlarge the disk: new transfers are rejected below 5%."
      - eval_time: 15m
        alertname: RaftbankMemoryFillsUp
        exp_alerts:
          - exp_labels: {severity: ticket, shard: C1}
            exp_annotations:
              summary: "The accounts and holds of C1 take 85% of the memory for them, and new ones are refused at 100%. Raise the memory limit of its servers, or add a cluster with raftbank grow."
      - eval_time: 15m
        alertname: RaftbankRevocationsFillUp
        exp_alerts:
          - exp_labels: {severity: ticket, shard: C1}
            exp_annotations:
              summary: "The list of revoked tokens of C1 has 800 of at most 1000 entries, and no token can be revoked when it is full. Rotate the bank's key with raftbank key change."
      - eval_time: 15m
        alertname: RaftbankSlowDisk
        exp_alerts:
          - exp_labels: {severity: ticket, server: 1, shard: C1}
            exp_annotations:
              summary: "The 99th percentile of log write latency on server 1 is 194.6ms. Check whether other processes are using its disk."
      - eval_time: 15m
        alertname: RaftbankClockOff
        exp_alerts:
          - exp_labels: {severity: ticket, server: 1, shard: C1, of: 2}
            exp_annotations:
              summary: "The clocks of servers 1 and 2 differ by 2s. Check time synchronisation on both machines."

  - name: a cluster whose time is an hour ahead, across a change of leader
    interval: 15s
    input_series:
      - {series: 'raftbank_server_time_ahead_seconds{server="1", shard="C1"}', values: "3600x2 0x9"}
      - {series: 'raftbank_server_time_ahead_seconds{server="2", shard="C1"}', values: "0x2 3600x9"}
    alert_rule_test:
      - {eval_time: 30s, alertname: RaftbankTimeAhead}
      - eval_time: 90s
        alertname: RaftbankTimeAhead
        exp_alerts:
          - exp_labels: {severity: page, shard: C1}
            exp_annotations:
              summary: "The time of C1 is 1h 0m 0s ahead of its servers' clocks. Payments are dated in the future, and holds may expire early. See docs/operate/troubleshoot.md#wrong-clocks."

  - name: a backup that is older than a day
    interval: 1m
    input_series:
      - {series: 'raftbank_server_last_backup_timestamp_seconds{server="1", shard="C1"}', values: "3600x1800"}
      - {series: 'raftbank_server_last_backup_timestamp_seconds{server="2", shard="C1"}', values: "0x1800"}
    alert_rule_test:
      - {eval_time: 27h, alertname: RaftbankNoBackup}
      - eval_time: 29h
        alertname: RaftbankNoBackup
        exp_alerts:
          - exp_labels: {severity: ticket, shard: C1}
            exp_annotations:
              summary: "C1 has not been backed up for more than a day. Run raftbank backup, and check why the scheduled backup did not run."

  - name: backups every minute that fail from minute 10 to minute 20
    interval: 1m
    input_series:
      - {series: 'raftbank_backup_last_success_timestamp_seconds{instance="b:9097"}', values: "0+60x10 600x8 1200+60x10"}
      - {series: 'raftbank_backup_interval_seconds{instance="b:9097"}', values: "60x30"}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftbankBackupLate}
      - eval_time: 17m
        alertname: RaftbankBackupLate
        exp_alerts:
          - exp_labels: {severity: page, instance: "b:9097"}
            exp_annotations:
              summary: "The backup service at b:9097 has missed several backups, so a disaster would lose more payments than planned. Its log says whether the bank or the store is failing."
      - {eval_time: 22m, alertname: RaftbankBackupLate}

  - name: a deleted backup file and a new recipient after half an hour, and a prune after an hour
    interval: 1m
    input_series:
      - {series: 'raftbank_backup_recopied_rows_total{instance="b:9097"}', values: "0x30 500x80"}
      - {series: 'raftbank_backup_recipient_sets{instance="b:9097"}', values: "1x30 2x30 1x50"}
    alert_rule_test:
      - {eval_time: 25m, alertname: RaftbankBackupFilesLost}
      - eval_time: 45m
        alertname: RaftbankBackupFilesLost
        exp_alerts:
          - exp_labels: {severity: ticket, instance: "b:9097"}
            exp_annotations:
              summary: "Files have disappeared from the location of the backup service at b:9097, which has copied their rows again. Find out what deletes them, such as an expiry rule, and run raftbank backup verify."
      - {eval_time: 100m, alertname: RaftbankBackupFilesLost}
      - {eval_time: 25m, alertname: RaftbankBackupKeysDiffer}
      - eval_time: 45m
        alertname: RaftbankBackupKeysDiffer
        exp_alerts:
          - exp_labels: {severity: ticket, instance: "b:9097"}
            exp_annotations:
              summary: "The files of the backup service at b:9097 are encrypted for different recipients, so a restore may need several keys. Its log names them. Run raftbank backup prune with the recipients of the service."
      - {eval_time: 100m, alertname: RaftbankBackupKeysDiffer}

  - name: a token that expires in 14 days and one hour, and is renewed two hours from now
    interval: 1m
    input_series:
      - {series: 'raftbank_client_token_expiry_timestamp_seconds{instance="a:9110"}', values: "1213200x120 7776000x60"}
    alert_rule_test:
      - {eval_time: 1h, alertname: RaftbankTokenExpires}
      - eval_time: 70m
        alertname: RaftbankTokenExpires
        exp_alerts:
          - exp_labels: {severity: ticket, instance: "a:9110"}
            exp_annotations:
              summary: "The token of the client server at a:9110 expires in less than 14 days, or has expired. Run raftbank token create and overwrite its token file; no restart is needed. Renew the tokens of applications and backups too."
      - {eval_time: 125m, alertname: RaftbankTokenExpires}

  - name: a certificate that expires in 14 days and one hour, and is renewed two hours from now
    interval: 1m
    input_series:
      - {series: 'raftbank_client_certificate_expiry_timestamp_seconds{instance="a:9110"}', values: "1213200x120 7776000x60"}
    alert_rule_test:
      - {eval_time: 1h, alertname: RaftbankCertificateExpires}
      - eval_time: 70m
        alertname: RaftbankCertificateExpires
        exp_alerts:
          - exp_labels: {severity: ticket, instance: "a:9110"}
            exp_annotations:
              summary: "The certificate of the client server at a:9110 expires in less than 14 days, or has expired. Overwrite the files of --tls-cert and --tls-key; no restart is needed."
      - {eval_time: 125m, alertname: RaftbankCertificateExpires}

  - name: an endpoint that fails for half an hour
    interval: 1m
    input_series:
      - {series: 'raftbank_webhook_lag_seconds{endpoint="shop"}', values: "0+60x30 0x10"}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftbankWebhookLag}
      - eval_time: 20m
        alertname: RaftbankWebhookLag
        exp_alerts:
          - exp_labels: {severity: ticket, endpoint: shop}
            exp_annotations:
              summary: "Webhooks for shop are more than 10 minutes late. The log of raftbank webhook says whether the receiver or the bank is failing."
      - {eval_time: 35m, alertname: RaftbankWebhookLag}

  - name: a split that copies for 40 minutes, stalls for 40, and whose new cluster then elects no leader
    interval: 1m
    input_series:
      - {series: 'raftbank_server_split{server="1", shard="C1", stage="copying"}', values: "1x80 0x10"}
      - {series: 'raftbank_server_split{server="1", shard="C1", stage="handover"}', values: "0x80 1x10"}
      - {series: 'raftbank_server_split_progress_ratio{server="1", shard="C1"}', values: "0+0.01x40 0.4x50"}
      - {series: 'raftbank_server_serving{server="10", shard="C4"}', values: "0x90"}
      - {series: 'raftbank_server_learner{server="10", shard="C4"}', values: "1x90"}
    alert_rule_test:
      - {eval_time: 40m, alertname: RaftbankSplitStuck}
      - {eval_time: 40m, alertname: RaftbankNotServing}
      - eval_time: 75m
        alertname: RaftbankSplitStuck
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "A split has made no progress for at least 15 minutes. Run raftbank status to see what it waits for, then continue or cancel it with raftbank grow."
      - {eval_time: 75m, alertname: RaftbankHandoverStuck}
      - eval_time: 83m
        alertname: RaftbankHandoverStuck
        exp_alerts:
          - exp_labels: {severity: page, shard: C1}
            exp_annotations:
              summary: "C1 has been split, but the new cluster has no leader, so the accounts that moved are unavailable. Run raftbank status to see which new servers are down, and start them."

  - name: server 1 has every kind of damage, after a brief one
    interval: 1m
    input_series:
      - {series: 'raftbank_server_history_repairing_blocks{server="1", shard="C1"}', values: "0 1 0x7 1x10"}
      - {series: 'raftbank_server_history_lost_blocks{server="1", shard="C1"}', values: "0x9 1x10"}
      - {series: 'raftbank_server_history_repaired_blocks_total{server="1", shard="C1"}', values: "0x9 1x10"}
      - {series: 'raftbank_server_id_index_damaged{server="1", shard="C1"}', values: "0x9 1x10"}
      - {series: 'raftbank_server_restart_unsafe{server="1", shard="C1"}', values: "0x8 1x11"}
      - {series: 'raftbank_server_repaired_files_total{server="1", shard="C1"}', values: "0x8 1x11"}
      - {series: 'raftbank_server_scrub_age_seconds{server="1", shard="C1"}', values: "1209000+60x20"}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftbankRepairStuck}
      - eval_time: 15m
        alertname: RaftbankRepairStuck
        exp_alerts:
          - exp_labels: {severity: page, server: "1", shard: C1}
            exp_annotations:
              summary: "Server 1 of C1 has damaged history that it has not been able to repair. Run raftbank status to see which server it waits for, and do not replace that one."
      - {eval_time: 1m, alertname: RaftbankHistoryLost}
      - eval_time: 15m
        alertname: RaftbankHistoryLost
        exp_alerts:
          - exp_labels: {severity: page, server: "1", shard: C1}
            exp_annotations:
              summary: "Server 1 of C1 has damaged history of which no server has an intact copy. Keep all data directories and backups, and run raftbank status for the rows and the remedy."
      - {eval_time: 1m, alertname: RaftbankHistoryRepaired}
      - eval_time: 15m
        alertname: RaftbankHistoryRepaired
        exp_alerts:
          - exp_labels: {severity: ticket, server: "1", shard: C1}
            exp_annotations:
              summary: "Server 1 of C1 has repaired damaged history. Check its disk, and run raftbank check storage."
      - {eval_time: 1m, alertname: RaftbankIndexDamaged}
      - eval_time: 15m
        alertname: RaftbankIndexDamaged
        exp_alerts:
          - exp_labels: {severity: page, server: "1", shard: C1}
            exp_annotations:
              summary: "Server 1 of C1 has a damaged id index, and will stop when it needs that part. Run raftbank status to see how to replace it."
      - {eval_time: 1m, alertname: RaftbankRestartUnsafe}
      - eval_time: 15m
        alertname: RaftbankRestartUnsafe
        exp_alerts:
          - exp_labels: {severity: page, server: "1", shard: C1}
            exp_annotations:
              summary: "Server 1 of C1 has damaged data, and may not start again. Run raftbank status before you stop any server."
      - {eval_time: 1m, alertname: RaftbankFileRepaired}
      - eval_time: 15m
        alertname: RaftbankFileRepaired
        exp_alerts:
          - exp_labels: {severity: ticket, server: "1", shard: C1}
            exp_annotations:
              summary: "Server 1 of C1 has repaired its Raft log or a small file. Check its disk, and run raftbank check storage."
      - {eval_time: 1m, alertname: RaftbankScrubOverdue}
      - eval_time: 15m
        alertname: RaftbankScrubOverdue
        exp_alerts:
          - exp_labels: {severity: ticket, server: "1", shard: C1}
            exp_annotations:
              summary: "Server 1 of C1 has not verified all its data for 14 days. Run raftbank check storage, and raise RAFTBANK_SCRUB_RATE."

  - name: server 1 is cut off from server 4, which is running, and from server 5, which is down
    interval: 15s
    input_series:
      - {series: 'raftbank_server_peer_unreachable_seconds{server="1", shard="C1", peer="4", addr="b.example:9004"}', values: "5+15x11 stale"}
      - {series: 'raftbank_server_peer_unreachable_seconds{server="1", shard="C1", peer="5", addr="c.example:9005"}', values: "5+15x20"}
      - {series: 'raftbank_server_serving{server="4", shard="C2"}', values: "1x20"}
      - {series: 'raftbank_server_oldest_prepared_seconds{server="1", shard="C1"}', values: "0+15x11 0x9"}
    alert_rule_test:
      - {eval_time: 30s, alertname: RaftbankPeerUnreachable}
      - {eval_time: 30s, alertname: RaftbankTransferInDoubt}
      - eval_time: 2m
        alertname: RaftbankPeerUnreachable
        exp_alerts:
          - exp_labels: {severity: page, server: "1", shard: C1, peer: "4", addr: "b.example:9004"}
            exp_annotations:
              summary: "Server 1 of C1 cannot reach server 4 at b.example:9004, although both are running. Payments can hang. Check the firewall and that address in bank.toml; raftbank status shows the cause."
      - eval_time: 2m
        alertname: RaftbankTransferInDoubt
        exp_alerts:
          - exp_labels: {severity: page, shard: C1}
            exp_annotations:
              summary: "A transfer has been in doubt on C1 for 2m 0s, and its money is reserved. Run raftbank status to see the transfer and which cluster is down or unreachable."
      - {eval_time: 4m, alertname: RaftbankPeerUnreachable}
      - {eval_time: 4m, alertname: RaftbankTransferInDoubt}

  - name: a possible loss is reported once for its cluster, with the earliest time
    interval: 1m
    input_series:
      - {series: 'raftbank_server_possible_loss_since_timestamp_seconds{server="1", shard="C1"}', values: "0x4 1800000060x10"}
      - {series: 'raftbank_server_possible_loss_since_timestamp_seconds{server="2", shard="C1"}', values: "0x4 1800000000x10"}
      - {series: 'raftbank_server_possible_loss_since_timestamp_seconds{server="3", shard="C1"}', values: "0x15"}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftbankPaymentsMayBeLost}
      - eval_time: 6m
        alertname: RaftbankPaymentsMayBeLost
        exp_alerts:
          - exp_labels: {severity: page, shard: C1}
            exp_annotations:
              summary: "Payments that C1 has acknowledged since 2027-01-15 08:00:00 +0000 UTC may be lost. Senders must send them again with the same ids. Run raftbank status for details."

  - name: the id filter outgrows the smallest limit in its cluster, which then gets more memory
    interval: 1m
    input_series:
      - {series: 'raftbank_server_id_filter_needed_bytes{server="1", shard="C1"}', values: "134217728x29 136314880x60"}
      - {series: 'raftbank_server_id_filter_limit_bytes{server="1", shard="C1"}', values: "134217728x59 805306368x30"}
      - {series: 'raftbank_server_id_filter_needed_bytes{server="2", shard="C1"}', values: "134217728x29 136314880x60"}
      - {series: 'raftbank_server_id_filter_limit_bytes{server="2", shard="C1"}', values: "805306368x90"}
    alert_rule_test:
      - {eval_time: 29m, alertname: RaftbankIDFilterFillsUp}
      - eval_time: 46m
        alertname: RaftbankIDFilterFillsUp
        exp_alerts:
          - exp_labels: {severity: ticket, shard: C1}
            exp_annotations:
              summary: "The id filter of C1 needs 130MiB, which is more than its limit, so payments will slow down as ids are added. Give its servers more memory, or raise or remove index_filter_mib if it is set."
      - {eval_time: 61m, alertname: RaftbankIDFilterFillsUp}

  - name: neither a short burst of holds nor a cluster with only ordered ids fills the id filter
    interval: 1m
    input_series:
      - {series: 'raftbank_server_id_filter_needed_bytes{server="1", shard="C1"}', values: "200000000x40"}
      - {series: 'raftbank_server_id_filter_limit_bytes{server="1", shard="C1"}', values: "268435456x19 134217728x10 268435456x9"}
      - {series: 'raftbank_server_id_filter_needed_bytes{server="4", shard="C2"}', values: "0x40"}
      - {series: 'raftbank_server_id_filter_limit_bytes{server="4", shard="C2"}', values: "1048576x40"}
    alert_rule_test:
      - {eval_time: 30m, alertname: RaftbankIDFilterFillsUp}
      - {eval_time: 40m, alertname: RaftbankIDFilterFillsUp}
