#!/bin/bash
# A multi-megabyte Ollama request is translated for a llama-server.  Other
# requests are served meanwhile, and their backend is not marked as failing.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

mock b001 $((port_base + 1)) -s 64
mock b002 $((port_base + 2)) -s 64 -k llama-server -m large
cat >"$work/drover.conf" <<END
cluster:
  listen: ""
backend:
  discover: false
backends:
  - name: b001
    url: http://127.0.0.1:$((port_base + 1))
    kind: ollama
  - name: b002
    url: http://127.0.0.1:$((port_base + 2))
    kind: llama-server
router:
  peers: ""
  listen: 127.0.0.1:$router_port
  workers: 1
  # Requests that pile up while the test is stalled must not be refused.
  queue_time: 1h
END
start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
# shellcheck disable=SC2034 # for load-library.sh
droverd=$last
await "the router responds" answers "$router_port"

# ask_large FILE: post the file and print the status.
ask_large() {
	curl -sS --max-time 120 -o "$work/large.answer" -w '%{http_code}' \
	    -H 'Content-Type: application/json' --data-binary "@$1" \
	    "http://127.0.0.1:$router_port/api/chat"
}
echo '{"model": "large", "messages": [{"role": "user", "content": "a"}]}' \
    >"$work/small.json"
small_answers() {
	[ "$(ask_large "$work/small.json")" = 200 ]
}
await "the llama-server to be known" small_answers

python3 - "$work/large.json" <<'END'
import json
import sys
messages = [{"role": "user", "content": "how are you"}] * 600000
with open(sys.argv[1], "w", encoding="ascii") as body:
    json.dump({"model": "large", "messages": messages}, body)
END
router=$(router_pid)

# switches: print the ID and the context switches of each thread but the first.
switches() {
	awk -v main="$router" '$1 == "Pid:" { id = $2 }
	    $1 ~ /ctxt_switches/ && id != main { count[id] += $2 }
	    END { for (id in count) print id, count[id] }' \
	    /proc/"$router"/task/*/status
}
# The threads have no names.  The event loop is the one that requests wake.
switches >"$work/switches"
load warm -c 1 -n 200 "$router_port"
loop=$(switches | awk 'NR == FNR { before[$1] = $2; next }
    { print $2 - before[$1], $1 }' "$work/switches" - | sort -n |
    awk 'END { print $2 }')

# read_cpu: set loop_cpu and pool_cpu to the clock ticks that the event loop and
# the thread pool have used.
read_cpu() {
	local file fields
	loop_cpu=0 pool_cpu=0
	for file in /proc/"$router"/task/*/stat; do
		read -ra fields <"$file" || continue
		case ${fields[0]} in
		"$router")	;;
		"$loop")	loop_cpu=$((fields[13] + fields[14])) ;;
		*)		: $((pool_cpu += fields[13] + fields[14])) ;;
		esac
	done
}
translation_has_started() {
	read_cpu
	[ "$pool_cpu" -ge $((pool_before + 3)) ] || gone "$large"
}

# Succeed if a request that was sent after the translation started is served
# before the translation ends.  A blocked event loop never passes.  A stall of
# the test can miss the translation, so the caller tries again.
answers_during_translation() {
	local loop_before pool_before pool_at_response large status
	read_cpu
	loop_before=$loop_cpu pool_before=$pool_cpu
	ask_large "$work/large.json" >"$work/status" &
	large=$!
	await_within 120 'the translation to start' translation_has_started
	load small -c 1 -n 1 -T 60 "$router_port"
	read_cpu
	pool_at_response=$pool_cpu
	wait $large || fail "curl exited with status $?"
	read_cpu
	status=$(<"$work/status")
	[ "$status" = 200 ] ||
	    fail "status $status: $(head -c 300 "$work/large.answer")"
	expect small '.answered == 1'
	loop_cpu=$((loop_cpu - loop_before))
	echo "ticks: event loop $loop_cpu, pool $((pool_cpu - pool_before))," \
	    "pool after the response $((pool_cpu - pool_at_response))"
	[ $((2 * loop_cpu)) -lt $((pool_cpu - pool_before)) ] &&
	    [ "$pool_cpu" -ge $((pool_at_response + 3)) ]
}

# The requests that arrive during a stall must fit in the queue.
start_load others -i 1000 -r 5 -1 "$router_port"
await_load b001
tries=1
until answers_during_translation; do
	[ $((tries += 1)) -le 5 ] ||
	    fail 'the translation blocks the event loop'
done
await_load b001
stop_load others
cat "$work/others.json"
expect others '.answered == .asked'
"$bin/droverstat" -d "$work/run" -j -t route | jq -e '[.tables.route[] |
    select(.breaker != "closed" or .failures > 0)] | length == 0' \
    >/dev/null || fail 'a healthy backend is marked as failing'
