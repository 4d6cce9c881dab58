#!/bin/bash
# The core of a node ends and starts again: the other nodes go on sending
# requests to its backends, which never stopped.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
mock b002 "$(backend_port 2)" -s 8 -m far
# A core that takes five seconds to begin again would be a node that is down.
patient=('detection:' '  timeout: 60s')
found_cluster "${patient[@]}"
join_node n2 "$(backend_lines 2)" "${patient[@]}"

# What n1 answers about the model of n2.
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
await 30 'n1 to reach it' far_answers
at_n1=$(router_of n1)
start_load far -m far -r 50 -k 1 -1 "${at_n1#*:}"
await_load b002
for _ in 1 2 3; do
	started_cores=$(cores)
	linked=$(links)
	# It may have ended by itself just now, to take its part in the log.
	pkill -KILL -P "$(pid_of_node n2)" -x drover-core || true
	await 60 'the new core of n2 to link with n1' is_back
	# What it finds comes with its next looks.
	await_requests 100
done
stop_load far
expect far '.answered == .asked'
