#!/bin/bash
# Follow a fault from its first symptom until it clears.  A real llama-server is
# killed and restarted, and the fault survives a crash of droverd.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/healing-library.sh"

real_install
real_start llama-server 0
port=$real_port
# Disable healing, which plans-real.sh tests.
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
await "the backend is up" backend_is up
await "the shared state is available" "$ctl" faults
# Other programs may exhaust this machine's memory or disk.
"$ctl" -j faults | jq -e '.faults |
    all(.class | test("node.mem$|disk.full$"))' >/dev/null ||
    fail "unexpected faults at startup: $("$ctl" faults)"

# When the server dies, the fault is suspected and then open.
kill -KILL "$real_pid"
await "the fault is suspected" fault backend.crash '.state == "suspected" or
    .state == "open"'
await "the fault is open" fault backend.crash '.state == "open" and
    .target == "n1/llama" and .node == "n1" and .severity == "critical"'
id=$(crash_id)
await "the segment shows the fault" \
    output_has "^ *$id  open .*backend.crash" \
    "$bin/droverstat" -t fault

# When the server returns, the detector clears the fault.
real_start llama-server "$port"
await "the backend is up" backend_is up
await "the fault is cleared" fault backend.crash '.state == "cleared"'
"$ctl" audit --object "fault/$id" | finds 'open -> cleared' ||
    fail "unexpected audit log: $("$ctl" audit --object "fault/$id")"

# A second crash within ten minutes reopens the same fault and counts as a flap.
kill -KILL "$real_pid"
await "the fault reopens" fault backend.crash '.state == "open" and
    .flaps == 1 and .id == '"$id"

# A hold silences it.
"$ctl" hold n1 --kind silence --for 1h -r "known" >/dev/null ||
    fail "cannot create a hold"
await "the fault is silenced" fault backend.crash '.state == "silenced"'
await "the node's severity is info" severity info
"$ctl" release "$("$ctl" -j holds | jq '.holds[0].id')" >/dev/null ||
    fail "cannot release the hold"
await "the fault is open again" fault backend.crash '.state == "open"'
await "the node's severity is critical" severity critical

# An acknowledged fault survives a crash of all processes.
"$ctl" acknowledge "$id" -r "on my way" >/dev/null ||
    fail "cannot acknowledge the fault"
left=$(cat "/proc/$droverd/task/$droverd/children")
# shellcheck disable=SC2086
kill -KILL "$droverd" $left
await "droverd has exited" gone "$droverd"
launch
await "the fault is still open" fault backend.crash '.state == "open" and
    .flaps == 1 and .acknowledged_by != ""'
[ "$(crash_id)" = "$id" ] || fail "the fault has a new ID: $("$ctl" faults)"
finish
