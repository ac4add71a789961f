# Alert rules for Prometheus. Load this file with rule_files in prometheus.yml. Each rule names the cluster, so one Prometheus can watch
# several of them. The rules notice a node that is down by what the other nodes say, and a cluster that is down by its missing metrics.
# A learner that cannot start has no metrics and no vote, so also alert on your job's metric "up". Scrape at least once a minute.
#
# A node that moves gets another label "instance", and its old and new series may overlap or leave a gap. So each rule aggregates that
# label away. In rules that wait 5 minutes or more, last_over_time(...[2m]) keeps the gap from restarting the wait.
groups:
  - name: paxos
    rules:
      # This alert ends after a day. PaxosNoMetrics keeps firing if Prometheus watches no other cluster.
      - alert: PaxosClusterDown
        expr: count by (paxos_cluster) (last_over_time(paxos_node_running[1d])) unless count by (paxos_cluster) (paxos_node_running)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node of cluster {{ $labels.paxos_cluster }} reports metrics"
          description: "All nodes are down, or Prometheus cannot reach them. Start the nodes, or check the targets of Prometheus."

      - alert: PaxosNoMetrics
        expr: absent(paxos_node_running)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No node of any Paxos cluster reports metrics"
          description: "All nodes are down, or Prometheus cannot reach them. No other rule of this file can fire."

      - alert: PaxosNoLeader
        expr: max by (paxos_cluster, paxos_group) (paxos_log_leader) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Group {{ $labels.paxos_group }} of cluster {{ $labels.paxos_cluster }} has no leader"
          description: "Writes and linearizable reads fail. Start the voters that are down, or repair the network between them."

      - alert: PaxosNoQuorum
        expr: |
          max by (job, namespace, paxos_cluster, paxos_node, paxos_group) (paxos_log_quorum_connected) == 0
            and on (paxos_cluster, paxos_node) min by (job, namespace, paxos_cluster, paxos_node) (paxos_node_running) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} hears no quorum of group {{ $labels.paxos_group }}"
          description: "Calls at this node fail. `paxos status` shows which nodes it cannot reach, and why."

      # A node that takes no part may know no voters, and must not hide what the members say.
      - alert: PaxosVoterSilent
        expr: |
          min by (paxos_cluster, paxos_group) (
            paxos_log_silent_voters unless on (paxos_cluster, paxos_node) max by (paxos_cluster, paxos_node) (paxos_node_running) == 0
          ) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} voters of group {{ $labels.paxos_group }} of cluster {{ $labels.paxos_cluster }} are down"
          description: "The cluster survives fewer further failures. Start the nodes. Replace a lost one while a majority serves."

      # The node is refused, has failed, or is still forming or recovering.
      - alert: PaxosNodeNotRunning
        expr: max by (job, namespace, paxos_cluster, paxos_node) (last_over_time(paxos_node_running[2m])) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} takes no part"
          description: "`paxos status` says why, and what to do."

      - alert: PaxosNodeNotices
        expr: max by (job, namespace, paxos_cluster, paxos_node) (last_over_time(paxos_node_notices[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} reports problems with other nodes"
          description: "Examples are another cluster of the same name, two nodes with one id, and failing discovery. See `paxos status`."

      - alert: PaxosVotersMissing
        expr: |
          max by (paxos_cluster) (
            paxos_healing_missing_voters unless on (paxos_cluster, paxos_node) max by (paxos_cluster, paxos_node) (paxos_node_running) == 0
          ) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.paxos_cluster }} has {{ $value }} voters fewer than wanted"
          description: "The cluster survives fewer failures. `paxos healing` says what self-healing waits for."

      # Each node that has restarted may cause two more changes. Its counter was reset, or it has a second series.
      - alert: PaxosLeaderChanges
        expr: |
          max by (paxos_cluster, paxos_group) (increase(paxos_log_leader_changes_total[15m]))
            > 4 + 2 * sum by (paxos_cluster, paxos_group) (
              sum by (paxos_cluster, paxos_group, paxos_node) (resets(paxos_log_leader_changes_total[15m]) + 1) > bool 1
            )
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.paxos_group }} of cluster {{ $labels.paxos_cluster }} changes its leader again and again"
          description: "Usually a node is overloaded, its disk is too slow, or the network loses messages."

      - alert: PaxosNodeLags
        expr: |
          max by (paxos_cluster, paxos_group) (paxos_log_chosen_slot)
            - on (paxos_cluster, paxos_group) group_right
              max by (job, namespace, paxos_cluster, paxos_node, paxos_group) (last_over_time(paxos_log_applied_slot[2m]))
            > on (paxos_cluster, paxos_group) group_left
              100 + 60 * clamp_min(deriv(max by (paxos_cluster, paxos_group) (paxos_log_chosen_slot)[5m:30s]), 0)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} lags in group {{ $labels.paxos_group }}"
          description: "The node is {{ $value }} slots behind, which is more than a minute. Its disk or processor may be too slow."

      - alert: PaxosSlowJournal
        expr: |
          histogram_quantile(0.99, sum by (paxos_cluster, paxos_node, le) (rate(paxos_journal_persist_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The disk of node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} is slow"
          description: "One write in a hundred takes more than {{ $value }} s. Slow disks delay all commands, and cause elections."

      - alert: PaxosSlowCommands
        expr: |
          histogram_quantile(0.99, sum by (paxos_cluster, paxos_node, le) (
            rate(paxos_log_stage_duration_seconds_bucket{paxos_stage="call"}[5m])
          )) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Commands at node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} are slow"
          description: "One command in a hundred takes more than {{ $value }} s. The latency by stage shows where the time goes."

      - alert: PaxosOverload
        expr: |
          sum by (paxos_cluster, paxos_node) (max by (paxos_cluster, paxos_node, paxos_group) (
            rate(paxos_log_commands_total{paxos_outcome="overloaded"}[5m]) + rate(paxos_log_reads_total{paxos_outcome="overloaded"}[5m])
          )) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} refuses calls because of overload"
          description: "{{ $value }} calls per second fail. They were not applied, so the callers may repeat them."

      # A counter may appear with its first refusal, which increase() would miss.
      - alert: PaxosLimitReached
        expr: |
          max by (job, namespace, paxos_cluster, paxos_node, paxos_port, paxos_limit) (
            increase(paxos_port_refusals_total[15m]) > 0
              or (paxos_port_refusals_total > 0 unless last_over_time(paxos_port_refusals_total[1h] offset 15m))
          )
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} refuses clients because of {{ $labels.paxos_limit }}"
          description: "A client of the port {{ $labels.paxos_port }} has met this limit. Some ZooKeeper clients do not report a refused watch."

      - alert: PaxosProblem
        expr: max by (paxos_cluster, paxos_node) (min by (paxos_cluster, paxos_node, paxos_group) (paxos_log_problem)) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} cannot do its part"
          description: "Its disk is full, its journal cannot be written, or its state differs from the others. `paxos status` says which."

      # It fires at once, because a node that stops serving may soon be restarted.
      - alert: PaxosReplicasDiffer
        expr: max by (paxos_cluster, paxos_group) (paxos_log_replicas_differ) == 1
        labels: { severity: critical }
        annotations:
          summary: "The replicas of group {{ $labels.paxos_group }} of cluster {{ $labels.paxos_cluster }} differ"
          description: >-
            A state machine is not deterministic, its code differs between nodes, or a disk has lost acknowledged writes. Delete nothing.
            Fix the cause, and restart the stopped nodes by hand, one at a time. `paxos status` says what to do if they still differ.

      - alert: PaxosDiskAlmostFull
        expr: |
          max by (job, namespace, paxos_cluster, paxos_node) (last_over_time(paxos_disk_free_space_bytes[2m])) < 1073741824
            or (
              predict_linear(max by (job, namespace, paxos_cluster, paxos_node) (paxos_disk_free_space_bytes)[1h:1m], 4 * 3600) < 0
                and on (paxos_cluster, paxos_node) last_over_time(paxos_disk_free_space_bytes[2m])
            )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} is almost full"
          description: "There is less than 1 GiB left, or the disk will be full within four hours. A node with a full disk does not vote."

      - alert: PaxosDecisionsNearDiskReserve
        expr: |
          max by (job, namespace, paxos_cluster, paxos_node) (last_over_time(paxos_decisions_disk_room_bytes[2m]))
            <= min by (job, namespace, paxos_cluster, paxos_node) (last_over_time(paxos_decisions_disk_reserve_bytes[2m])) / 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} has little or no room for decisions"
          description: "New decisions are refused when no quorum has free space above its reserve. Enlarge the volume."

      - alert: PaxosQuotaAlmostReached
        expr: |
          max by (paxos_cluster) (
            sum by (paxos_cluster, paxos_node) (min by (paxos_cluster, paxos_node, paxos_group) (last_over_time(paxos_state_size_bytes[2m])))
              / max by (paxos_cluster, paxos_node) (last_over_time(paxos_state_quota_bytes[2m]))
          ) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The state of cluster {{ $labels.paxos_cluster }} uses {{ $value | humanizePercentage }} of its quota"
          description: "At the quota, writes that grow the state fail. Give all voters more memory or a higher quota, or delete data."

      - alert: PaxosIdempotencyKeysAlmostFull
        expr: |
          max by (paxos_cluster, paxos_group) (
            min by (paxos_cluster, paxos_node, paxos_group) (
              last_over_time(paxos_log_idempotency_keys[2m]) / (last_over_time(paxos_log_idempotency_capacity[2m]) > 0))
          ) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.paxos_group }} of cluster {{ $labels.paxos_cluster }} is near its capacity for idempotency keys"
          description: "At the capacity, writes with new keys fail. Raise paxos.log.idempotency-capacity, or lower idempotency-keep."

      # Most damage is repaired within seconds.
      - alert: PaxosStorageDamaged
        expr: max by (job, namespace, paxos_cluster, paxos_node) (last_over_time(paxos_storage_damaged_files[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} has damage that it cannot repair"
          description: "'paxos status' names the file and the remedy. Act while the other nodes are healthy, and before you restart this one."

      - alert: PaxosSnapshotFails
        expr: |
          max by (job, namespace, paxos_cluster, paxos_node, paxos_group) (increase(paxos_snapshot_failures_total[1h])) > 0
            unless on (paxos_cluster, paxos_node) max_over_time(paxos_notices{paxos_topic="snapshots"}[2m]) == 0
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} cannot write snapshots"
          description: "The journal of group {{ $labels.paxos_group }} grows until a snapshot succeeds. The node logs the reason."

      # By default, a node writes a snapshot after 80,000 slots at the latest.
      - alert: PaxosJournalNotTrimmed
        expr: |
          min by (job, namespace, paxos_cluster, paxos_node, paxos_group) (
            last_over_time(paxos_log_applied_slot[2m]) - last_over_time(paxos_log_trimmed_slot[2m])
          ) > 200000
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The journal of node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} grows"
          description: "It holds {{ $value }} slots of group {{ $labels.paxos_group }}. A restart takes longer, and the disk may fill up."

      # This rule must follow the rules that it names. It stays silent while one of them fires for the same cause.
      - alert: PaxosNotice
        expr: |
          max by (job, namespace, paxos_cluster, paxos_node, paxos_topic) (
            last_over_time(paxos_notices{paxos_topic=~"quarantines|kept_states|ranges|roles|certificates|values|configuration"}[2m])
              or last_over_time(paxos_notices{paxos_topic=~"storage|journal|unwritten_members|upkeep"}[2m])
                unless on (paxos_cluster, paxos_node) ALERTS{alertname="PaxosProblem", alertstate="firing"}
              or last_over_time(paxos_notices{paxos_topic="peers"}[2m])
                unless on (paxos_cluster, paxos_node) ALERTS{alertname="PaxosNodeNotices", alertstate="firing"}
              or last_over_time(paxos_notices{paxos_topic="damage"}[2m])
                unless on (paxos_cluster, paxos_node) ALERTS{alertname="PaxosStorageDamaged", alertstate="firing"}
              or last_over_time(paxos_notices{paxos_topic="disk"}[2m])
                unless on (paxos_cluster, paxos_node) ALERTS{alertname="PaxosDecisionsNearDiskReserve", alertstate="firing"}
              or last_over_time(paxos_notices{paxos_topic="snapshots"}[2m])
                unless on (paxos_cluster, paxos_node) ALERTS{alertname="PaxosSnapshotFails", alertstate="firing"}
              or last_over_time(paxos_notices{paxos_topic="quota"}[2m])
                unless on (paxos_cluster) ALERTS{alertname="PaxosQuotaAlmostReached", alertstate="firing"}
              or last_over_time(paxos_notices{paxos_topic="replicas"}[2m])
                unless on (paxos_cluster) ALERTS{alertname="PaxosReplicasDiffer", alertstate="firing"}
          ) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} has a notice about {{ $labels.paxos_topic }}"
          description: "`paxos status` names the cause and the remedy. See also 'Notices' in troubleshooting.md."

      # A rollout has these notices for a while. If yours take longer than an hour, raise the wait.
      - alert: PaxosRolloutIncomplete
        expr: |
          max by (job, namespace, paxos_cluster, paxos_node, paxos_topic) (
            last_over_time(paxos_notices{paxos_topic=~"rollout|closed_groups|dropped_messages"}[2m])
          ) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.paxos_node }} of cluster {{ $labels.paxos_cluster }} has a notice about {{ $labels.paxos_topic }}"
          description: "The nodes have had different releases or settings for an hour. `paxos status` names the difference."
