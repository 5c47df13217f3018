# Alerts on GET /metrics of the console. Load it with `rule_files` in prometheus.yml.
# Rules about a cluster drop `instance` and `pod`, so that several consoles cause one alert. One console's report is enough.
groups:
  - name: redlock
    rules:
      - alert: RedlockNoQuorum
        expr: min without (instance, pod) (redlock_spare_nodes) < 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: Clients cannot acquire locks{{ with or $labels.exported_cluster $labels.cluster }} in cluster {{ . }}{{ end }}.
          description: Redis refuses writes, or a console cannot reach it. The Nodes page shows the fault.

      # Drained and quarantined nodes count as available: clients without the restart guard still use them.
      - alert: RedlockOneFailureAway
        expr: min without (instance, pod) (redlock_spare_nodes) == 0 and max without (instance, pod) (redlock_unavailable_nodes) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: One more node failure will block all locking{{ with or $labels.exported_cluster $labels.cluster }} in cluster {{ . }}{{ end }}.
          description: The Nodes page shows the fault. Do not restart other nodes until it is fixed.

      # A force-expire counts only if the old holder shows activity afterwards.
      - alert: RedlockTwoHolders
        expr: max without (instance, pod) (increase(redlock_incidents_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "Two clients held a lock at the same time. Probable cause: {{ $labels.cause }}."
          description: The History page lists the locks. Check what both clients did.

      - alert: RedlockStuckLock
        expr: max without (instance, pod) (redlock_alerts{cause="stuck"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A lock is stuck, or a leader is missing.
          description: Its holder may still be running. Open the lock in the console for the evidence and advice.

      - alert: RedlockLockWithoutExpiry
        expr: max without (instance, pod) (redlock_alerts{cause="no_expiry"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A lock has no TTL, and is overdue or should have one.
          description: A missing TTL does not show that the holder has exited. See the advice in the console.

      - alert: RedlockNodeQuarantined
        expr: max without (instance, pod) (redlock_node_quarantine_seconds) > 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} is quarantined because it may have lost locks.
          description: The quarantine ends automatically.

      # While it fires, the other rules about locks can miss some.
      - alert: RedlockLocksUnread
        expr: redlock_reading_complete == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The console cannot read locks from some nodes.
          description: See the Nodes page for the error.

      - alert: RedlockMessagesFail
        expr: increase(redlock_alert_delivery_failures_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A webhook delivery failed.
          description: See the Alerts page or the log for the error.

      - alert: RedlockDatabaseUnavailable
        expr: redlock_database_available == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The console cannot use its database.
          description: Locks and alerts still work. See the console's log for the error.

      - alert: RedlockConsoleDown
        expr: absent(redlock_quorum)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: No console is reporting metrics. Lock state is unknown.
          description: Start the console, or check the scrape configuration.

      # `up` of each target that has served a console's metrics, whatever its job is called. The rule reads its own
      # result, so a target stays known for as long as it is down.
      - record: redlock:console_up
        expr: up and on (job, instance, pod) (redlock_quorum or last_over_time(redlock:console_up[1d]))

      # When no console is left, only RedlockConsoleDown fires.
      - alert: RedlockConsoleUnreachable
        expr: redlock:console_up == 0 and on () redlock_quorum
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Console {{ $labels.instance }} is not reporting metrics.
          description: Start it, or see the error on the Targets page of Prometheus.

      # A target that left service discovery has no `up`. The median ignores the extra pods of a rolling update.
      - alert: RedlockConsoleMissing
        expr: count(redlock:console_up) < floor(quantile_over_time(0.5, count(redlock:console_up)[2h:1m]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A console has left service discovery, and none has replaced it.
          description: Start it, unless it was removed on purpose. This alert ends within an hour in either case.
