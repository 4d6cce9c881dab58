#!/bin/bash
# The only backend fails in ways that its health checks do not show.  Whenever
# clients keep failing, a fault is open and has been notified.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/mishap-library.sh"
time_scale 10

port=$(backend_port 1)
mock b001 "$port"
router_lines='  queue_time: 500ms' collect_interval=500ms \
    configure n1 "$(mishap_lines "$port")"
run_node n1
await "a response" infer n1 mock

echo "no detector knows a backend that is always busy"
behave "$port" busy
check_invariant n1 mock
await_report n1 requests.failing \
    'for mock fail at router n1: .*503.*; check "droverctl '

echo "the fault ends although callers keep making errors"
behave "$port" good
make_errors() {
	! infer n1 unknown && ! infer n1 mock -H 'Drover-Priority: none' &&
	    ! infer n1 mock -H 'Authorization: Bearer drover-key-wrong' &&
	    is_clear n1 requests.failing
}
await_within 120 "the end of the fault" make_errors
[ "$(grep -c ' open requests.failing' "$work/notified.log")" = 1 ] ||
    fail "a caller's error opened a fault"

for manner in limit fail; do
	echo "the backend's responses are: $manner"
	await_within 120 "a response" infer n1 mock
	await_end n1 "$outage_classes"
	behave "$port" $manner
	check_invariant n1 mock
	behave "$port" good
done

echo "the models vanish while droverd is stopped"
behave "$port" pair
await "two models" grep -q '"models":2' "$work/n1/state/models-mock.json"
stop_node n1
behave "$port" empty
run_node n1
await_report n1 backend.empty 'lists no models, but had 2'
behave "$port" good
await_end n1 backend.empty

echo "the last model is deleted"
behave "$port" empty
await "the deletion to be accepted" \
    test ! -e "$work/n1/state/models-mock.json"
is_clear n1 backend.empty || fail "a deletion opened a fault"

echo "a backend that stays empty is accepted after a day"
echo '{"models":2}' >"$work/n1/state/models-mock.json"
await_report n1 backend.empty
echo "{\"models\":2,\"lost\":$((EPOCHSECONDS - 86400))}" \
    >"$work/n1/state/models-mock.json"
await_end n1 backend.empty
