#!/bin/bash
# systemd stops the model servers that droverd started together with the
# service, and droverd starts them again with the service.  A server that was
# stopped during the same run of the service is not restarted.
. "$(dirname "$0")/../lib/library.sh"
command -v ss >/dev/null || skip "ss is not installed"

# Reserve the port.  It is often unused, and whatever listens on it is killed.
take_ports
port=$port_base
cat >"$work/server" <<END
#!/bin/sh
exec perl -MIO::Socket::INET -e 'my \$s = IO::Socket::INET->new(Listen => 5,
    LocalAddr => "127.0.0.1:$port", ReuseAddr => 1) or die;
    while (my \$c = \$s->accept) { close \$c }'
END
chmod +x "$work/server"
printf '%s\n' 'router:' '  listen: ""' 'backend:' '  discover: false' \
    'backends:' '  - name: one' "    url: http://127.0.0.1:$port" \
    "    command: $work/server" >"$work/drover.conf"

server() {
	ss -Hltnp "sport = :$port" | sed -n 's/.*pid=\([0-9]*\).*/\1/p'
}
is_there() {
	[ -n "$(server)" ]
}
is_gone() {
	! is_there
}
looks() {
	pgrep -f "^drover-effector --act $work/state " >/dev/null
}
has_looked() {
	! looks
}
# service RUN: start droverd with that INVOCATION_ID and wait for its effector.
service() {
	start "$1" env INVOCATION_ID="$1" "$bin/droverd" -r "$work/run" \
	    -s "$work/state" -f "$work/drover.conf"
	await "the effector is up" grep -q 'effector: up' "$work/$1.log"
}
# Stop droverd and its server, as systemd would.
end_service() {
	local pid
	# The server listens before the effector records which run started it.
	await "the startup has finished" has_looked
	pid=$(server)
	[ -z "$pid" ] || kill -KILL "$pid"
	kill -TERM "$last"
	await "droverd exits" stopped "$last"
	await "the port is free" is_gone
}
stopped() {
	! kill -0 "$1" 2>/dev/null || grep -q '^State:.Z' "/proc/$1/status"
}

service first
await "the backend is started" is_there
end_service
service second
await "the backend is started with the service" is_there
end_service
# The same INVOCATION_ID means that only droverd was restarted.
service second
await "droverd responds" "$bin/droverctl" -d "$work/run" version
await "the startup has finished" has_looked
is_gone || fail "a backend that was stopped on purpose was started"

# Nothing was started, so nothing is logged.
no_match -q 'backend.start' "$work/second.log" ||
    fail "unexpected backend.start: $(grep backend.start "$work/second.log")"
