# Run every read-only verb against a real droverd, and check what droverctl
# reports when the core hangs, the core is killed, or droverd has exited.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/ctl-library.sh"
allow_crash KILL core

command -v jq >/dev/null || skip "jq is not installed"
export HOME="$work"
unset XDG_STATE_HOME XDG_CONFIG_HOME || true
chmod 0700 "$run"
printf 'node:\n  name: n1\nbackend:\n  discover: false\n' >"$work/c.conf"
start droverd "$bin/droverd" -f "$work/c.conf" -r "$run" -s "$work/state"
droverd=$last
await "the node to be listed" output_has '^n1 ' "$ctl" nodes
await "the processes to be listed" output_has '^core .*up' "$ctl" processes

# Text output.
ends 0 "$ctl" status
has '^droverd core is alive, pid [0-9]'
has '^n1 .*up'
has '^core .*up'
ends 0 "$ctl" node n1
has '^  cpu_busy  .* percent$\|^  cpu_busy  .* -$'
has '^DEVICE'
ends 4 "$ctl" node n2
complains '^droverctl: there is no such node: n2; droverctl nodes lists them (4021 NO_NODE)$'
ends 0 "$ctl" backends
has '^BACKEND'
ends 0 "$ctl" models
has '^MODEL'
ends 0 "$ctl" -n n1 devices
has '^filesystem/state'
ends 4 "$ctl" -n n2 devices
complains 'n2.*NO_NODE'
ends 0 "$ctl" events
has 'n1 info .*core.start'
ends 0 "$ctl" version
has "^droverctl .*[0-9]"
has '^caller.role  *admin'
ends 0 "$ctl" config
has "^# $work/c.conf"
cp "$work/out" "$work/again.conf"
"$bin/droverd" -n -f "$work/again.conf" >"$work/n.log" 2>&1 ||
    fail "the printed configuration does not load"
ends 0 "$ctl" image "$work/image"
"$bin/droverstat" -i "$work/image" -j |
    jq -e '.tables.node[0].name == "n1"' >/dev/null ||
    fail "the image is invalid"

# JSON output.
for verb in status nodes backends models processes devices config version; do
	ends 0 "$ctl" -j "$verb"
	jq -e '.reply.number == 1000' "$work/out" >/dev/null ||
	    fail "$verb: no numbered reply"
	ends 0 "$ctl" api get "$verb"
	jq -e '.reply.number == 1000' "$work/out" >/dev/null ||
	    fail "$verb: no raw reply"
done
ends 0 "$ctl" -j events
jq -e .sequence "$work/out" >/dev/null || fail "the events are not JSON lines"
ends 4 "$ctl" api delete nodes
jq -e '.reply.number == 4027' "$work/out" >/dev/null || fail "not 4027"

# "events -f" survives a core that hangs and is then killed.
core=$("$ctl" -j processes | jq '.processes[] | select(.name=="core").pid')
start follow "$ctl" events -f
following=$last
await "the stored events" grep -q core.start "$work/follow.log"
kill -STOP "$core"
ends 75 "$ctl" -t 0.2 nodes
complains 'no complete response within 0.2 s'
kill -KILL "$core"
await "a message about the lost connection" \
    grep -q 'waiting for droverd' "$work/follow.log"
await "the next core" output_has '^n1 ' "$ctl" nodes
await "the next core's events" grep -q 'reconnected' "$work/follow.log"
started_twice() {
	[ "$(grep -c core.start "$work/follow.log")" -ge 2 ]
}
await "the start event of the new core" started_twice
kill "$following"
wait "$following" 2>/dev/null || true

kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"
ends 69 "$ctl" nodes
