groups:
  - name: waverless
    rules:
      - alert: WaverlessNodeDown
        expr: up{job="waverless"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
      - alert: WaverlessFunctionFails
        expr: |
          sum by (app, function) (rate(waverless_invocation_count_total{outcome!~"Completed|Throttled"}[5m]))
            / sum by (app, function) (rate(waverless_invocation_count_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the invocations of {{ $labels.app }}/{{ $labels.function }} fail."
      - alert: WaverlessCallsRefused
        expr: sum by (app, reason) (rate(waverless_invocation_refused_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Calls to {{ $labels.app }} are rejected: {{ $labels.reason }}."
      - alert: WaverlessDeadLetters
        expr: sum by (app) (waverless_deadletter_count) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.app }} has {{ $value }} dead letters. Replay or drop them."
      - alert: WaverlessWorkflowsStuck
        expr: sum by (app, function) (waverless_workflow_stuck) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} workflows of {{ $labels.app }}/{{ $labels.function }} need attention."
      - alert: WaverlessWorkflowsFail
        # The first failure creates the series, and increase() does not count that failure.
        expr: |
          count by (app, function) (
            increase(waverless_workflow_ended_total{state="Failed"}[15m]) > 0
              or (waverless_workflow_ended_total{state="Failed"}
                unless waverless_workflow_ended_total{state="Failed"} offset 15m))
        labels: {severity: warning}
        annotations:
          summary: "Workflows of {{ $labels.app }}/{{ $labels.function }} failed in the last 15 minutes."
      - alert: WaverlessBackgroundWorkFails
        expr: waverless_background_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Background work of node {{ $labels.node }} keeps failing. Run 'waverless doctor'."
      - alert: WaverlessBacklogGrows
        expr: sum by (node, app) (waverless_event_backlog) > 50000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} events of {{ $labels.app }} are waiting. Calls are rejected from 100000 on."
      - alert: WaverlessEventsLate
        # The age covers events that are still waiting. The lag is measured when an event starts to
        # run. Waits for a pause or a named limit count only if another function of the app is late too.
        expr: |
          (max by (app) (waverless_event_age_seconds) > 60
            or histogram_quantile(0.99, sum by (app, le) (rate(waverless_event_lag_seconds_bucket[5m]))) > 60)
            unless on (app) (
              waverless_queue_held > 0
                unless on (app) (waverless_queue_age_seconds > 60 unless waverless_queue_held > 0)
            )
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Events of {{ $labels.app }} wait longer than a minute."
      - alert: WaverlessStoreFails
        expr: waverless_storage_health > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The store of node {{ $labels.node }} rejects writes."
      - alert: WaverlessDiskFills
        expr: waverless_storage_disk_free_bytes < 2e9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} has {{ $value | humanize1024 }}B of free disk space."
      - alert: WaverlessMemoryHigh
        expr: waverless_node_memory_usage_bytes / waverless_node_memory_limit_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} uses {{ $value | humanizePercentage }} of its memory."
      - alert: WaverlessNodeSuspected
        expr: max by (state) (waverless_cluster_members{state=~"suspect|out"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes of the cluster are {{ $labels.state }}."
      - alert: WaverlessLogsLost
        expr: sum by (node) (rate(waverless_log_lines_total{outcome!="sent"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Logs of node {{ $labels.node }} do not reach Loki."
