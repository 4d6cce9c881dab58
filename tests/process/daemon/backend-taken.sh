#!/bin/bash
# A restart does not stop a program that took the port of a model server.  It
# stops an identified server, even one that drover did not start.
. "$(dirname "$0")/../lib/library.sh"
command -v ss >/dev/null || skip "ss is not installed"

# Reserve the port.  It is often unused, and whatever listens on it is killed.
take_ports
port=$port_base
mkdir -p "$work/state"
# The backend's command starts a mock Ollama.
cat >"$work/server" <<END
#!/bin/sh
exec python3 "$mock_program" ollama $port m1-1
END
chmod +x "$work/server"
printf '%s\n' 'backends:' '  - name: one' "    url: http://127.0.0.1:$port" \
    "    command: $work/server" >"$work/drover.conf"

# effect CODE TEXT OPERATION
effect() {
	local rc=0
	timeout 60 "$bin/drover-effector" --act "$work/state" \
	    "$work/drover.conf" "$3" n1 1.1.1 5 n1/one '' 0 \
	    >"$work/effect.log" 2>&1 || rc=$?
	[ "$rc" -eq "$1" ] && { [ -z "$2" ] || grep -q "$2" \
	    "$work/effect.log"; } ||
	    fail "$3: $rc, not $1: $(cat "$work/effect.log")"
}
server() {
	ss -Hltnp "sport = :$port" | sed -n 's/.*pid=\([0-9]*\).*/\1/p'
}
listens() {
	[ -n "$(server)" ]
}
# Kill whichever process listens on the port.
end() {
	local pid
	pid=$(server)
	kill -KILL "$pid"
	await "$pid exits" is_free
}
# A process's last thread may still hold the port after ss has stopped naming
# it.
is_free() {
	[ -z "$(ss -Hltn "sport = :$port")" ]
}
gone_from() {
	[ "$(server)" != "$1" ]
}

# The other program also runs under python3, and responds to every probe.
mkdir "$work/pages" "$work/pages/v1"
echo ok >"$work/pages/health"
start stranger python3 -m http.server -b 127.0.0.1 -d "$work/pages" "$port"
stranger=$last
await "another program listens" listens
effect 20 "^python3 (pid $stranger) has its port, http://127.0.0.1:$port, and" \
    backend.restart
! gone "$stranger" || fail "the other program was killed"
[ "$(server)" = "$stranger" ] || fail "the other program lost its port"
# Nor is a program stopped that took the port after drover's own server exited.
end
effect 0 "the backend responds" backend.restart
effect 0 "the backend responds" backend.restart
end
start stranger python3 -m http.server -b 127.0.0.1 -d "$work/pages" "$port"
stranger=$last
await "another program listens" listens
effect 20 "(pid $stranger) has its port" backend.restart
! gone "$stranger" || fail "the other program was killed"
end

# by_hand WORD...: start a process on the port without drover.
by_hand() {
	start by-hand "$@"
	await "the server listens" listens
	by_hand=$(server)
}
# Responding like a model server proves nothing, because a proxy does that too.
by_hand python3 "$mock_program" ollama "$port" m1-1,m1-2
effect 0 '' backend.start
effect 20 "(pid $by_hand) has its port" backend.restart
! gone "$by_hand" || fail "an unidentified process was stopped"
end

# A server is identified by its program or by the configured command.
printf '%s\n' 'use IO::Socket::INET;' 'my $s = IO::Socket::INET->new(' \
    "Listen => 5, LocalAddr => '127.0.0.1:$port', ReuseAddr => 1) or die;" \
    'sleep' >"$work/hangs"
cp "$(command -v perl)" "$work/llama-server"
for program in "$work/llama-server" perl; do
	by_hand "$program" "$work/hangs"
	[ "$program" != perl ] ||
	    sed -i "s|command: .*|command: perl $work/hangs|" \
	    "$work/drover.conf"
	start effect "$bin/drover-effector" --act "$work/state" \
	    "$work/drover.conf" backend.restart n1 1.1.1 5 n1/one '' 0
	await "$program is stopped" gone_from "$by_hand"
	await "a new server listens" listens
	kill -KILL "$last" 2>/dev/null || true
	end
done

# With a complete droverd, the fault names the process that holds the port.
printf '%s\n' 'router:' '  listen: ""' 'backend:' '  discover: false' \
    'policies:' '  - name: all' '    class: "*"' '    stage: auto' \
    'backends:' '  - name: one' "    url: http://127.0.0.1:$port" \
    "    command: $work/server" >"$work/drover.conf"
mkdir -m 0700 "$work/run" "$work/another"
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/another"
droverd=$last
await "the backend is up" output_has ' up ' "$bin/droverctl" \
    -d "$work/run" backends
# Stop the core, or it might restart the server before the port is taken.
core=$(pgrep -P "$droverd" -x drover-core)
kill -STOP "$core"
end
# shellcheck disable=SC2016 # Perl code
start stranger perl -MIO::Socket::INET -e 'my $s = IO::Socket::INET->new(
    Listen => 5, LocalAddr => "127.0.0.1:$ARGV[0]", ReuseAddr => 1) or die;
    while (my $c = $s->accept) { close $c }' "$port"
stranger=$last
await "another program listens" listens
kill -CONT "$core"
await "the fault names the other program" output_has \
    "backend.crash .*not repaired: perl (pid $stranger) has its port" \
    "$bin/droverctl" -d "$work/run" faults
! gone "$stranger" || fail "the other program was killed"
kill -TERM "$droverd"
await "droverd exits" gone "$droverd"
