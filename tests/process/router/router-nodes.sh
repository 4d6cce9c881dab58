#!/bin/bash
# A request to one node is served by another node's backend.  The two routers
# authenticate each other with the cluster's certificates.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
port=$((port_base + 15))
mock b001 $port -s 8
found_cluster
# As a member, n2 would restart its core after ten seconds, during the checks.
seat=--plain join_node n2 'backends:' '  - name: mock' \
    "    url: http://127.0.0.1:$port"

at_n1=$(router_of n1)

# generate [CURL OPTION...]: send a request to n1, which has no backend.
generate() {
	curl -sSN --max-time 20 "$@" "http://$at_n1/api/generate" \
	    -d '{"model": "mock", "prompt": "#1 "}'
}

answered() {
	generate -i | grep -qi '^drover-backend: n2/mock'
}
await 'n1 to route requests to n2' answered

# The same path also works under /api/v1.
curl -sSN --max-time 20 "http://$at_n1/api/v1/generate" \
    -d '{"model": "mock", "prompt": "#1 "}' >"$work/alias"
grep -q '"done":true' "$work/alias" ||
    fail "a request through /api/v1 failed: $(cat "$work/alias")"

id=$(generate -i | sed -n 's/^X-Request-Id: \(.*\)\r$/\1/p')
load nodes -c 8 -n 1000 -t 100 -T 30 -k 20 "${at_n1#*:}"
expect nodes '.answered == 1000'

# A request that has left all tables is still in the access log of the node that
# received it.  A table may show it as running for seconds after it has ended,
# so wait for the trace, which only the log has.
from_log() {
	ctl n2 trace "$id" >"$work/traced.log" 2>&1 &&
	    grep -q '^  trace  ' "$work/traced.log"
}
await "$id to be in the log of n1" from_log
grep -q "^$id  done, HTTP 200" "$work/traced.log" ||
    fail "the trace does not show the request as done"

# A client without a cluster certificate is rejected.
peers=$(router_of n2 8)
! curl -sSk --max-time 5 "https://$peers/api/version" >"$work/stranger" 2>&1 ||
    fail \
    "a client without a certificate got a response: $(cat "$work/stranger")"

# Another node's router may use only the permitted paths of a backend.
#
# by_n1 METHOD PATH: send a request to n2's backend as n1's router would.
by_n1() {
	curl -sSk --no-alpn --max-time 10 \
	    --cert "$work/n1/state/cluster/router.pem" \
	    -H 'Drover-Node: n2' -H 'Drover-Backend: mock' -X "$1" \
	    -o "$work/passed" -w '%{http_code}' "https://$peers$2"
}
must_be() {
	local status
	status=$(by_n1 "$2" "$3")
	[ "$status" = "$1" ] || fail "$2 $3: $status $(cat "$work/passed")"
}
must_be 200 GET /api/tags
must_be 404 GET /mock/good
must_be 405 POST /slots
must_be 404 GET /api/v1/version
must_be 405 PUT /api/tags

# A path that is not listed reaches a backend only from that backend's node.
post_unlisted() {
	curl -sS --max-time 20 -o "$work/passed" -w '%{http_code}' \
	    "http://$1/mock/good" -d '{"model": "mock"}'
}
[ "$(post_unlisted "$at_n1")" = 404 ] ||
    fail "an unlisted path reached another node: $(<"$work/passed")"
[ "$(post_unlisted "$(router_of n2)")" = 200 ] ||
    fail "an unlisted path was refused on its own node: $(<"$work/passed")"

# For a node that is down, the leader exports its state and its fault, but none
# of its last measurements.
has_metric() {
	curl -sS --max-time 10 "http://$at_n1/metrics" >"$work/metrics" &&
	    grep -q "$1" "$work/metrics"
}
output_lacks '^drover_node_state{node="n2"' \
    curl -fsS --max-time 10 "http://$at_n1/metrics" ||
    fail "n1 exports the state of a healthy n2"
kill_node n2
await "the leader to export n2 as down" has_metric \
    '^drover_node_state{node="n2",drover_node_state="down"} 1'
await "the leader to export the fault" has_metric \
    '^drover_fault_info{.*class="node.down",target="n2"'
no_match '^drover_\(device\|backend\|process\)_.*node="n2"' "$work/metrics" ||
    fail "stale metrics of n2 are exported"
"$bin/droverstat" -d "$work/n1/run" -p "$work/cluster.prom"
no_match -E '^drover_(node_cpu|model_(expires|memory)|bypass|queue).*node="n2"' \
    "$work/cluster.prom" || fail "droverstat exports stale metrics of n2"
