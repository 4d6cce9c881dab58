#!/bin/bash
# A backend passes its probes but fails all requests.  Its circuit breaker
# opens, another backend serves the requests, and a fault and a plan are raised.
# Once a canary succeeds, the backend gets requests again and the fault clears.
# router-breaker-real.sh covers the failures that a real server can produce.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
allow_crash KILL router

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
one=$((port_base + 14))
two=$((port_base + 15))
mock b001 $one -s 8
mock b002 $two -s 8
configure n1 'backends:' '  - name: good' "    url: http://127.0.0.1:$one" \
    '  - name: bad' "    url: http://127.0.0.1:$two"
run_node n1
at_n1=$(router_of n1)

# shown TABLE FILTER: succeed if a row of the table matches.
shown() {
	"$bin/droverstat" -d "$work/n1/run" -j -t "$1" |
	    jq -e "[.tables.$1[] | select($2)] | length > 0" >/dev/null
}
await 'requests to reach the one' reaches b001 "$at_n1"
await 'requests to reach the other' reaches b002 "$at_n1"

behave $two fail
start_load fails -c 4 -k 20 -g 2 "${at_n1#*:}"
await 'an open breaker' shown route '.backend == "bad" and
    .breaker != "closed"'
await 'the fault' shown fault '.target == "n1/bad" and
    .class == "backend.crash" and .state != "cleared"'
await_requests 300
stop_load fails
expect fails '.answered + .failed == .asked and .failed <= .asked / 10'
# The log shows both attempts of a request that moved to another backend.
moved=$(grep -o '[^ ]*: bad on n1 returned an error' "$work/n1.log" |
    head -n 1)
for line in 'sending to bad on n1, attempt 1' \
    'sending to good on n1, attempt 2'; do
	grep -qF "${moved%%: *}: $line" "$work/n1.log" ||
	    fail "not in the log: ${moved%%: *}: $line"
done
await 'a plan' shown plan '.target == "n1/bad"'

behave $two good
await 'requests to reach the backend again' reaches b002 "$at_n1"
await_within 40 'the fault to end' shown fault '.target == "n1/bad" and
    (.state == "cleared" or .state == "resolved" or .state == "closed")'

# When the router is killed, an event names the requests that were cut off.
"$load_tools/open-load" -i 5000 -c 1 -n 1 -k 2000 -g 100 "${at_n1#*:}" \
    >"$work/cut.json" &
load=$!
await 'a stream' shown request '.id == "load-5000" and .state == "running"'
pkill -KILL -P "$(pid_of_node n1)" -x drover-router
wait $load || true
expect cut '.answered == 0'
events() {
	"$bin/droverstat" -d "$work/n1/run" -e
}
await 'the request to be named' output_has 'request.cut.*mock for' events
await 'the new router to respond' reaches b001 "$at_n1"
