#!/bin/bash
# The capabilities that the unit grants are sufficient to run the router as its
# own user, to find and restart another user's model server, and to run a hook
# that resets a GPU.
. "$(dirname "$0")/../lib/library.sh"

[ "$(id -u)" -eq 0 ] || skip 'service mode needs root'
id -u nobody daemon >/dev/null 2>&1 ||
    skip 'the users nobody and daemon do not exist'
unit=$DROVER_SOURCE/packaging/droverd.service.in
rights=$(sed -n 's/^CapabilityBoundingSet=//p' "$unit")
bounds=-all
for right in $rights; do
	right=${right#CAP_}
	bounds=$bounds,+${right,,}
done
unset XDG_RUNTIME_DIR DROVER_RUNTIME_DIRECTORY XDG_CONFIG_HOME \
    XDG_STATE_HOME NOTIFY_SOCKET JOURNAL_STREAM
chmod 0755 "$work"
mkdir -m 0755 "$work/libexec" "$work/hooks"
install -m 0755 "$bin"/drover-{core,router,effector,recorder,rrd,gpu} \
    "$work/libexec"

# For the effector, any process that accepts connections is a model server.
port=$(free_port)
cat >"$work/server" <<END
#!/bin/sh
exec perl -MIO::Socket::INET -e 'my \$s = IO::Socket::INET->new(Listen => 5,
    LocalAddr => "127.0.0.1:$port", ReuseAddr => 1); 1 while \$s->accept'
END
cat >"$work/hooks/gpu.reset" <<'END'
#!/bin/sh
sed -n 's/^CapEff:[[:space:]]*/rights /p' /proc/self/status
END
chmod 0755 "$work/server" "$work/hooks/gpu.reset"
printf '%s\n' 'cluster:' '  listen: ""' 'router:' '  listen: ""' \
    'healing:' "  hooks: $work/hooks" 'backend:' '  discover: false' \
    'backends:' '  - name: one' "    url: http://127.0.0.1:$port" \
    "    command: $work/server" '    user: daemon' >"$work/drover.conf"
chmod 0644 "$work/drover.conf"

limited() {
	setpriv --no-new-privs --bounding-set "$bounds" "$@"
}
logged() {
	grep -q "$1" "$work/droverd.log"
}
start_service() {
	start droverd setpriv --no-new-privs --bounding-set "$bounds" \
	    "$bin/droverd" -v --service --user nobody --router-user daemon \
	    -f "$work/drover.conf" -r "$work/run" -s "$work/state" \
	    --libexec-directory "$work/libexec"
	droverd=$last
	await 'the router' logged 'router: up'
	await 'the backend' logged 'started as user daemon and listening'
}
start_service
for pair in router:daemon core:nobody recorder:nobody effector:root; do
	name=${pair%:*}
	await "the $name" logged "$name: up"
	user=$(ps -o user= -p "$(sed -n "s/.*$name: up, process //p" \
	    "$work/droverd.log" | tail -n 1)")
	[ "$user" = "${pair#*:}" ] || fail "the $name runs as the user $user"
done

# effect OPERATION: run the operation and print its output.
effect() {
	limited "$work/libexec/drover-effector" --act "$work/state" \
	    "$work/drover.conf" "$1" n1 1.1.1 5 n1/one gpu/0 0 2>&1 || true
}
server() {
	ss -Hltnp "sport = :$port" | sed -n 's/.*pid=\([0-9]*\).*/\1/p'
}
# Without its record, the server must be found by its port.
former=$(server)
rm "$work/state/effector/children/one"
start restart effect backend.restart
await 'the server of another user to exit' gone "$former"
another_serves() {
	[ -n "$(server)" ]
}
await 'a new server in its place' another_serves
await 'the record of the server' test -e "$work/state/effector/children/one"

# The driver requires CAP_SYS_ADMIN, which is bit 21.
got=$(effect gpu.reset)
[ $((0x${got#rights } >> 21 & 1)) -eq 1 ] || fail "a hook has $got"

# Without the capabilities to inspect the server, as in a container, droverd
# leaves it running.
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"
kill -KILL "$(server)"
# No server is started while the port is in use.
none_serves() {
	! another_serves
}
await 'the server to exit' none_serves
rm "$work/state/effector/children/one"
bounds=$bounds,-sys_ptrace,-sys_admin
start_service
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"
another_serves || fail 'droverd killed the server of another user'
