# promtool test rules waverless.rules.test.yml
rule_files:
  - waverless.rules.yml

evaluation_interval: 1m

tests:
  - name: a healthy node triggers no alert
    interval: 1m
    input_series:
      - {series: 'up{job="waverless", instance="a"}', values: "1x30"}
      - {series: 'waverless_invocation_count_total{app="shop", function="order", outcome="Completed"}', values: "0+600x30"}
      - {series: 'waverless_invocation_count_total{app="shop", function="order", outcome="Failed"}', values: "0+6x30"}
      - {series: 'waverless_invocation_refused_total{app="shop", function="order", reason="Overloaded"}', values: "7x30"}
      - {series: 'waverless_deadletter_count{app="shop", node="1"}', values: "0x30"}
      - {series: 'waverless_event_backlog{app="shop", node="1"}', values: "2000x30"}
      - {series: 'waverless_event_age_seconds{app="shop", node="1"}', values: "2x30"}
      - {series: 'waverless_event_lag_seconds_bucket{app="shop", le="1"}', values: "0+60x30"}
      - {series: 'waverless_event_lag_seconds_bucket{app="shop", le="+Inf"}', values: "0+60x30"}
      - {series: 'waverless_storage_health{node="1"}', values: "0x30"}
      - {series: 'waverless_storage_disk_free_bytes{node="1"}', values: "50000000000x30"}
      - {series: 'waverless_node_memory_usage_bytes{node="1"}', values: "500000000x30"}
      - {series: 'waverless_node_memory_limit_bytes{node="1"}', values: "1000000000x30"}
      - {series: 'waverless_cluster_members{state="alive", node="1"}', values: "3x30"}
      - {series: 'waverless_cluster_members{state="suspect", node="1"}', values: "0 1 0x28"}
      - {series: 'waverless_log_lines_total{outcome="sent", node="1"}', values: "0+60x30"}
      - {series: 'waverless_log_lines_total{outcome="dropped", node="1"}', values: "5x30"}
    promql_expr_test:
      - expr: ALERTS
        eval_time: 25m
        exp_samples: []

  - name: a node that does not answer
    interval: 1m
    input_series:
      - {series: 'up{job="waverless", instance="a"}', values: "1 1 0x10"}
    alert_rule_test:
      - {eval_time: 2m, alertname: WaverlessNodeDown, exp_alerts: []}
      - eval_time: 4m
        alertname: WaverlessNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: waverless, instance: a}
            exp_annotations: {summary: "a does not answer."}

  - name: a function that fails in 10% of its invocations
    interval: 1m
    input_series:
      - {series: 'waverless_invocation_count_total{app="shop", function="order", outcome="Completed"}', values: "0+540x20"}
      - {series: 'waverless_invocation_count_total{app="shop", function="order", outcome="Trapped"}', values: "0+60x20"}
    alert_rule_test:
      - {eval_time: 4m, alertname: WaverlessFunctionFails, exp_alerts: []}
      - eval_time: 15m
        alertname: WaverlessFunctionFails
        exp_alerts:
          - exp_labels: {severity: warning, app: shop, function: order}
            exp_annotations: {summary: "10% of the invocations of shop/order fail."}

  - name: rejected calls
    interval: 1m
    input_series:
      - {series: 'waverless_invocation_refused_total{app="shop", function="order", reason="QueueFull"}', values: "0+60x20"}
    alert_rule_test:
      - eval_time: 15m
        alertname: WaverlessCallsRefused
        exp_alerts:
          - exp_labels: {severity: warning, app: shop, reason: QueueFull}
            exp_annotations: {summary: "Calls to shop are rejected: QueueFull."}

  - name: dead letters on two nodes
    interval: 1m
    input_series:
      - {series: 'waverless_deadletter_count{app="shop", node="1"}', values: "0 0 2x10"}
      - {series: 'waverless_deadletter_count{app="shop", node="2"}', values: "0 0 1x10"}
    alert_rule_test:
      - {eval_time: 2m, alertname: WaverlessDeadLetters, exp_alerts: []}
      - eval_time: 4m
        alertname: WaverlessDeadLetters
        exp_alerts:
          - exp_labels: {severity: warning, app: shop}
            exp_annotations: {summary: "shop has 3 dead letters. Replay or drop them."}

  - name: a backlog near its limit
    interval: 1m
    input_series:
      - {series: 'waverless_event_backlog{app="shop", node="1"}', values: "60000x10"}
    alert_rule_test:
      - eval_time: 6m
        alertname: WaverlessBacklogGrows
        exp_alerts:
          - exp_labels: {severity: warning, app: shop, node: "1"}
            exp_annotations: {summary: "60000 events of shop are waiting. Calls are rejected from 100000 on."}

  - name: events that are waiting, and events that have waited
    interval: 1m
    input_series:
      - {series: 'waverless_event_age_seconds{app="stuck", node="1"}', values: "0+60x30"}
      - {series: 'waverless_queue_age_seconds{app="stuck", function="a", node="1"}', values: "0+60x30"}
      - {series: 'waverless_queue_held{app="stuck", function="b", node="1"}', values: "1x30"}
      - {series: 'waverless_event_age_seconds{app="paused", node="1"}', values: "0+60x30"}
      - {series: 'waverless_queue_age_seconds{app="paused", function="a", node="1"}', values: "0+60x30"}
      - {series: 'waverless_queue_held{app="paused", function="a", node="1"}', values: "1x30"}
      - {series: 'waverless_event_lag_seconds_bucket{app="slow", le="60"}', values: "0x30"}
      - {series: 'waverless_event_lag_seconds_bucket{app="slow", le="600"}', values: "0+60x30"}
      - {series: 'waverless_event_lag_seconds_bucket{app="slow", le="+Inf"}', values: "0+60x30"}
    alert_rule_test:
      - eval_time: 20m
        alertname: WaverlessEventsLate
        exp_alerts:
          - exp_labels: {severity: warning, app: stuck}
            exp_annotations: {summary: "Events of stuck wait longer than a minute."}
          - exp_labels: {severity: warning, app: slow}
            exp_annotations: {summary: "Events of slow wait longer than a minute."}

  - name: a failed store on a nearly full disk
    interval: 1m
    input_series:
      - {series: 'waverless_storage_health{node="1"}', values: "2x10"}
      - {series: 'waverless_storage_disk_free_bytes{node="1"}', values: "1073741824x10"}
    alert_rule_test:
      - eval_time: 6m
        alertname: WaverlessStoreFails
        exp_alerts:
          - exp_labels: {severity: critical, node: "1"}
            exp_annotations: {summary: "The store of node 1 rejects writes."}
      - eval_time: 6m
        alertname: WaverlessDiskFills
        exp_alerts:
          - exp_labels: {severity: warning, node: "1"}
            exp_annotations: {summary: "Node 1 has 1GiB of free disk space."}

  - name: a node that uses nearly all of its memory
    interval: 1m
    input_series:
      - {series: 'waverless_node_memory_usage_bytes{node="1"}', values: "950x10"}
      - {series: 'waverless_node_memory_limit_bytes{node="1"}', values: "1000x10"}
    alert_rule_test:
      - eval_time: 6m
        alertname: WaverlessMemoryHigh
        exp_alerts:
          - exp_labels: {severity: warning, node: "1"}
            exp_annotations: {summary: "Node 1 uses 95% of its memory."}

  - name: a node that two others suspect
    interval: 1m
    input_series:
      - {series: 'waverless_cluster_members{state="suspect", node="1"}', values: "1x10"}
      - {series: 'waverless_cluster_members{state="suspect", node="2"}', values: "1x10"}
    alert_rule_test:
      - eval_time: 3m
        alertname: WaverlessNodeSuspected
        exp_alerts:
          - exp_labels: {severity: warning, state: suspect}
            exp_annotations: {summary: "1 nodes of the cluster are suspect."}

  - name: logs that Loki rejects
    interval: 1m
    input_series:
      - {series: 'waverless_log_lines_total{outcome="refused", node="1"}', values: "0+60x20"}
    alert_rule_test:
      - eval_time: 15m
        alertname: WaverlessLogsLost
        exp_alerts:
          - exp_labels: {severity: warning, node: "1"}
            exp_annotations: {summary: "Logs of node 1 do not reach Loki."}

  - name: stuck workflows on two nodes
    interval: 1m
    input_series:
      - {series: 'waverless_workflow_stuck{app="shop", function="pay", node="1"}', values: "1x10"}
      - {series: 'waverless_workflow_stuck{app="shop", function="pay", node="2"}', values: "2x10"}
    alert_rule_test:
      - eval_time: 6m
        alertname: WaverlessWorkflowsStuck
        exp_alerts:
          - exp_labels: {severity: critical, app: shop, function: pay}
            exp_annotations: {summary: "3 workflows of shop/pay need attention."}

  - name: the first failure of a workflow, and a later one
    interval: 1m
    input_series:
      - series: 'waverless_workflow_ended_total{app="shop", function="pay", state="Failed"}'
        values: "1x30 2x10"
    alert_rule_test:
      - eval_time: 2m
        alertname: WaverlessWorkflowsFail
        exp_alerts:
          - exp_labels: {severity: warning, app: shop, function: pay}
            exp_annotations: {summary: "Workflows of shop/pay failed in the last 15 minutes."}
      - eval_time: 25m
        alertname: WaverlessWorkflowsFail
        exp_alerts: []
      - eval_time: 35m
        alertname: WaverlessWorkflowsFail
        exp_alerts:
          - exp_labels: {severity: warning, app: shop, function: pay}
            exp_annotations: {summary: "Workflows of shop/pay failed in the last 15 minutes."}

  - name: background work that keeps failing
    interval: 1m
    input_series:
      - {series: 'waverless_background_failing{node="1"}', values: "1x10"}
    alert_rule_test:
      - eval_time: 6m
        alertname: WaverlessBackgroundWorkFails
        exp_alerts:
          - exp_labels: {severity: warning, node: "1"}
            exp_annotations: {summary: "Background work of node 1 keeps failing. Run 'waverless doctor'."}
