#!/bin/bash
# Any node shows the history of another node's devices and of the models.  A
# lost node's measurements become a gap, but its rows remain.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
time_scale 4

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes router_lines='  outage_time: 0s'
# shellcheck disable=SC2034
collect_lines="  nvml_library: $DROVER_BUILD/tests/libfake-nvml-new.so
  kernel_log: /dev/null"
three_routers
await "three voters" members n1 voter 3

graph() {
	"$bin/drovergraph" -d "$work/n1/run" "$@" 2>"$work/warning"
}
# graph_has FILTER ARGUMENT...: check the known means of the first curve.
graph_has() {
	graph -j "${@:2}" | jq -e "[.curves[0].values[][1] | values] | $1"
}

# Only the routers that the clients use count their requests.
load first -c 8 -n 48 "$((port_base + 5))"
await "the model's requests" graph_has 'max > 0' -s -60s model/mock:requests
await "the request rate" has n1 queues 'any(.queues[]; .request_rate > 0)'
has n1 queues '[.queues[] | select(.request_rate > 0) | .node] == ["n1"]' ||
    fail "requests are counted twice: $(ask n1 queues)"
! graph model/typo >/dev/null || fail "a graph of an unknown model"
! graph model/mokc:errors >/dev/null || fail "a graph of a mistyped model"
grep -q 'did you mean model/mock.*:errors' "$work/warning" ||
    fail "no suggestion: $(cat "$work/warning")"
graph -s -60s -j --by model | jq -e '[.curves[].spec] |
    length == 1 and (.[0] | test("^model/mock.*:requests$"))' ||
    fail "not split by model: $(cat "$work/warning")"
graph -s -60s -j --by node load1 |
    jq -e '[.curves[].node] | sort == ["n1", "n2", "n3"]' ||
    fail "not split by node: $(cat "$work/warning")"
split_by_key() {
	graph -s -10min -j --by key model/mock:requests |
	    jq -e '[.curves[] | [.part, .whole]] == [["127.0.0.1", 48]]'
}
await "the split by key" split_by_key
heat_map_counts() {
	graph -s -10min --heat-map duration | finds 'requests 48 '
}
await "the heat map" heat_map_counts
graph -o "$work/heat.png" --heat-map duration ||
    fail "no image of the heat map: $(cat "$work/warning")"
! graph --by key ttft_p95 || fail "a percentile was split by key"
graph -o "$work/split.png" --by node tokens ||
    fail "no stacked image: $(cat "$work/warning")"

# Without the local flight log, only the owner has the history of a device.
mv "$work/n1/run/flight" "$work/n1/run/hidden"
graph_has 'length > 0' -s -2h n3:gpu/0:busy >/dev/null ||
    fail "no history from n3: $(cat "$work/warning")"
graph -o "$work/gpu.png" n3:gpu/0 || fail "no image: $(cat "$work/warning")"
[ ! -s "$work/warning" ] || fail "$(cat "$work/warning")"
mv "$work/n1/run/hidden" "$work/n1/run/flight"

# is_gap NODE: succeed if NODE lists the objects of n3 without values.
is_gap() {
	has "$1" nodes/n3 '(.devices | length > 1 and all(.busy == null and
	    .used == null)) and (.backends | length == 1 and
	    all(.state == "unknown" and .probe_time == null)) and
	    (.models | length == 1 and all(.state == "unknown"))'
}
kill_node n3
await "a gap for n3" is_gap n1
await "a gap in the graph" graph_has 'length == 0' -s -2s n3:gpu/0:busy
graph_has 'length > 0' -s -2h n3:gpu/0:busy >/dev/null ||
    fail "no local history"
grep -q '^drovergraph: n3 cannot be reached' "$work/warning" ||
    fail "no warning: $(cat "$work/warning")"
stop_node n2
run_node n2
await "the rows of n3 after a restart" is_gap n2

# Requests that find no backend are errors.
graph_has 'max == 0' -s -5min model/mock:errors >/dev/null ||
    fail "errors without a cause"
behave "$(backend_port 1)" crash
behave "$(backend_port 2)" crash
load second -c 4 -n 4 "$((port_base + 5))"
await "the errors" graph_has 'max > 0' -s -60s 'model/*:errors'
