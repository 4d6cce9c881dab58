#!/bin/bash
# Test the Prometheus and Grafana examples with the real programs.  promtool
# accepts the alerts.  Prometheus gets every metric that the alerts and the
# dashboard use, both from the routers and through node_exporter, and alerts
# when a node is down or there is no leader.
. "$(dirname "$0")/../lib/library.sh"
exporter=$(command -v prometheus-node-exporter node_exporter | head -n 1) ||
    true
for program in promtool prometheus "${exporter:-prometheus-node-exporter}"; do
	command -v "$program" >/dev/null || skip "$program is not installed"
done
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
time_scale 4

rules=$DROVER_SOURCE/examples/prometheus-rules.yaml
dashboard=$DROVER_SOURCE/examples/grafana-dashboard.json
promtool check rules "$rules" || fail "promtool rejects the rules"
promtool test rules "$tests/helpers/prometheus-rules.yaml" ||
    fail "the tests of the rules failed"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
# shellcheck disable=SC2034
collect_lines="  nvml_library: $DROVER_BUILD/tests/libfake-nvml-new.so
  kernel_log: /dev/null"
three_routers
await "three voters" members n1 voter 3

mkdir "$work/files"
write_file() {
	"$bin/droverstat" -d "$work/n1/run" -p "$work/files/drover.prom" ||
	    fail "droverstat -p: $?"
}
write_file
promtool check metrics <"$work/files/drover.prom" ||
    fail "promtool rejects droverstat -p"
curl -sSf -H 'Accept: text/plain' "$(router_of n1)/metrics" |
    promtool check metrics || fail "promtool rejects /metrics as text/plain"

exporter_port=$((port_base + 4))
prometheus_port=$((port_base + 8))
# A scrape times out after its interval, but node_exporter keeps working on it.
# On a busy machine, overlapping scrapes would then all time out.
start exporter "$exporter" --collector.disable-defaults --web.max-requests=1 \
    --collector.textfile --collector.textfile.directory="$work/files" \
    --web.listen-address="127.0.0.1:$exporter_port"
cat >"$work/prometheus.yaml" <<END
global:
  scrape_interval: 2s
  evaluation_interval: 1s
rule_files: ["$rules"]
scrape_configs:
  - job_name: drover
    static_configs:
      - targets: ["$(router_of n1)", "$(router_of n2)", "$(router_of n3)"]
  - job_name: node
    scrape_interval: 8s
    static_configs:
      - targets: ["127.0.0.1:$exporter_port"]
END
start prometheus prometheus --config.file="$work/prometheus.yaml" \
    --storage.tsdb.path="$work/tsdb" \
    --web.listen-address="127.0.0.1:$prometheus_port"

# query EXPRESSION FILTER: check the result of a query with a jq filter.
query() {
	curl -sS "127.0.0.1:$prometheus_port/api/v1/query" \
	    --data-urlencode "query=$1" >"$work/answer" &&
	    jq -e ".status == \"success\" and (.data.result | $2)" \
	    "$work/answer" >/dev/null
}
await_within 120 "all to be scraped" query 'sum(up) == 4' 'length == 1'
# A scrape that takes longer than its interval leaves no series until the next.
query 'max_over_time(node_textfile_scrape_error[5m])' '.[0].value[1] == "0"' ||
    fail "node_exporter refuses the file: $(cat "$work/exporter.log")"

# alerts NAME FILTER: check the labels of the pending or firing alerts with that
# name.  promtool tests their durations.
alerts() {
	curl -sS "127.0.0.1:$prometheus_port/api/v1/alerts" >"$work/answer" &&
	    jq -e "[.data.alerts[].labels | select(.alertname == \"$1\")] |
	    $2" "$work/answer" >/dev/null
}
# A valid expression can still fail on real data.
rules_work() {
	curl -sS "127.0.0.1:$prometheus_port/api/v1/rules" >"$work/answer" &&
	    jq -e '[.data.groups[].rules[].health] |
	    length > 0 and all(. == "ok")' "$work/answer" >/dev/null
}
is_sound() {
	rules_work && alerts DroverNodeDown 'length == 0' &&
	    alerts DroverNoLeader 'length == 0' &&
	    alerts DroverSilent 'length == 0' &&
	    alerts DroverFileOld 'length == 0'
}
await "no alerts on a healthy cluster" is_sound

load asked -c 4 -n 40 -k 4 "$(router_of n1 | sed 's/.*://')"
# panel TITLE NUMBER: print a query of the dashboard.  Its rates are removed, so
# that it covers all requests.
panel() {
	jq -r --arg title "$1" ".panels[] | select(.title == \$title) |
	    .targets[$2]?.expr // empty" "$dashboard" |
	    sed 's/\(rate\|increase\)(/(/; s/\[\$__rate_interval\]//
	    s/\$node/.*/'
}
# shows TITLE NUMBER FILTER: wait until the query's values match the filter.
shows() {
	(await_within 30 "a panel" query "$(panel "$1" "$2")" \
	    "map(.value[1] | tonumber) | length > 0 and ($3)") ||
	    fail "the panel \"$1\" does not show $3: $(cat "$work/answer")"
}
sent=$(wc -l <"$work/asked.asked")
shows Requests 0 ". == [$sent]"
shows "Tokens per second" 0 ". == [$((4 * sent))]"
# These responses take 400 ms for each token, and the last client gives up.
load slow -i 1000000 -c $((sent / 4 + 1)) -n $((sent / 4 + 1)) -k 4 -g 400 \
    "$(router_of n2 | sed 's/.*://')"
