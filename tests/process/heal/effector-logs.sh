#!/bin/bash
# If no log is configured, the effector reads the file that the server writes
# to, provided that the server's user can read it.  It never reads a proxy's
# log.
. "$(dirname "$0")/../lib/library.sh"

command -v jq >/dev/null || skip "jq is not installed"
[ "$(id -u)" -eq 0 ] || skip 'reading the files of another user needs root'
id -u daemon >/dev/null 2>&1 || skip 'the user daemon does not exist'

echo 'only for root' >"$work/secret"
echo 'for everybody' >"$work/open"
chmod 0600 "$work/secret"
chmod 0644 "$work/open"
port=$(free_port)
printf '%s\n' 'backends:' '  - name: one' "    url: http://127.0.0.1:$port" \
    >"$work/drover.conf"

# listen NAME FILE FLAGS: listen as the user daemon, with FILE as the output.
listen() {
	start listener python3 -c 'import os, signal, socket, sys
port, name, path, flags = sys.argv[1:]
listener = socket.create_server(("127.0.0.1", int(port)))
with open("/proc/self/comm", "w") as comm:
    comm.write(name)
output = os.open(path, getattr(os, flags))
os.dup2(output, 1)
os.dup2(output, 2)
os.setgroups([])
os.setresgid(1, 1, 1)
os.setresuid(1, 1, 1)
signal.pause()' "$port" "$@"
	listener=$last
	await 30 'a listener of another user' runs_as_daemon
}
runs_as_daemon() {
	grep -q '^Uid:[[:space:]]*1[[:space:]]' "/proc/$listener/status"
}
# answers FILTER: check the effector's response, and stop the listener.
answers() {
	echo '{"backend":"one","url":"","limit":9,"after":""}' |
	    "$bin/drover-effector" --log "$work" "$work/drover.conf" \
	    >"$work/answer" || fail "no response"
	jq -e "$1" <"$work/answer" >/dev/null || fail "$(cat "$work/answer")"
	kill -KILL "$listener"
	wait "$listener" 2>/dev/null || true
}

listen server "$work/open" O_WRONLY
answers '.lines == ["for everybody"]'
listen server "$work/secret" O_PATH
answers '.problem | test("unit or log")'
# The user can write to the file but cannot read it.
listen server "$work/secret" O_WRONLY
answers '.problem | test("unit or log")'
# A file that is open only for reading is not the server's output.
listen server "$work/open" O_RDONLY
answers '.problem | test("unit or log")'
listen nginx "$work/open" O_WRONLY
answers '.problem | test("unit or log")'
