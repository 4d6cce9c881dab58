#!/bin/bash
# The effector starts a model server as the configured user, or else as the user
# who last ran it.  It never chooses root by itself.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"

[ "$(id -u)" -eq 0 ] || skip 'service mode needs root'
id -u nobody daemon >/dev/null 2>&1 ||
    skip 'the users nobody and daemon do not exist'
real_install
# Put the server where other users can run it.
chmod 0755 "$work"
cp -al "$real/llama.cpp" "$work/llama" 2>/dev/null ||
    cp -a "$real/llama.cpp" "$work/llama"
install -m 0644 "$real/tiny.gguf" "$work/tiny.gguf"
port=$(free_port)
cat >"$work/server" <<END
#!/bin/sh
echo begins >/dev/stderr || exit 1
exec "$work/llama/bin/llama-server" --offline --host 127.0.0.1 --port $port \
    -m "$work/tiny.gguf" --alias tiny -c 512 -np 1 -t 1
END
chmod 0755 "$work/server"
usual=nobody
! id -u ollama >/dev/null 2>&1 || usual=ollama

configure() {
	printf '%s\n' 'backends:' '  - name: one' \
	    "    url: http://127.0.0.1:$port" "    command: $work/server" \
	    "$@" >"$work/drover.conf"
}
# In service mode, the state directory belongs to the service user.
mkdir "$work/state"
chown nobody "$work/state"
# effect CODE OPERATION
effect() {
	local rc=0
	timeout 60 "$bin/drover-effector" --act "$work/state" \
	    "$work/drover.conf" "$2" n1 1.1.1 5 n1/one '' 0 \
	    >"$work/effect.log" 2>&1 || rc=$?
	[ "$rc" -eq "$1" ] || fail "$2: $rc, $(cat "$work/effect.log")"
}
server() {
	ss -Hltnp "sport = :$port" | sed -n 's/.*pid=\([0-9]*\).*/\1/p'
}
port_is_free() {
	[ -z "$(ss -Hltn "sport = :$port")" ]
}
# The port stays open until the server's last thread has exited.
kill_server() {
	kill -KILL "$(server)"
	await 'the port to be free' port_is_free
}
server_answers() {
	answers_at "http://127.0.0.1:$port/health"
}
runs_as() {
	local user
	user=$(ps -o user= -p "$(server)")
	[ "$user" = "$1" ] || fail "the server runs as $user, not as $1"
}
said() {
	grep -q "$1" "$work/effect.log" || fail "$(cat "$work/effect.log")"
}

# The owner of another process on the port is not taken for the server's user.
configure
start stranger setpriv --reuid daemon --regid daemon --clear-groups \
    perl -MIO::Socket::INET -e 'my $s = IO::Socket::INET->new(Listen => 5,
    LocalAddr => "127.0.0.1:$ARGV[0]", ReuseAddr => 1); sleep' "$port"
stranger=$last
listens() {
	[ -n "$(server)" ]
}
await 'another program to listen on the port' listens
effect 0 backend.start
kill -KILL "$stranger"
await 'the other program to exit' gone "$stranger"

# An older droverd started the server as root.
start server "$work/server"
await 'a server that runs as root' server_answers
runs_as root
effect 0 backend.start
said "one: no user is configured, .* user $usual instead of root"
runs_as root
effect 0 backend.restart
runs_as $usual
said "one: no user is configured, .* user $usual instead of root"

# The configured user is used, even if it is root.
configure '    user: daemon'
effect 0 backend.restart
runs_as daemon
tr '\0' '\n' <"/proc/$(server)/environ" | grep -qx 'USER=daemon' ||
    fail 'the server has the wrong USER'
configure '    user: root'
effect 0 backend.restart
runs_as root
# CAP_SYS_PTRACE, CAP_SYS_ADMIN and CAP_SETPCAP are only for the effector.
bounds=$(sed -n 's/^CapBnd:[[:space:]]*//p' "/proc/$(server)/status")
[ $((0x$bounds & (1 << 19 | 1 << 21 | 1 << 8))) -eq 0 ] ||
    fail "a root server has the capabilities $bounds"

# The last known user is used, even after the server has exited.
kill_server
configure
effect 0 backend.restart
runs_as daemon
no_match -q 'no user is configured' "$work/effect.log" ||
    fail 'the last known user was not used'

# The configuration check rejects an unknown user.
configure '    user: drover-no-such-user'
! "$bin/droverd" -n -f "$work/drover.conf" >"$work/check.log" 2>&1 ||
    fail 'an unknown user was accepted'
grep -q 'drover.conf:5:11: backends\[0\].user: there is no user' \
    "$work/check.log" || fail "$(cat "$work/check.log")"

# An unprivileged effector cannot start a server as another user.
mkdir -m 0755 "$work/own"
install -m 0755 "$bin/drover-effector" "$work/own"
chown -R daemon "$work/own"
kill_server
configure '    user: nobody'
chmod 0644 "$work/drover.conf"
rc=0
setpriv --reuid daemon --regid daemon --clear-groups \
    "$work/own/drover-effector" --act "$work/own" "$work/drover.conf" \
    backend.restart n1 1.1.1 5 n1/one '' 0 >"$work/effect.log" 2>&1 || rc=$?
[ "$rc" -eq 20 ] || fail "wrong status for a user change without root: $rc"
said 'cannot start the server as user nobody: droverd is not root'
