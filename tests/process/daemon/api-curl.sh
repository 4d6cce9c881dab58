#!/bin/bash
# Test the management API of a real droverd with curl.
. "$(dirname "$0")/../lib/library.sh"
allow_crash KILL core
command -v curl >/dev/null || skip "curl is not installed"
command -v jq >/dev/null || skip "jq is not installed"

ask() {
	local path=$1
	shift
	curl -sS --max-time 70 --unix-socket "$work/run/core.sock" "$@" \
	    "http://drover/api/v1/$path"
}
number() {
	ask "$@" | jq -r .reply.number
}
answers() {
	[ "$(number health 2>/dev/null)" = 1000 ]
}

mkdir -m 0700 "$work/run" "$work/state"
printf 'collect:\n  interval: 100ms\nlog:\n  level: info\n' \
    >"$work/drover.conf"
start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
droverd=$last
await "the API responds" answers
[ "$(stat -c %a "$work/run/core.sock")" = 600 ] ||
    fail "other users can access the socket: $(ls -l "$work/run")"
[ "$(ask version | jq -r .caller.role)" = admin ] ||
    fail "the daemon's user is not an admin"

# The API uses the same tables and columns as droverstat.
await "the processes are shown" \
    bash -c "curl -sS --unix-socket $work/run/core.sock \
	http://d/api/v1/processes | jq -e '.processes | length >= 2'"
await "the state is shown" bash -c "curl -sS --unix-socket \
    $work/run/core.sock http://d/api/v1/status |
    jq -e '.tables.audit | length > 0'"
shape='.tables | with_entries(select(.value | length > 0)) |
    map_values(.[0] | to_entries | map(.key))'
# A table may get its first row between the two reads, so retry.
same_shape() {
	ask status | jq -S "$shape" >"$work/api.shape"
	"$bin/droverstat" -d "$work/run" -j |
	    jq -S "$shape" >"$work/stat.shape"
	[ -s "$work/api.shape" ] &&
	    diff "$work/api.shape" "$work/stat.shape" >"$work/shape.log"
}
await "status has the names of droverstat -j" same_shape
name=$(ask nodes | jq -r '.nodes[0].name')
[ "$(ask "nodes/$name" | jq -r .node.name)" = "$name" ] ||
    fail "the node $name is not found by its name"
[ "$(ask "devices?node=$name" | jq '.devices | length')" -gt 0 ] ||
    fail "the node has no devices"
[ "$(number nodes/nobody)" = 4021 ] || fail "wrong reply for an unknown node"
[ "$(number nodes -X DELETE)" = 4027 ] ||
    fail "wrong reply for DELETE on the nodes"
[ "$(number nothing)" = 4020 ] || fail "wrong reply for an unknown resource"

# The API returns the active configuration in a form that can be loaded again.
ask config | jq -r .text >"$work/again.conf"
[ "$(ask config | jq -r .path)" = "$work/drover.conf" ] ||
    fail "the configuration's path is not reported"
grep -q 'interval: 100ms' "$work/again.conf" ||
    fail "the setting is not in effect"
"$bin/droverd" -n -f "$work/again.conf" ||
    fail "the printed configuration does not load"

# droverstat can read the image.
ask image -o "$work/image"
[ "$("$bin/droverstat" -i "$work/image" -j |
    jq -r '.tables.node[0].name')" = "$name" ] ||
    fail "droverstat does not read the image"

# A long poll returns when an event occurs.  Unrelated events may come first,
# but an empty response is an error.
wait_for_reload() {
	local next=$1 came
	while came=$(ask "events?since=$next&wait=60") &&
	    jq -e '.events | length > 0' <<<"$came"; do
		! jq -e 'any(.events[]; .kind == "config.reload")' \
		    <<<"$came" || return 0
		next=$(jq .next <<<"$came")
	done
	fail "no event was returned: $came"
}
start waiting wait_for_reload "$(ask events | jq .next)"
printf 'collect:\n  interval: 100ms\nlog:\n  level: debug\n' \
    >"$work/drover.conf"
kill -HUP "$droverd"
await_within 15 "the event arrives" gone "$last"
wait "$last" || fail "the waiting client missed the reload event"

# A killed core leaves its socket behind, and the next core replaces it.
core=$(ask processes | jq '.processes[] | select(.name == "core") | .pid')
kill -KILL "$core"
other() {
	local pid

	pid=$(ask processes 2>/dev/null |
	    jq '.processes[] | select(.name == "core") | .pid')
	[ -n "$pid" ] && [ "$pid" != "$core" ]
}
await "the new core responds" other

# Check the access of other users, if the test can switch users.
if have_root && have setpriv; then
	chmod 0711 "$work" && chmod 0711 "$work/run"
	chmod 0666 "$work/run/core.sock"
	as() {
		local group=$1
		shift
		setpriv --reuid 40001 --regid 40002 --groups "$group" -- \
		    curl -sS --max-time 70 --unix-socket \
		    "$work/run/core.sock" "http://drover/api/v1/$1"
	}
	[ "$(as 40003 nodes | jq .reply.number)" = 4043 ] ||
	    fail "an unknown user can list the nodes"
	[ "$(as 40003 health | jq .reply.number)" = 1000 ] ||
	    fail "an unknown user cannot check the health"
	[ "$(as 0 version | jq -r .caller.role)" = none ] ||
	    fail "the group has a role without socket access"
fi

# Stop the core first.  droverd would kill a core that is stalled during
# shutdown, and a killed core leaves its socket behind.
core=$(pgrep -P "$droverd" -x drover-core)
kill -STOP "$droverd"
kill -TERM "$core"
await_within 30 "the core to exit" output_has '^Z' ps -o state= -p "$core"
kill -TERM "$droverd"
kill -CONT "$droverd"
await "droverd exits" gone "$droverd"
[ ! -e "$work/run/core.sock" ] || fail "the socket is left behind"
