#!/bin/bash
# A backend of one node answers requests that came to another: through the
# routers of both, which know each other by the cluster's certificates.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
port=$((port_base + 15))
mock b001 $port -s 8
found_cluster
# With a seat its core would begin anew after ten seconds, amid the checks.
seat=--plain join_node n2 'backends:' '  - name: mock' \
    "    url: http://127.0.0.1:$port"

at_n1=$(router_of n1)

# generate [CURL OPTION...]: at n1, which has no backend.
generate() {
	curl -sSN --max-time 20 "$@" "http://$at_n1/api/generate" \
	    -d '{"model": "mock", "prompt": "#1 "}'
}

answered() {
	generate -i | grep -qi '^drover-backend: n2/mock'
}
await 60 'n1 to give requests to n2' answered

# By the name that the management API has for it.
curl -sSN --max-time 20 "http://$at_n1/api/v1/generate" \
    -d '{"model": "mock", "prompt": "#1 "}' >"$work/alias"
grep -q '"done":true' "$work/alias" || fail "/api/v1: $(cat "$work/alias")"

id=$(generate -i | sed -n 's/^X-Request-Id: \(.*\)\r$/\1/p')
load nodes -c 8 -n 1000 -t 100 -T 30 -k 20 "${at_n1#*:}"
expect nodes '.answered == 1000'

# Out of every table: the log of the node that it came to still has it.  A table
# may show it as running for seconds after its end; only the log has its trace.
from_log() {
	ctl n2 trace "$id" >"$work/traced.log" 2>&1 &&
	    grep -q '^  trace  ' "$work/traced.log"
}
await 30 "the log of n1 to tell of $id" from_log
grep -q "^$id  done, HTTP 200" "$work/traced.log" || fail "not done"

# Who has no certificate of the cluster is given nothing.
peers=$(router_of n2 8)
! curl -sSk --max-time 5 "https://$peers/api/version" >"$work/stranger" 2>&1 ||
    fail "a stranger was answered: $(cat "$work/stranger")"

# The router of another node has what that node may ask, and no more: not the
# other paths of a backend.
# by_n1 METHOD PATH: of the backend of n2, as the router of n1 does.
by_n1() {
	curl -sSk --no-alpn --max-time 10 --cert "$work/n1/state/cluster/node.pem" \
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

# A node that is down gives no metrics: the leader has its state and its fault,
# and none of the numbers that it last had.
has_metric() {
	curl -sS --max-time 10 "http://$at_n1/metrics" >"$work/metrics" &&
	    grep -q "$1" "$work/metrics"
}
! has_metric '^drover_node_state{node="n2"' || fail "n1 tells of a sound n2"
kill_node n2
await 60 "the leader to tell that n2 is down" has_metric \
    '^drover_node_state{node="n2",drover_node_state="down"} 1'
await 20 "the leader to tell of the fault" has_metric \
    '^drover_fault_info{.*class="node.down",target="n2"'
! grep '^drover_\(device\|backend\|process\)_.*node="n2"' "$work/metrics" ||
    fail "old numbers of n2"
