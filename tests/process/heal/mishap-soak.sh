#!/bin/bash
# Three hosts serve three requests a second through random mishaps, followed by
# a calm period without requests.  Afterwards nothing may remain of the mishaps,
# the usage report must match the clients' ledger, and memory must be stable.
# See docs/dev/testing.md for the settings.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
. "$tests/lib/ledger-library.sh"

duration=${DROVER_SOAK_S:-7200}
seed=${DROVER_SOAK_SEED:-$((SRANDOM % 32768))}
pause=${DROVER_SOAK_PAUSE_S:-180}
all_kinds="crash freeze slow cut power core restart maintenance"
read -ra kinds <<<"${DROVER_SOAK_MISHAPS:-$all_kinds}"
growth_limit_kib=2048
RANDOM=$seed
declare -A client_of port_of=([a]=9001 [b]=9002)
targets=(n1/a n2/b n3/a n1/b n2/a n3/b)
turn=$RANDOM
touch "$work"/{problems,notices,slowed}

say() {
	echo "$(date +%T) $*"
}

# A run takes hours, so it continues after a problem and fails at the end.
problem() {
	say "PROBLEM: $*" | tee -a "$work/problems"
}

# expect SECONDS WHAT COMMAND...: like await, but cheap and not fatal.
expect() {
	local end=$((SECONDS + $1))
	until "${@:3}" >"$work/last" 2>&1; do
		if [ $SECONDS -ge $end ]; then
			problem "waited $1 s for $2: $(head -c 2000 "$work/last")"
			return
		fi
		sleep 2
	done
}

start_traffic() {
	rm -f "$work/$1/stop"
	await_within 300 "the router of $1" output_has mock \
	    on_host "$1" curl -s -m 10 "$(router_of "$1")/v1/models"
	start_on "$1" "client-$1" python3 "$tests/helpers/ledger-client.py" \
	    "$work/$1/ledger" "$work/$1/stop" $RANDOM
	client_of[$1]=$last
}

stop_traffic() {
	touch "$work/$1/stop"
	wait "${client_of[$1]}"
}

# call_mock TARGET [/BEHAVIOUR]
call_mock() {
	on_host "${1%/*}" curl -sf -m 10 \
	    "127.0.0.1:${port_of[${1#*/}]}/mock${2:-}"
}

server_pid() {
	cut -d ' ' -f 1 "$work/${1%/*}/state/effector/children/${1#*/}"
}

is_replaced() {
	[ "$(server_pid "$1")" != "$2" ] && call_mock "$1"
}

active_faults() {
	ask "$1" faults | jq -r '.faults[] |
	    select(.state | IN("resolved", "cleared", "closed") | not) |
	    "\(.class) \(.target) \(.state): \(.text)"'
}

# Print what is left of the mishaps.  The hosts share the machine's memory,
# disks and sensors with other programs, so faults of those are ignored.
leftovers() {
	local shared='^(predicted\.)?(node\.(mem|overheat)|disk\.full|unusual) '
	active_faults "$1" | grep -Ev "$shared" || true
	ask "$1" plans | jq -r '.plans[] | select(.end_ms == 0) |
	    "\(.class) plan \(.id) \(.strategy) \(.state)"' |
	    grep -Ev "$shared" || true
	ask "$1" holds | jq -r '.holds[] | "hold on \(.scope)"'
	ask "$1" routes | jq -r '.routes[] | select(.breaker != "closed") |
	    "breaker of \(.node)/\(.backend) \(.breaker)"'
	has "$1" routes '.routes | length == 6' || echo "routes are missing"
	has "$1" cluster/status '.state.curbs == 0' ||
	    echo "a backend is quarantined or limited"
}

is_calm() {
	! leftovers "$1" 2>&1 | grep .
}

# usage_matches NODE: compare the usage report with the ledger of its clients.
usage_matches() {
	ask n1 "usage?by=node" |
	    jq -r --arg node "$1" '.usage[] | select(.node == $node)' |
	    ledger usage "$work/$1/ledger"
}

# Print "NODE/PROCESS/PID KIB" for the nodes that are never restarted.
anonymous_memory() {
	local node pid
	for node in n1 n2; do
		pid=$(pid_of_node $node)
		for pid in "$pid" $(pgrep -P "$pid" ^drover); do
			awk -v node=$node -v pid="$pid" '/^Name:/ { name = $2 }
			    /^(RssAnon|VmSwap):/ { kib += $2 }
			    END { print node "/" name "/" pid, kib }' \
			    "/proc/$pid/status"
		done
	done
}

