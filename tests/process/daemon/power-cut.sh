#!/bin/bash
# A power cut is notified once and reported, and a reboot is only reported.
# The events and the access log survive.  The boot ID is simulated.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/gpu-library.sh"

log=$work/state/access.log

kill_node() {
	local pids
	mapfile -t pids < <(pgrep -P "$lab_node")
	kill -STOP "$lab_node" "${pids[@]}"
	kill -KILL "${pids[@]}" "$lab_node"
	wait "$lab_node" || true
	lab_node=
}

# has_outages CLASSES: succeed if exactly these have been recorded, and ended.
has_outages() {
	ctl -j report | jq -e --arg classes "$1" '[.faults[] |
	    select(.class | test("^node.(boot|crash)"))] |
	    all(.end_ms > 0) and (map(.class) | join(" ")) == $classes'
}

has_recorded_gpu() {
	ctl store flush && droverstat -j --at now |
	    jq -e '.tables.node[0].gpu_temperature_max > 0'
}

has_requests() {
	jq -es "map(select(.method == \"POST\")) | length == $1" "$log"
}

# has_recorded_after TIME
has_recorded_after() {
	ctl store flush && droverstat -j --at now |
	    jq -e --argjson time "$1" '.tables.node[0].sampled > $time'
}

# count_events KIND
count_events() {
	ctl -j events --since 1h | jq -rs --arg kind "$1" \
	    'map(select(.kind == $kind)) | length'
}

# check_events KIND COUNT
check_events() {
	[ "$(count_events "$1")" = "$2" ] ||
	    fail "there are $(count_events "$1") events $1, not $2"
}

time_scale 10
nvidia_cards 1
server ollama serve
start_node
await 'a response' request
await 'the flight log' has_recorded_gpu
await 'the access log' grep -q '"method":"POST"' "$log"

kill_node
before=$(grep -c '"method":"POST"' "$log")
printf '{"time":"20' >>"$log"
truncate -s +10000 "$log"
reboot_node
await 'the alert' notified \
    'node.crash of n1.*down for up to .*GPU [0-9]+ C, .* [0-9]+ W, memory'
await 'the fault to end' has_outages node.crash
await 'the report of the crash' output_has 'n1 lost power or crashed' \
    ctl report
check_events core.start 2
request || true
await 'a valid access log' has_requests $((before + 1))

# Together, these are more events than one moment of the flight log holds.
for _ in 1 2; do
	for _ in {1..35}; do
		ctl config reload >/dev/null
	done
	await 'the reloads to be recorded' has_recorded_after "$(date +%s%N)"
done

# A crash of droverd alone is no outage of the machine.
kill_node
start_node nowait
await 'the new core to be recorded' has_recorded_after "$(date +%s%N)"
kill -TERM "$lab_node"
wait "$lab_node"
lab_node=
reboot_node nowait
await 'the reboot' has_outages 'node.crash node.boot'
await 'the report of the reboot' output_has 'n1 was shut down or rebooted' \
    ctl report
ctl notify test
[ "$(notifications | grep -cE '"class": ?"node.(boot|crash)')" = 1 ] ||
    fail "expected one alert: $(notifications)"
check_events node.crash 1
check_events config.reload 70
