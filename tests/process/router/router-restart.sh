#!/bin/bash
# While a node's core restarts, other nodes keep sending requests to its
# backends.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
allow_crash KILL core

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
mock b002 "$(backend_port 2)" -s 8 -m far
# With the default timeout, a restart that took five seconds would mark the node
# down.
patient=('detection:' '  timeout: 60s')
found_cluster "${patient[@]}"
join_node n2 "$(backend_lines 2)" "${patient[@]}"

# Print the status of a request to n1 for the model of n2.
far() {
	curl -s -o "$work/far.log" -w '%{http_code}' "$(router_of n1)/api/generate" \
	    -d '{"model": "far", "prompt": "on", "options": {"num_predict": 1}}'
}
far_answers() {
	[ "$(far)" = 200 ]
}
cores() {
	grep -c 'core: up, process' "$work/n2.log"
}
links() {
	grep -c 'linked with n2' "$work/n1.log"
}
is_back() {
	[ "$(cores)" -gt "$started_cores" ] && [ "$(links)" -gt "$linked" ]
}
await 'n1 to reach the backend' far_answers
at_n1=$(router_of n1)

# Neither router gives up a TLS handshake for the only replica because one of
# them stalls.  The pause exceeds the usual time limits.
at_n2=$(router_of n2 8)
exec 5<>"/dev/tcp/${at_n2/://}"
connected=$SECONDS
far_answers || fail "a request has failed: $(<"$work/far.log")"
slow=$(pgrep -P "$(pid_of_node n2)" -x drover-router)
kill -STOP "$slow"
start_load paused -m far -c 4 -n 4 -k 1 -1 "${at_n1#*:}"
sleep 5.5
kill -CONT "$slow"
wait_load paused
expect paused '.answered == .asked'
! read -rt 0 -u 5 || [ $SECONDS -ge $((connected + 14)) ] ||
    fail "n2 has given up a handshake after $((SECONDS - connected)) s"
exec 5>&-

start_load far -m far -r 50 -k 1 -1 "${at_n1#*:}"
await_load b002
for _ in 1 2 3; do
	started_cores=$(cores)
	linked=$(links)
	# The core may have just exited by itself to become a member.
	pkill -KILL -P "$(pid_of_node n2)" -x drover-core || true
	await 'the new core of n2 to link with n1' is_back
	# Keep the load running while the new core probes its backends.
	await_requests 100
done
stop_load far
expect far '.answered == .asked'