# The guards allow three repairs of a target in an hour, so take turns.
next_target() {
	target=${targets[turn++ % ${#targets[@]}]}
}

signal_server() {
	local pid began=$SECONDS
	next_target
	pid=$(server_pid "$target")
	kill "-$1" "$pid"
	expect 900 "a restart of $target" is_replaced "$target" "$pid"
	say "  $target runs again after $((SECONDS - began)) s"
}

mishap_crash() {
	signal_server KILL
}

mishap_freeze() {
	signal_server STOP
}

# A backend needs requests to have a baseline, so choose the busiest one.
mishap_slow() {
	local began=$SECONDS
	target=$(ask n1 routes | jq -r '.routes | max_by(.requests) |
	    "\(.node)/\(.backend)"')
	echo "$target" >>"$work/slowed"
	call_mock "$target" /slow >/dev/null
	expect 600 "backend.slow of $target" \
	    output_has "^backend.slow $target " active_faults n1
	say "  $target is reported after $((SECONDS - began)) s"
	call_mock "$target" /good >/dev/null
}

mishap_cut() {
	local node=n$((1 + RANDOM % 3))
	say "  $node is cut off"
	cut_link $node
	sleep $((25 + RANDOM % 60))
	restore_link $node
}

# A power cut loses the last seconds of usage, so n3's own clients stop first.
mishap_power() {
	stop_traffic n3
	expect 120 "the usage of n3" usage_matches n3
	power_off n3
	sleep $((20 + RANDOM % 60))
	power_on n3
	run_node n3
	start_traffic n3
}

mishap_core() {
	kill_core n3
}

mishap_restart() {
	local pid
	next_target
	pid=$(server_pid "$target")
	expect 300 "permission to restart $target" \
	    ctl n$((1 + RANDOM % 3)) restart "$target" -y -r soak
	expect 300 "a restart of $target" is_replaced "$target" "$pid"
}

mishap_maintenance() {
	local node=n$((1 + RANDOM % 3))
	expect 300 "a drain of $node" ctl n1 drain $node -r soak
	expect 60 "a hold on $node" ctl n2 hold $node --for 1m -r soak
	expect 60 "a reload on $node" ctl $node config reload
	sleep $((10 + RANDOM % 20))
	expect 60 "the end of the drain" ctl n3 undrain $node -r soak
}

# Draw without replacement, so that a short run has every kind of mishap.
remaining=()
run_mishap() {
	local i
	[ ${#remaining[@]} -gt 0 ] || remaining=("${kinds[@]}")
	i=$((RANDOM % ${#remaining[@]}))
	say "mishap: ${remaining[i]}"
	"mishap_${remaining[i]}"
	remaining=("${remaining[@]:0:i}" "${remaining[@]:i+1}")
}

# reject_notices WHAT FILTER
reject_notices() {
	local found
	found=$(cut -d ' ' -f 2- "$work/notices" | command jq -c \
	    --rawfile slowed "$work/slowed" "select($2)")
	[ -z "$found" ] || problem "$1: $found"
}

say "seed $seed, $duration s, in $work"
add_hosts n1 n2 n3 n9
start_on n9 receiver python3 "$mock_program" webhook \
    "$work/port" "$work/notices" "$(ip_of n9)"
await_within 120 "the receiver" test -s "$work/port"
mock="$DROVER_BUILD/tests/mock-backend -s 8"
# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes collect_interval=1s
three_voters "backends:
  - name: a
    url: http://127.0.0.1:${port_of[a]}
    command: $mock -k ollama ${port_of[a]}
  - name: b
    url: http://127.0.0.1:${port_of[b]}
    command: $mock -k llama-server ${port_of[b]}
policies:
  - {name: servers, class: \"backend.*\", stage: auto, auto_below: 59}
notify:
  - name: outside
    webhook: http://$(ip_of n9):$(<"$work/port")/
    severity: minor"
await_within 300 "all routes" has n1 routes '.routes | length == 6'
for node in $nodes; do
	start_traffic "$node"
done

begun=$SECONDS
while [ $((SECONDS - begun)) -lt "$duration" ]; do
	sleep $((pause / 2 + RANDOM % (pause + 1)))
	[ $((SECONDS - begun)) -gt $((duration / 2)) ] &&
	    [ -e "$work/memory" ] || anonymous_memory >"$work/memory"
	run_mishap
	say "  KiB: $(anonymous_memory | grep -E 'core|router' | xargs)"
done

say "calm period"
for node in $nodes; do
	stop_traffic "$node"
done
for node in $nodes; do
	expect 900 "calm on $node" is_calm "$node"
	expect 120 "the usage of $node" usage_matches "$node"
	say "$node: $(<"$work/last")"
done
summary=$(ledger summary "$work"/n?/ledger)
say "clients: $summary"
jq -e '.failed <= 0.01 * .requests' <<<"$summary" >/dev/null ||
    problem "more than 1% of the requests failed"

anonymous_memory >"$work/memory-end"
while read -r process before; do
	after=$(awk -v name="$process" '$1 == name { print $2 }' \
	    "$work/memory-end")
	say "$process: $before KiB at half time, ${after:-?} KiB at the end"
	if [ -z "$after" ]; then
		problem "$process has exited"
	elif [ $((after - before)) -gt $growth_limit_kib ]; then
		problem "$process keeps growing"
	fi
done <"$work/memory"

cut -d ' ' -f 2- "$work/notices" | jq -r '"\(.what) \(.class)"' | sort | uniq -c
[ -s "$work/notices" ] || problem "no notification arrived"
reject_notices "the cluster always had a majority" '.class == "leader.none"'
reject_notices "outdated advice" \
    '.what == "over" and (.text | contains("kill -CONT"))'
reject_notices "a healthy backend was called slow" \
    '.class == "backend.slow" and (.target | inside($slowed) | not)'
ctl n1 plans --ended
say "state.db: $(stat -c %s "$work/n1/state/state.db") bytes"
[ ! -s "$work/problems" ] || fail "$(cat "$work/problems")"
say "clean"