shows "Time to first token, p95" 0 'all(. > 0.35 and . < 60)'
shows "Time per output token, p95" 0 'all(. > 0.2 and . < 5)'
! curl -sS --max-time 2 "$(router_of n3)/api/generate" \
    -d '{"model":"mock","prompt":"load 1 2 60000"}' ||
    fail "the client did not time out"
shows "Failed requests" 2 '. == [1]'
shows "Failed requests" 0 '. == [0]'
shows "Failed requests" 1 '. == [0]'
shows "Requests that wait for a slot" 0 '. == [0]'
shows "Nodes up" 0 '. == [3]'
shows "Nodes down" 0 '. == [0]'
shows "Backends up" 0 '. == [3]'
shows "Backends down" 0 '. == [0]'
# counts_rows TITLE TABLE STATES: the panel counts the rows in those states.
counts_rows() {
	local count
	count=$("$bin/droverstat" -d "$work/n1/run" -j -t "$2" |
	    jq -r "[.tables.$2[] | select(.state | test(\"^($3)$\"))] | length")
	write_file
	query "$(panel "$1" 0 | head -n 1)" ".[0].value[1] == \"$count\""
}
await "the number of plans" counts_rows "Plans that wait" plan proposed
await "the number of faults" counts_rows Faults fault \
    'open|planned|healing|verifying|silenced|escalated'
shows "Starts of droverd's processes" 0 'all(. < 5)'
# Each node has one series of a share, although two jobs scrape it.
for title in CPU Memory; do
	shows $title 0 'length == 3 and all(. >= 0 and . <= 1)'
done
for title in GPUs "Memory of GPUs" "File systems"; do
	shows "$title" 0 'all(. >= 0 and . <= 1)'
done
shows "Temperature of GPUs" 0 'all(. > 10 and . < 120)'
curl -sSf -H 'Accept: text/plain' "$(router_of n1)/metrics" >"$work/scraped"
promtool check metrics <"$work/scraped" ||
    fail "promtool rejects /metrics after requests"
no_match -E '[{,](delays|chain)=' "$work/scraped" ||
    fail "a label holds a measurement"
await_leader n1
[ "$leading" = n1 ] || ctl n1 cluster transfer n1 || fail "n1 is not the leader"
kill_node n3
# Only the leader reports this, because n3 exports nothing.
await "the alert that n3 is down" alerts DroverNodeDown \
    'length == 1 and .[0].node == "n3"'
await "the alert that its droverd is silent" alerts DroverSilent \
    "length == 1 and .[0].instance == \"$(router_of n3)\""
shows "Nodes down" 0 '. == [1]'
await "the fault and its plan" query \
    'drover_plan_info{job="drover"} and on (node) drover_fault_info' \
    'length > 0'
# gives EXPRESSION: succeed if the query has a result.  Otherwise rewrite the
# file, which n1 may have written while it was lagging.
gives() {
	# This runs for every metric and panel, so it avoids the cost of jq.
	curl -sS "127.0.0.1:$prometheus_port/api/v1/query" \
	    --data-urlencode "query=$1" >"$work/answer" &&
	    grep -q '^{"status":"success".*"result":\[[^]]' "$work/answer" ||
	    { write_file; false; }
}
await "the file to be read again" gives 'drover_plan_info{job="node"}'

rules_work || fail "a rule fails: $(cat "$work/answer")"

# Every metric that the examples use is available from both sources.
for name in $(grep -oh 'drover_[a-z0-9_]*' "$rules" "$dashboard" | sort -u); do
	for job in drover node; do
		await "$job to have $name" gives "$name{job=\"$job\"}"
	done
done
jq -r '.panels[].targets[]?.expr' "$dashboard" |
    sed 's/\$__rate_interval/1m/g; s/\$node/.*/g' >"$work/expressions"
[ -s "$work/expressions" ] || fail "a dashboard without expressions"
while read -r expression; do
	(await_within 30 "a panel" gives "$expression") ||
	    fail "the dashboard shows nothing for $expression: $(
	    cat "$work/answer")"
done <"$work/expressions"

# Kill both at once.  With a pause between them, n1 would continue alone.
run_node n3
await "three voters again" members n1 voter 3
kill_node n2
kill_node n3
nobody_leads() {
	write_file
	alerts DroverNoLeader 'length == 1'
}
await "the alert that there is no leader" nobody_leads
