#!/bin/bash
# One backend accepts connections but never responds, and another refuses them.
# Both are reported, and neither delays sampling.
. "$(dirname "$0")/../lib/library.sh"

cat >"$work/silent.py" <<'END'
import socket, sys, time
listener = socket.socket()
listener.bind(("127.0.0.1", 0))
listener.listen(64)
with open(sys.argv[1], "w") as port:
    port.write("%d\n" % listener.getsockname()[1])
kept = []
while True:
    kept.append(listener.accept())
END
start silent python3 "$work/silent.py" "$work/port"
await "the silent server listens" test -s "$work/port"
port=$(cat "$work/port")

cat >"$work/drover.conf" <<END
backend:
  probe_interval: 200ms
  probe_timeout: 500ms
backends:
  - name: silent
    url: http://127.0.0.1:$port
    kind: ollama
  - name: refusing
    url: http://127.0.0.1:1
    kind: llama-server
END
mkdir "$work/run" "$work/state"
start core "$bin/drover-core" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
json() {
	"$bin/droverstat" -d "$work/run" -j | jq -r "$1"
}
state() {
	[ "$(json ".tables.backend[] | select(.name == \"$1\") |
	    .state")" = "$2" ]
}
await "the silent backend is shown as silent" state silent silent
await "the refusing backend is shown as down" state refusing down
# The severity rises when a fault is confirmed, so read both from one snapshot.
[ "$(json '.tables | .node[0].severity == if any(.fault[]?;
    .severity == "critical" and .state != "suspected") then "critical"
    else "major" end')" = true ] ||
	fail "the node does not show the severity"

before=$(json '.tables.node[0].sampled')
moved() {
	[ "$(json '.tables.node[0].sampled')" != "$before" ]
}
await_within 10 "sampling continues" moved
grep -q 'backend.silent backend/silent' "$work/core.log" ||
	fail "no event for the silent backend"
