#!/bin/bash
# Whose log the effector reads where nothing names one: what the server writes
# to, if its own user may read that, and never that of who listens for it.
. "$(dirname "$0")/../lib/library.sh"

command -v jq >/dev/null || skip "jq is not here"
[ "$(id -u)" -eq 0 ] || skip 'only root could read what another may not'
id -u daemon >/dev/null 2>&1 || skip 'no user daemon here'

echo 'only for root' >"$work/secret"
echo 'for everybody' >"$work/open"
chmod 0600 "$work/secret"
chmod 0644 "$work/open"
port=$(free_port)
printf '%s\n' 'backends:' '  - name: one' "    url: http://127.0.0.1:$port" \
    >"$work/drover.conf"

# listen NAME FILE FLAGS: user daemon listens, with FILE as his output.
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
# answers FILTER: what the effector says of the log is so.
answers() {
	echo '{"backend":"one","url":"","limit":9,"after":""}' |
	    "$bin/drover-effector" --log "$work" "$work/drover.conf" \
	    >"$work/answer" || fail "no answer"
	jq -e "$1" <"$work/answer" >/dev/null || fail "$(cat "$work/answer")"
	kill -KILL "$listener"
	wait "$listener" 2>/dev/null || true
}

listen server "$work/open" O_WRONLY
answers '.lines == ["for everybody"]'
listen server "$work/secret" O_PATH
answers '.problem | test("name its unit or its log")'
# He may write there, and not read.
listen server "$work/secret" O_WRONLY
answers '.problem | test("name its unit or its log")'
# What he was given to read is not what he writes.
listen server "$work/open" O_RDONLY
answers '.problem | test("name its unit or its log")'
listen nginx "$work/open" O_WRONLY
answers '.problem | test("name its unit or its log")'
