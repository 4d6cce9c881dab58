#!/bin/bash
# Faults from their first symptom to their end: a real llama-server that is
# killed and started again, and over a crash of droverd.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/healing-library.sh"

real_install
real_start llama-server 0
port=$real_port
# What is done about faults is for plans-real.
cat >"$work/drover.conf" <<END
node:
  name: n1
fault_tolerance:
  self_healing:
    enabled: false
collect:
  interval: 200ms
backend:
  probe_interval: 200ms
  probe_timeout: 1s
backends:
  - name: llama
    url: $real_url
END
severity() {
	"$ctl" -j nodes | jq -e --arg severity "$1" \
	    '.nodes[0].severity == $severity' >/dev/null
}
crash_id() {
	"$ctl" -j faults | jq '.faults[] | select(.class == "backend.crash").id'
}

launch
await 30 "the backend is up" backend_is up
await 30 "the log is read" "$ctl" faults
# Others may use up the memory of this machine, or its disk.
"$ctl" -j faults | jq -e '.faults |
    all(.class | test("node.mem$|disk.full$"))' >/dev/null ||
    fail "wrong from the beginning: $("$ctl" faults)"

# It dies: suspected, then open, and nothing else comes of it.
kill -KILL "$real_pid"
await 20 "it is suspected" fault backend.crash '.state == "suspected" or
    .state == "open"'
await 20 "it is believed" fault backend.crash '.state == "open" and
    .target == "n1/llama" and .node == "n1" and .severity == "critical"'
id=$(crash_id)
await 20 "the segment shows it" output_has "^ *$id  open .*backend.crash" \
    "$bin/droverstat" -t fault

# It comes back: the fault is cleared by who finds it well.
real_start llama-server "$port"
await 30 "the backend is up" backend_is up
await 60 "it is cleared" fault backend.crash '.state == "cleared"'
"$ctl" audit --object "fault/$id" | finds 'open -> cleared' ||
    fail "the audit: $("$ctl" audit --object "fault/$id")"

# It dies again within ten minutes: the same one, which flaps.
kill -KILL "$real_pid"
await 20 "the same again" fault backend.crash '.state == "open" and
    .flaps == 1 and .id == '"$id"

# A hold silences it.
"$ctl" hold n1 --kind silence --for 1h -r "known" >/dev/null || fail "hold"
await 20 "it is silent" fault backend.crash '.state == "silenced"'
await 10 "nothing is wrong with the node" severity info
"$ctl" release "$("$ctl" -j holds | jq '.holds[0].id')" >/dev/null ||
    fail "release"
await 20 "it is open again" fault backend.crash '.state == "open"'
await 10 "something is wrong with the node" severity critical

# An operator has seen it, and it stands over a crash of everything.
"$ctl" acknowledge "$id" -r "on my way" >/dev/null || fail "acknowledge"
left=$(cat "/proc/$droverd/task/$droverd/children")
# shellcheck disable=SC2086
kill -KILL "$droverd" $left
await 10 "it is gone" gone "$droverd"
launch
await 20 "the fault stands" fault backend.crash '.state == "open" and
    .flaps == 1 and .acknowledged_by != ""'
[ "$(crash_id)" = "$id" ] || fail "it is another one: $("$ctl" faults)"
finish
