# For `promtool test rules`: what fires on which figures.
rule_files: [../../../lib/server/deploy/prometheus-rules.yml]
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - { series: 'redlock_quorum{cluster="eu"}', values: "3x60" }
      # Five minutes of three nodes, then two.
      - { series: 'redlock_unavailable_nodes{cluster="eu"}', values: "2x20 3x40" }
      - { series: 'redlock_spare_nodes{cluster="eu"}', values: "0x20 -1x40" }
    alert_rule_test:
      - alertname: RedlockOneFailureAway
        eval_time: 30s
        exp_alerts: []
      - alertname: RedlockOneFailureAway
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, cluster: eu }
            exp_annotations:
              summary: One more node failure will block all locking in cluster eu.
              description: The Nodes page shows the fault. Do not restart other nodes until it is fixed.
      - alertname: RedlockNoQuorum
        eval_time: 5m
        exp_alerts: []
      - alertname: RedlockNoQuorum
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: critical, cluster: eu }
            exp_annotations:
              summary: Clients cannot acquire locks in cluster eu.
              description: Redis refuses writes, or a console cannot reach it. The Nodes page shows the fault.
      - alertname: RedlockConsoleDown
        eval_time: 10m
        exp_alerts: []

  # The target has its own label `cluster`, so Prometheus has renamed the console's.
  - interval: 15s
    input_series:
      - { series: 'redlock_spare_nodes{cluster="kubernetes",exported_cluster="shop"}', values: "-1x60" }
      - { series: 'redlock_spare_nodes{cluster="kubernetes",exported_cluster="mail"}', values: "1x60" }
    alert_rule_test:
      - alertname: RedlockNoQuorum
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: critical, cluster: kubernetes, exported_cluster: shop }
            exp_annotations:
              summary: Clients cannot acquire locks in cluster shop.
              description: Redis refuses writes, or a console cannot reach it. The Nodes page shows the fault.

  # One healthy server.
  - interval: 15s
    input_series:
      - { series: redlock_spare_nodes, values: "0x60" }
      - { series: redlock_unavailable_nodes, values: "0x60" }
      - { series: 'redlock_incidents_total{cause="restarted"}', values: "0x20 1x40" }
      - { series: 'redlock_alerts{cause="stuck"}', values: "1x60" }
    alert_rule_test:
      - alertname: RedlockOneFailureAway
        eval_time: 10m
        exp_alerts: []
      - alertname: RedlockTwoHolders
        eval_time: 4m
        exp_alerts: []
      - alertname: RedlockTwoHolders
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, cause: restarted }
            exp_annotations:
              summary: "Two clients held a lock at the same time. Probable cause: restarted."
              description: The History page lists the locks. Check what both clients did.
      - alertname: RedlockStuckLock
        eval_time: 30s
        exp_alerts: []
      - alertname: RedlockStuckLock
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, cause: stuck }
            exp_annotations:
              summary: A lock is stuck, or a leader is missing.
              description: Its holder may still be running. Open the lock in the console for the evidence and advice.

  - interval: 15s
    input_series: []
    alert_rule_test:
      - alertname: RedlockConsoleDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: No console is reporting metrics. Lock state is unknown.
              description: Start the console, or check the scrape configuration.

  - interval: 1m
    input_series:
      - { series: 'redlock_alerts{cause="no_expiry"}', values: "0x4 2x14 0x20" }
      - { series: redlock_locks_without_expiry, values: "9x40" }
    alert_rule_test:
      - alertname: RedlockLockWithoutExpiry
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, cause: no_expiry }
            exp_annotations:
              summary: A lock has no TTL, and is overdue or should have one.
              description: A missing TTL does not show that the holder has exited. See the advice in the console.
      - alertname: RedlockLockWithoutExpiry
        eval_time: 25m
        exp_alerts: []

  - interval: 1m
    input_series:
      - { series: 'redlock_node_quarantine_seconds{node="a"}', values: "0x4 60x14 0x20" }
    alert_rule_test:
      - alertname: RedlockNodeQuarantined
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, node: a }
            exp_annotations:
              summary: Node a is quarantined because it may have lost locks.
              description: The quarantine ends automatically.
      - alertname: RedlockNodeQuarantined
        eval_time: 25m
        exp_alerts: []

  - interval: 1m
    input_series:
      - { series: redlock_reading_complete, values: "1x4 0x14 1x20" }
    alert_rule_test:
      - alertname: RedlockLocksUnread
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The console cannot read locks from some nodes.
              description: See the Nodes page for the error.
      - alertname: RedlockLocksUnread
        eval_time: 25m
        exp_alerts: []

  - interval: 1m
    input_series:
      - { series: redlock_alert_delivery_failures_total, values: "0x4 1x35" }
    alert_rule_test:
      - alertname: RedlockMessagesFail
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: A webhook delivery failed.
              description: See the Alerts page or the log for the error.
      - alertname: RedlockMessagesFail
        eval_time: 25m
        exp_alerts: []

  - interval: 1m
    input_series:
      - { series: redlock_database_available, values: "1x4 0x14 1x20" }
    alert_rule_test:
      - alertname: RedlockDatabaseUnavailable
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The console cannot use its database.
              description: Locks and alerts still work. See the console's log for the error.
      - alertname: RedlockDatabaseUnavailable
        eval_time: 25m
        exp_alerts: []

  # Two consoles. One is killed, and later its target is removed.
  - interval: 1m
    input_series:
      - { series: 'redlock_quorum{instance="a"}', values: "3x60" }
      - { series: 'up{instance="a"}', values: "1x60" }
      - { series: 'redlock_quorum{instance="b"}', values: "3x30 stale" }
      - { series: 'up{instance="b"}', values: "1x30 0x9 stale" }
    alert_rule_test:
      - alertname: RedlockConsoleUnreachable
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: Console b is not reporting metrics.
              description: Start it, or see the error on the Targets page of Prometheus.
      - alertname: RedlockConsoleMissing
        eval_time: 40m
        exp_alerts: []
      - alertname: RedlockConsoleUnreachable
        eval_time: 50m
        exp_alerts: []
      - alertname: RedlockConsoleMissing
        eval_time: 50m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: A console has left service discovery, and none has replaced it.
              description: Start it, unless it was removed on purpose. This alert ends within an hour in either case.
