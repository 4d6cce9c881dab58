# Tests for "promtool test rules".  Each example alert must fire on its
# condition with the right labels and text, and none may fire on a healthy
# cluster.
rule_files:
  - ../../../examples/prometheus-rules.yaml
evaluation_interval: 1m

tests:
  - name: nothing is wrong
    interval: 1m
    input_series:
      - series: up{job="drover", instance="n1"}
        values: 1x30
      - series: drover_node_info{job="drover", instance="n1", node="n1"}
        values: 1x30
      - series: drover_node_state{job="drover", instance="n1", node="n1",
          drover_node_state="down"}
        values: 0x30
      - series: drover_member_info{job="drover", instance="n1", member="n1",
          leader="n2"}
        values: 1x30
      - series: drover_backend_state{job="drover", instance="n1", node="n1",
          backend="ollama", drover_backend_state="down"}
        values: 0x30
      - series: drover_device_used_share_ratio{job="drover", instance="n1",
          node="n1", device="filesystem/models"}
        values: 0.89x30
      - series: drover_plan_state{job="drover", instance="n1", id="7",
          drover_plan_state="proposed"}
        values: 0x30
      - series: drover_plan_info{job="drover", instance="n1", id="7"}
        values: 1x30
      - series: drover_traffic_requests_total{job="drover", instance="n1",
          node="n1", model="tiny"}
        values: 0+100x30
      - series: drover_traffic_errors_total{job="drover", instance="n1",
          node="n1", model="tiny"}
        values: 0+4x30
      # This route was slow once and has had no requests since.
      - series: drover_route_ttft_p90_seconds{job="drover", instance="n1",
          node="n1", backend="ollama", model="tiny"}
        values: 30x30
      - series: drover_route_requests_total{job="drover", instance="n1",
          node="n1", backend="ollama", model="tiny"}
        values: 5x30
      - series: drover_segment_writer_state{job="drover", instance="n1",
          drover_segment_writer_state="alive"}
        values: 1x30
    promql_expr_test:
      - expr: ALERTS
        eval_time: 30m
        exp_samples: []

  - name: two nodes tell of a third that is down
    interval: 1m
    input_series:
      - series: drover_node_state{job="drover", instance="n1", node="n3",
          drover_node_state="down"}
        values: 1x10
      - series: drover_node_state{job="node", instance="n2", node="n3",
          drover_node_state="down"}
        values: 1x10
    alert_rule_test:
      - alertname: DroverNodeDown
        eval_time: 2m
        exp_alerts:
          - exp_labels:
              severity: critical
              node: n3
            exp_annotations:
              summary: n3 is down
              description: >-
                The cluster has lost contact with the node. man drover-node-down

  - name: a router that does not answer, and one without a core
    interval: 1m
    input_series:
      - series: up{job="drover", instance="n1"}
        values: 0x10
      - series: up{job="drover", instance="n2"}
        values: 1x10
      - series: up{job="drover", instance="n3"}
        values: 1x10
      - series: drover_node_info{job="drover", instance="n3", node="n3"}
        values: 1x10
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{alertname="DroverSilent", instance="n1"}'
            value: 1
          - labels: '{alertname="DroverSilent", instance="n2"}'
            value: 1

  - name: a file that nobody writes, and one of a droverd that ended
    interval: 1m
    input_series:
      - series: node_textfile_mtime_seconds{job="node", instance="n1",
          file="/var/lib/prometheus/node-exporter/drover.prom"}
        values: 0x20
      - series: drover_segment_writer_state{job="node", instance="n2",
          drover_segment_writer_state="alive"}
        values: 0x20
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="DroverFileOld", instance="n1"}'
            value: 1
          - labels: '{alertname="DroverFileOld", instance="n2"}'
            value: 1

  - name: what is left of a cluster has no leader
    interval: 1m
    input_series:
      - series: drover_member_info{job="drover", instance="n1", member="n1",
          leader=""}
        values: 1x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{alertname="DroverNoLeader"}'
            value: 1

  - name: what is wrong on one node
    interval: 1m
    input_series:
      - series: drover_backend_state{job="drover", instance="n1", node="n1",
          backend="ollama", drover_backend_state="silent"}
        values: 1x30
      - series: drover_device_used_share_ratio{job="drover", instance="n1",
          node="n1", device="filesystem/models"}
        values: 0.95x30
      - series: drover_plan_state{job="drover", instance="n1", id="7",
          drover_plan_state="proposed"}
        values: 1x30
      - series: drover_plan_info{job="drover", instance="n1", id="7",
          strategy="backend.restart", target="n1/ollama"}
        values: 1x30
      - series: drover_fault_state{job="drover", instance="n1", id="6",
          drover_fault_state="escalated"}
        values: 1x30
      - series: drover_fault_info{job="drover", instance="n1", id="6",
          class="backend.crash", target="n1/ollama",
          page="drover-backend-down"}
        values: 1x30
      - series: drover_traffic_requests_total{job="drover", instance="n1",
          node="n1", model="tiny"}
        values: 0+100x30
      - series: drover_traffic_errors_total{job="drover", instance="n1",
          node="n1", model="tiny"}
        values: 0+10x30
      - series: drover_route_ttft_p90_seconds{job="drover", instance="n1",
          node="n1", backend="ollama", model="tiny"}
        values: 30x30
      - series: drover_route_requests_total{job="drover", instance="n1",
          node="n1", backend="ollama", model="tiny"}
        values: 0+5x30
    alert_rule_test:
      - alertname: DroverBackendDown
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              severity: warning
              node: n1
              backend: ollama
            exp_annotations:
              summary: ollama on n1 is down
              description: It does not respond to probes. man drover-backend-down
      - alertname: DroverDiskFull
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              severity: warning
              node: n1
              device: filesystem/models
            exp_annotations:
              summary: filesystem/models on n1 is 95% full
              description: man drover-disk-full
      - alertname: DroverPlanWaits
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              severity: warning
              id: "7"
              strategy: backend.restart
              target: n1/ollama
            exp_annotations:
              summary: >-
                Plan 7 waits for a decision: backend.restart on n1/ollama
              description: droverctl plan 7 shows it. man drover-plans
      - alertname: DroverFaultNeedsPerson
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              severity: warning
              id: "6"
              class: backend.crash
              target: n1/ollama
              page: drover-backend-down
            exp_annotations:
              summary: backend.crash of n1/ollama needs a person
              description: man drover-backend-down
      - alertname: DroverRequestsFail
        eval_time: 20m
        exp_alerts:
          - exp_labels:
              severity: warning
              node: n1
              model: tiny
            exp_annotations:
              summary: 10% of the requests for tiny at n1 fail
              description: man drover-router, drover-backend-down
      - alertname: DroverFirstTokenSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels:
              severity: warning
              node: n1
              backend: ollama
              model: tiny
            exp_annotations:
              summary: tiny on n1 takes 30s to the first token
              description: >-
                One request in ten waits longer. man drover-overload
