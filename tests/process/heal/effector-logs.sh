#!/bin/bash
# If no log is configured, the effector reads the file that the server writes
# to, provided that the server's user can read it.  It never reads a proxy's
# log.  Neither the core nor another user can make it read a log or examine a
# path with root's rights.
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

# run_listener CODE ARGUMENT...: run Python code under the name $program.
program=llama-server
run_listener() {
	echo "$1" >"$work/$program"
	start listener python3 "$work/$program" "${@:2}"
}

# listen NAME FILE FLAGS [ERRORS]: listen as the user daemon, with FILE as the
# standard output, and as the standard error unless ERRORS names another file.
listen() {
	run_listener 'import os, signal, socket, sys
port, name, path, flags, *errors = sys.argv[1:]
listener = socket.create_server(("127.0.0.1", int(port)))
with open("/proc/self/comm", "w") as comm:
    comm.write(name)
output = os.open(path, getattr(os, flags))
os.dup2(output, 1)
os.dup2(os.open(errors[0], os.O_WRONLY) if errors else output, 2)
os.setgroups([])
os.setresgid(1, 1, 1)
os.setresuid(1, 1, 1)
signal.pause()' "$port" "$@"
	listener=$last
	await 'a listener of another user' runs_as_daemon
}
runs_as_daemon() {
	grep -q '^Uid:[[:space:]]*1[[:space:]]' "/proc/$listener/status"
}
# expect REQUEST FILTER: check the effector's response.
expect() {
	echo "$1" | "$bin/drover-effector" --log "$work" "$work/drover.conf" \
	    >"$work/answer" || fail "no response"
	jq -e "$2" <"$work/answer" >/dev/null || fail "$(cat "$work/answer")"
}
stop_listener() {
	kill -KILL "$listener"
	wait "$listener" 2>/dev/null || true
}
log_request='{"backend":"one","url":"","limit":9,"after":""}'
# answers FILTER: check the response to that request, and stop the listener.
answers() {
	expect "$log_request" "$1"
	stop_listener
}

listen server "$work/open" O_WRONLY
answers '.lines == ["for everybody"]'
echo 'an error' >"$work/errors"
chmod 0644 "$work/errors"
listen server "$work/open" O_WRONLY "$work/errors"
answers '.lines == ["for everybody", "an error"] and .missing == null'
listen server "$work/open" O_WRONLY "$work/secret"
answers '.lines == ["for everybody"] and (.missing | test("cannot read"))'
listen server "$work/secret" O_PATH
answers '.problem | test("unit or log")'
# The user can write to the file but cannot read it.
listen server "$work/secret" O_WRONLY
answers '.problem | test("unit or log")'
# A file that is open only for reading is not the server's output.
listen server "$work/open" O_RDONLY
answers '.problem | test("unit or log")'
program=wiki listen server "$work/open" O_WRONLY
answers '.problem | test("unit or log")'
listen nginx "$work/open" O_WRONLY
answers '.problem | test("unit or log")'

# listen_as_root OPENER: a process of root holds a port that OPENER has opened.
listen_as_root() {
	rm -f "$work/ready"
	run_listener 'import os, signal, socket, sys
port, opener, path, ready = sys.argv[1:]
os.seteuid(int(opener))
listener = socket.create_server(("127.0.0.1", int(port)))
os.seteuid(0)
os.dup2(os.open(path, os.O_WRONLY), 1)
open(ready, "w").close()
signal.pause()' "$port" "$1" "$work/secret" "$work/ready"
	listener=$last
	await 'a listener of root' test -e "$work/ready"
}
# diagnose ERROR FILTER: report an error response of the server.
diagnose() {
	expect "$(jq -cn --arg error "$1" '{backend: "one", diagnose: true,
	    error: $error, status: 500, onset_ms: (now * 1000 | floor)}')" "$2"
}

mkdir -m 0700 "$work/closed"
mkfifo "$work/closed/marker" "$work/closed/other"
echo 'only for root' >"$work/closed/server.log"
error="open $work/closed/marker: no such file or directory"
echo "$error" >"$work/secret"
examined='.explanation | test("is not a regular file")'

listen_as_root 0
expect "$log_request" '.lines[0] | test("marker")'
diagnose "$error" "$examined"
# The core can neither select a service by its port, nor a path by an error.
expect "{\"backend\":\"two\",\"url\":\"http://127.0.0.1:$port\"}" \
    '.problem | test("no backend named two")'
diagnose "stat $work/closed/other: no such file or directory" \
    "$examined | not"
stop_listener

# Any user can pass a socket to a process of root.
listen_as_root 1
expect "$log_request" '.problem | test("unit or log")'
diagnose "$error" "$examined | not"
stop_listener

# A link in the path of a configured log has only the rights of its owner.
echo "    log: $work/logs/server.log" >>"$work/drover.conf"
ln -s closed "$work/logs"
chmod 0755 "$work"
expect "$log_request" '.lines == ["only for root"]'
chown -h daemon "$work/logs"
expect "$log_request" '.problem | test("Permission denied")'
chmod 0755 "$work/closed"
chmod 0644 "$work/closed/server.log"
expect "$log_request" '.lines == ["only for root"]'
