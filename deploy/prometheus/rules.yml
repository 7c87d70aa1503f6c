# What wants somebody's attention. Quotas, failures and expiry have thresholds of
# their own in muster (docs/operate/alerts.md); MusterThresholdMet passes them on. Each
# alert has its remedy in docs/reference/prometheus-alerts.md, and in "muster help".
groups:
  - name: muster
    rules:
      - alert: MusterDown
        expr: up{job="muster"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "muster at {{ $labels.instance }} does not answer"
          remedy: "muster help MusterDown"
      - alert: MusterNotServing
        expr: muster_ready == 0 unless muster_cluster_nodes > 0 # a node that follows serves none
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "muster at {{ $labels.instance }} runs and does not serve devices"
          remedy: "muster help MusterNotServing"
      - alert: MusterRestarts
        expr: changes(process_start_time_seconds{job="muster"}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "muster at {{ $labels.instance }} restarted {{ $value }} times in 30 minutes"
          remedy: "muster help MusterRestarts"
      - alert: MusterItemsSuspended
        expr: muster_problems{kind="items-suspended"} > 0
        labels: {severity: critical}
        annotations:
          summary: "muster at {{ $labels.instance }} has suspended licenses, and refuses their devices (113)"
          remedy: "muster help MusterItemsSuspended"
      - alert: MusterProblem
        # These kinds have alerts of their own.
        expr: muster_problems{kind!~"items-suspended|disk-low|checkpoint|backup|clock|cluster"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "muster at {{ $labels.instance }} has a health problem: {{ $labels.kind }}; muster status says what to do"
          remedy: "muster help MusterProblem"
      - alert: MusterClockJumped
        expr: muster_clock_offset_seconds != 0
        labels: {severity: critical}
        annotations:
          summary: "the clock of muster at {{ $labels.instance }} jumped by {{ $value }} s and is not followed"
          remedy: "muster help MusterClockJumped"
      - alert: MusterDiskLow
        expr: muster_disk_low == 1
        labels: {severity: critical}
        annotations:
          summary: "the disk of muster at {{ $labels.instance }} is nearly full: this server serves no devices"
          remedy: "muster help MusterDiskLow"
      - alert: MusterBackupFails
        expr: muster_backup_failed == 1
        labels: {severity: warning}
        annotations:
          summary: "the scheduled backup of muster at {{ $labels.instance }} failed"
          remedy: "muster help MusterBackupFails"
      - alert: MusterBackupOld
        # The three hours allow for summer time and a slow backup. A new server has no backup until its first night.
        expr: time() - (muster_backup_last_timestamp_seconds != 0) > (muster_backup_interval_seconds > 0) + 3 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the last backup of muster at {{ $labels.instance }} is older than its schedule allows"
          remedy: "muster help MusterBackupOld"
      - alert: MusterLimitNear
        expr: muster_limit_used / muster_limit_max >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "muster at {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its {{ $labels.limit }}"
          remedy: "muster help MusterLimitNear"
      - alert: MusterCheckpointFails
        expr: muster_checkpoint_failures > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "muster at {{ $labels.instance }} can't write a checkpoint: nothing is lost, but the journal grows"
          remedy: "muster help MusterCheckpointFails"
      - alert: MusterClusterNodeAway
        expr: muster_cluster_nodes_away > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes of the muster cluster are away; muster cluster status says which"
          remedy: "muster help MusterClusterNodeAway"
      - alert: MusterClusterAtItsLast
        expr: muster_cluster_leads == 1 and muster_cluster_voters - muster_cluster_voters_away <= floor(muster_cluster_voters / 2) + 1 and muster_cluster_voters_away > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "if one more node of the muster cluster fails, devices are not served any more"
          remedy: "muster help MusterClusterAtItsLast"
      - alert: MusterClusterWithoutLeader
        # The other nodes see a leader that could not be asked.
        expr: max by (cluster) (muster_cluster_sees_leader * on (job, instance) group_left (cluster) muster_cluster_info) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "no node of muster cluster {{ $labels.cluster }} that can be asked sees a leader; if the others see none, devices are not served"
          remedy: "muster help MusterClusterWithoutLeader"
      - alert: MusterClusterNodeCutOff
        expr: muster_cluster_sees_leader == 0 and muster_cluster_nodes > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "muster at {{ $labels.instance }} sees no leader of its cluster"
          remedy: "muster help MusterClusterNodeCutOff"
      - alert: MusterClusterServesApart
        expr: count by (cluster) ((muster_ready == 1) * on (job, instance) group_left (cluster) muster_cluster_info) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} nodes of muster cluster {{ $labels.cluster }} serve devices apart, and may serve more than is licensed"
          remedy: "muster help MusterClusterServesApart"
      - alert: MusterClusterOver
        expr: muster_cluster_over == 1
        labels: {severity: warning}
        annotations:
          summary: "a part of the cluster goes on without muster at {{ $labels.instance }}, which no longer serves devices"
          remedy: "muster help MusterClusterOver"
      - alert: MusterClusterElections
        expr: max by (cluster) (changes(muster_cluster_term[15m]) * on (job, instance) group_left (cluster) muster_cluster_info) > 3
        labels: {severity: warning}
        annotations:
          summary: "muster cluster {{ $labels.cluster }} had {{ $value }} elections in 15 minutes"
          remedy: "muster help MusterClusterElections"
      - alert: MusterClusterSlowLine
        expr: muster_cluster_answer_seconds > 0.3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a node of the muster cluster takes {{ $value }} s to answer the leader"
          remedy: "muster help MusterClusterSlowLine"
      - alert: MusterClusterAlone
        expr: muster_cluster_alone == 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "the main at {{ $labels.instance }} has gone on without its standby"
          remedy: "muster help MusterClusterAlone"
      - alert: MusterClusterBehind
        expr: muster_cluster_behind_entries > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "a node of the muster cluster is {{ $value }} entries behind; see its disk and the network"
          remedy: "muster help MusterClusterBehind"
      - alert: MusterClusterClocksApart
        expr: muster_cluster_clocks_apart_seconds > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the clocks of the muster cluster's nodes are {{ $value }} s apart; have all follow a time server"
          remedy: "muster help MusterClusterClocksApart"
      - alert: MusterPanics
        expr: increase(muster_panics_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "muster at {{ $labels.instance }} met records that made it panic"
          remedy: "muster help MusterPanics"
      - alert: MusterCommitSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(muster_journal_commit_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the disk of muster at {{ $labels.instance }} is slow: one write in a hundred takes more than 250 ms"
          remedy: "muster help MusterCommitSlow"
      - alert: MusterBusy
        expr: rate(muster_busy_total[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "muster at {{ $labels.instance }} answers busy"
          remedy: "muster help MusterBusy"
      - alert: MusterTurnsAway
        expr: rate(muster_connections_refused_total[5m]) + rate(muster_connections_limited_total[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "muster at {{ $labels.instance }} turns connections away"
          remedy: "muster help MusterTurnsAway"
      - alert: MusterFilesShort
        expr: process_open_fds{job="muster"} / process_max_fds{job="muster"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "muster at {{ $labels.instance }} has nearly no open files left"
          remedy: "muster help MusterFilesShort"
      - alert: MusterThresholdMet
        expr: muster_alert_met{rule!="problem"}
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.subject }}: {{ $labels.rule }} met the threshold {{ $labels.threshold }}"
          remedy: "muster help MusterThresholdMet"
      - alert: MusterDevicesRefused
        # The operator asked for the refusals 160, 161, 162 and 164.
        expr: increase(muster_decisions_total{code!~"0|160|161|162|164"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "devices{{ with $labels.project }} of project {{ . }}{{ end }}{{ with printf \"muster_project_info{project='%s'}\" $labels.project | query }} ({{ . | first | label \"project_name\" }}){{ end }} are refused with error {{ $labels.code }}"
          remedy: "muster help MusterDevicesRefused"
      - alert: MusterQuotaExhausted
        # One refusal stays in the range for 15 minutes, so a short peak of floating seats is only a warning.
        expr: increase(muster_decisions_total{code="120"}[15m]) > 0
        for: 20m
        labels: {severity: critical}
        annotations:
          summary: "devices{{ with $labels.project }} of project {{ . }}{{ end }}{{ with printf \"muster_project_info{project='%s'}\" $labels.project | query }} ({{ . | first | label \"project_name\" }}){{ end }} keep being refused: the quota is exhausted (120)"
          remedy: "muster help MusterQuotaExhausted"
      - alert: MusterItemExpired
        expr: muster_item_lapsed{cause="expired"}
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.item }} has expired and is not renewed; after its grace, devices are refused (111)"
          remedy: "muster help MusterItemExpired"
      - alert: MusterItemRevoked
        expr: muster_item_lapsed{cause="revoked"}
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.item }} was revoked and is not replaced, so devices are refused (113)"
          remedy: "muster help MusterItemRevoked"
      - alert: MusterAlertsUndelivered
        expr: muster_alert_deliveries_pending > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "muster at {{ $labels.instance }} can't deliver its alerts"
          remedy: "muster help MusterAlertsUndelivered"
      - alert: MusterAlertsNotEvaluated
        # A node that follows evaluates none.
        expr: time() - muster_alerts_evaluated_timestamp_seconds > 26 * 3600 unless on (job, instance) (muster_cluster_nodes > 0 and muster_cluster_leads == 0)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "muster at {{ $labels.instance }} does not evaluate its usage alerts"
          remedy: "muster help MusterAlertsNotEvaluated"
