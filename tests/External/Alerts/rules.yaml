# Unit tests of the alert rules, for promtool.
rule_files: [../../../docs/operations/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_log_leader{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '1x60'
      - series: 'paxos_log_quorum_connected{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '1x60'
      - series: 'paxos_log_silent_voters{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0x60'
      - series: 'paxos_log_chosen_slot{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0+600x60'
      - series: 'paxos_log_applied_slot{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0+600x60'
      - series: 'paxos_log_trimmed_slot{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0x60'
      - series: 'paxos_disk_free_space_bytes{paxos_cluster="shop", paxos_node="a"}'
        values: '9000000000x60'
      - series: 'paxos_decisions_disk_room_bytes{paxos_cluster="shop", paxos_node="a"}'
        values: '8000000000x60'
      - series: 'paxos_decisions_disk_reserve_bytes{paxos_cluster="shop", paxos_node="a"}'
        values: '1000000000x60'
      - series: 'paxos_port_refusals_total{paxos_cluster="shop", paxos_node="a", paxos_port="http", paxos_limit="max-connections"}'
        values: '0x60'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: []
  - name: the only cluster goes down
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x10 stale'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - { labels: '{alertname="PaxosClusterDown", paxos_cluster="shop"}', value: 1 }
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaxosClusterDown", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosNoMetrics"}', value: 1 }
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples:
          - { labels: '{alertname="PaxosNoMetrics"}', value: 1 }
  - name: one of two clusters goes down, and comes back
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x10 stale _x18 1x20'
      - series: 'paxos_node_running{paxos_cluster="bank", paxos_node="a"}'
        values: '1x60'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="PaxosClusterDown", paxos_cluster="shop"}', value: 1 }
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: []
  - name: one node goes down
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="b"}'
        values: '1x10 stale'
      - series: 'paxos_log_silent_voters{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0x10 1x50'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaxosVoterSilent", paxos_cluster="shop"}', value: 1 }
  - name: the majority is lost
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_log_leader{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0x60'
      - series: 'paxos_log_quorum_connected{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0x60'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="PaxosNoLeader", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosNoQuorum", paxos_cluster="shop"}', value: 1 }
  - name: a node is refused
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '0x60'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="PaxosNodeNotRunning", paxos_cluster="shop"}', value: 1 }
  - name: a slow node
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_log_leader_changes_total{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0+1x60'
      - series: 'paxos_log_chosen_slot{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0+600x60'
      - series: 'paxos_log_applied_slot{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0x60'
      - series: 'paxos_journal_persist_duration_seconds_bucket{paxos_cluster="shop", paxos_node="a", le="0.1"}'
        values: '0x60'
      - series: 'paxos_journal_persist_duration_seconds_bucket{paxos_cluster="shop", paxos_node="a", le="5"}'
        values: '0+100x60'
      - series: 'paxos_journal_persist_duration_seconds_bucket{paxos_cluster="shop", paxos_node="a", le="+Inf"}'
        values: '0+100x60'
      - series: 'paxos_log_stage_duration_seconds_bucket{paxos_cluster="shop", paxos_node="a", paxos_group="default", paxos_stage="call", le="0.1"}'
        values: '0x60'
      - series: 'paxos_log_stage_duration_seconds_bucket{paxos_cluster="shop", paxos_node="a", paxos_group="default", paxos_stage="call", le="5"}'
        values: '0+100x60'
      - series: 'paxos_log_stage_duration_seconds_bucket{paxos_cluster="shop", paxos_node="a", paxos_group="default", paxos_stage="call", le="+Inf"}'
        values: '0+100x60'
      - series: 'paxos_log_commands_total{paxos_cluster="shop", paxos_node="a", paxos_group="default", paxos_outcome="overloaded"}'
        values: '0+5x60'
      - series: 'paxos_log_reads_total{paxos_cluster="shop", paxos_node="a", paxos_group="default", paxos_outcome="overloaded"}'
        values: '0x60'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaxosLeaderChanges", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosNodeLags", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosSlowJournal", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosSlowCommands", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosOverload", paxos_cluster="shop"}', value: 1 }
  - name: two rollouts, and a snapshot that has failed once
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x30'
      - series: 'paxos_log_leader_changes_total{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '3x5 1 2 3 1 2 3x20'
      - series: 'paxos_log_leader_changes_total{paxos_cluster="shop", paxos_node="b", paxos_group="default"}'
        values: '3x5 4 1 2 3 1 2x20'
      - series: 'paxos_snapshot_failures_total{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0x3 1x26'
      - series: 'paxos_notices{paxos_cluster="shop", paxos_node="a", paxos_topic="snapshots"}'
        values: '0x3 1 0x25'
    promql_expr_test:
      - expr: ALERTS
        eval_time: 13m
        exp_samples: []
  - name: a full disk
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_log_problem{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '1x60'
      - series: 'paxos_disk_free_space_bytes{paxos_cluster="shop", paxos_node="a"}'
        values: '1000x60'
      - series: 'paxos_decisions_disk_room_bytes{paxos_cluster="shop", paxos_node="a"}'
        values: '0x60'
      - series: 'paxos_decisions_disk_reserve_bytes{paxos_cluster="shop", paxos_node="a"}'
        values: '1000000000x60'
      - series: 'paxos_snapshot_failures_total{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0+1x60'
      - series: 'paxos_log_applied_slot{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '300000x60'
      - series: 'paxos_log_trimmed_slot{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0x60'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaxosProblem", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosDecisionsNearDiskReserve", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosDiskAlmostFull", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosSnapshotFails", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosJournalNotTrimmed", paxos_cluster="shop"}', value: 1 }
  - name: two replicas of one group differ until one is replaced
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_log_replicas_differ{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0x9 1x9 0x40'
      - series: 'paxos_log_replicas_differ{paxos_cluster="shop", paxos_node="b", paxos_group="default"}'
        values: '0x60'
      - series: 'paxos_log_replicas_differ{paxos_cluster="shop", paxos_node="a", paxos_group="orders"}'
        values: '0x60'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster, paxos_group) (ALERTS{alertstate="firing"})
        eval_time: 9m
      - expr: count by (alertname, paxos_cluster, paxos_group) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="PaxosReplicasDiffer", paxos_cluster="shop", paxos_group="default"}', value: 1 }
      - expr: count by (alertname, paxos_cluster, paxos_group) (ALERTS{alertstate="firing"})
        eval_time: 21m
  - name: one node repairs its damage, and another cannot
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_storage_damaged_files{paxos_cluster="shop", paxos_node="a"}'
        values: '0x9 1 0x40'
      - series: 'paxos_storage_damaged_files{paxos_cluster="shop", paxos_node="b"}'
        values: '0x9 1x40'
    promql_expr_test:
      - expr: count by (alertname, paxos_node) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="PaxosStorageDamaged", paxos_node="b"}', value: 1 }
  - name: little memory
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_state_size_bytes{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '90x60'
      - series: 'paxos_state_quota_bytes{paxos_cluster="shop", paxos_node="a"}'
        values: '100x60'
      - series: 'paxos_log_idempotency_keys{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '90x60'
      - series: 'paxos_log_idempotency_capacity{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '100x60'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="PaxosQuotaAlmostReached", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosIdempotencyKeysAlmostFull", paxos_cluster="shop"}', value: 1 }
  - name: a counter appears with its first refusal
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_port_refusals_total{paxos_cluster="shop", paxos_node="a", paxos_port="zookeeper", paxos_limit="max-watch-bytes"}'
        values: '_x20 1x40'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="PaxosLimitReached", paxos_cluster="shop"}', value: 1 }
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: []
  - name: self-healing succeeds once, and then needs a person
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_node_notices{paxos_cluster="shop", paxos_node="a"}'
        values: '1x2 0x16 2x40'
      - series: 'paxos_healing_missing_voters{paxos_cluster="shop", paxos_node="a"}'
        values: '1x7 0x11 1x40'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: []
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 24m
        exp_samples: []
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="PaxosNodeNotices", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosVotersMissing", paxos_cluster="shop"}', value: 1 }
  - name: a forming node neither hides a silent voter nor reports missing ones
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="b"}'
        values: '0x60'
      - series: 'paxos_log_silent_voters{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '1x60'
      - series: 'paxos_log_silent_voters{paxos_cluster="shop", paxos_node="b", paxos_group="default"}'
        values: '0x60'
      - series: 'paxos_healing_missing_voters{paxos_cluster="shop", paxos_node="a"}'
        values: '0x60'
      - series: 'paxos_healing_missing_voters{paxos_cluster="shop", paxos_node="b"}'
        values: '3x60'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="PaxosNodeNotRunning", paxos_cluster="shop"}', value: 1 }
          - { labels: '{alertname="PaxosVoterSilent", paxos_cluster="shop"}', value: 1 }
  - name: a disk fills up, until its node is taken away
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x60'
      - series: 'paxos_disk_free_space_bytes{paxos_cluster="shop", paxos_node="b"}'
        values: '9000000000-100000000x20 stale'
    promql_expr_test:
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="PaxosDiskAlmostFull", paxos_cluster="shop"}', value: 1 }
      - expr: count by (alertname, paxos_cluster) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: []
  - name: a notice fires while it lasts, unless it needs no action
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x90'
      - series: 'paxos_notices{paxos_cluster="shop", paxos_node="a", paxos_topic="journal"}'
        values: '1x10 0x10'
      - series: 'paxos_notices{paxos_cluster="shop", paxos_node="a", paxos_topic="info"}'
        values: '1x90'
    promql_expr_test:
      - expr: count by (alertname, paxos_topic) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, paxos_topic) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="PaxosNotice", paxos_topic="journal"}', value: 1 }
      - expr: count by (alertname, paxos_topic) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: []
  - name: one cause fires one alert
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x90'
      - series: 'paxos_notices{paxos_cluster="shop", paxos_node="a", paxos_topic="storage"}'
        values: '1x90'
      - series: 'paxos_log_problem{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '1x90'
      - series: 'paxos_notices{paxos_cluster="shop", paxos_node="a", paxos_topic="peers"}'
        values: '1x90'
      - series: 'paxos_node_notices{paxos_cluster="shop", paxos_node="a"}'
        values: '1x90'
    promql_expr_test:
      - expr: count by (alertname, paxos_topic) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="PaxosProblem"}', value: 1 }
          - { labels: '{alertname="PaxosNodeNotices"}', value: 1 }
  - name: an alert that is only pending does not silence a notice
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x90'
      - series: 'paxos_notices{paxos_cluster="shop", paxos_node="a", paxos_topic="storage"}'
        values: '1x90'
      - series: 'paxos_notices{paxos_cluster="shop", paxos_node="a", paxos_topic="peers"}'
        values: '1x90'
      - series: 'paxos_log_problem{paxos_cluster="shop", paxos_node="a", paxos_group="default"}'
        values: '0 0 1 0 0 1 0 0 1 0 0'
      - series: 'paxos_node_notices{paxos_cluster="shop", paxos_node="a"}'
        values: '0 0 1 0 0 1 0 0 1 0 0'
    promql_expr_test:
      - expr: count by (alertname, paxos_topic) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="PaxosNotice", paxos_topic="storage"}', value: 1 }
          - { labels: '{alertname="PaxosNotice", paxos_topic="peers"}', value: 1 }
  - name: a rollout fires only if it does not end
    interval: 1m
    input_series:
      - series: 'paxos_node_running{paxos_cluster="shop", paxos_node="a"}'
        values: '1x90'
      - series: 'paxos_notices{paxos_cluster="shop", paxos_node="a", paxos_topic="rollout"}'
        values: '1x90'
    promql_expr_test:
      - expr: count by (alertname, paxos_topic) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples: []
      - expr: count by (alertname, paxos_topic) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="PaxosRolloutIncomplete", paxos_topic="rollout"}', value: 1 }
