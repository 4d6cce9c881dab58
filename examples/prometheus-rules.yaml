# Prometheus alerts for a drover cluster; see drover-prometheus(7).
#
# They use the routers' /metrics, scraped by a job named drover, and the file
# that droverstat -p writes for node_exporter.  If several nodes report the same
# problem, each expression raises only one alert.
groups:
  - name: drover
    rules:
      - alert: DroverNodeDown
        expr: >-
          max by (node) (drover_node_state{drover_node_state="down"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.node }} is down"
          description: >-
            The cluster has lost contact with the node. man drover-node-down

      # The router does not respond, or its core is not running.
      - alert: DroverSilent
        expr: >-
          up{job="drover"} unless on (job, instance) drover_node_info
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "droverd at {{ $labels.instance }} is silent"
          description: >-
            It serves no metrics, or none for its node. Check its log:
            journalctl -u droverd

      # The file of droverstat -p is stale, or shows that droverd exited.
      - alert: DroverFileOld
        expr: >-
          time() - node_textfile_mtime_seconds{file=~"(.*/)?drover[.]prom"} > 300
          or max by (job, instance) (drover_segment_writer_state{
          drover_segment_writer_state="alive"}) == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The drover metrics of {{ $labels.instance }} are stale"
          description: >-
            droverd or droverstat -p is not running there.

      - alert: DroverNoLeader
        expr: >-
          (count(drover_member_info{leader!=""})
          or 0 * count(drover_member_info)) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The cluster has no leader"
          description: >-
            Requests are served, but no operator action or plan can run.
            man drover-quorum-lost

      - alert: DroverBackendDown
        expr: >-
          max by (node, backend) (drover_backend_state{
          drover_backend_state=~"down|silent|error"}) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.backend }} on {{ $labels.node }} is down"
          description: "It does not respond to probes. man drover-backend-down"

      - alert: DroverDiskFull
        expr: >-
          max by (node, device) (drover_device_used_share_ratio{
          device=~"filesystem/.*"}) > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.device }} on {{ $labels.node }} is
            {{ $value | humanizePercentage }} full
          description: "man drover-disk-full"

      - alert: DroverPlanWaits
        expr: >-
          max by (id, strategy, target) (
          drover_plan_state{drover_plan_state="proposed"}
          * on (job, instance, id) group_left (strategy, target)
          drover_plan_info{strategy!="tune"}) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: >-
            Plan {{ $labels.id }} waits for a decision:
            {{ $labels.strategy }} on {{ $labels.target }}
          description: >-
            droverctl plan {{ $labels.id }} shows it. man drover-plans

      - alert: DroverFaultNeedsPerson
        expr: >-
          max by (id, class, target, page) (
          drover_fault_state{drover_fault_state="escalated"}
          * on (job, instance, id) group_left (class, target, page)
          drover_fault_info) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.class }} of {{ $labels.target }} needs a person"
          description: "man {{ $labels.page }}"

      - alert: DroverRequestsFail
        expr: >-
          sum by (node, model) (rate(drover_traffic_errors_total[5m]))
          / sum by (node, model) (rate(drover_traffic_requests_total[5m]))
          > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of the requests for
            {{ $labels.model }} at {{ $labels.node }} fail
          description: "man drover-router, drover-backend-down"

      # The percentile covers the latest requests, however old they are.
      - alert: DroverFirstTokenSlow
        expr: >-
          max by (node, backend, model) (drover_route_ttft_p90_seconds
          and rate(drover_route_requests_total[5m]) > 0) > 10
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.model }} on {{ $labels.node }} takes
            {{ $value | humanizeDuration }} to the first token
          description: "One request in ten waits longer. man drover-overload"
