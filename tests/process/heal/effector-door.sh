#!/bin/bash
# The effector accepts commands only from its core's user and from root.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"

[ "$(id -u)" -eq 0 ] || skip 'service mode needs root'
id -u nobody daemon >/dev/null 2>&1 ||
    skip 'the users nobody and daemon do not exist'
chmod 0755 "$work" "$libexec"
install -m 0755 "$bin/drover-effector" "$libexec/drover-effector"
start_droverd --service --user nobody
await 'the effector up' logged 'effector: up'
socket=$run/effector.sock
[ "$(stat -c '%U %a' "$socket")" = 'nobody 600' ] ||
    fail "$(stat -c '%U %a' "$socket")"

# Remove the protection of the file permissions.
chmod 0755 "$run"
chmod 0666 "$socket"
# told USER: send an invalid step as USER and print the response.
told() {
	timeout 30 python3 - "$socket" "$(id -u "$1")" <<-'END'
	import json, os, socket, sys
	os.setgroups([])
	os.setresuid(int(sys.argv[2]), int(sys.argv[2]), int(sys.argv[2]))
	s = socket.socket(socket.AF_UNIX)
	s.connect(sys.argv[1])
	step = dict(type="dispatch", plan=1, step=1, attempt=1, token=1,
	    timeout_ms=1000, code=0, op="drain", node="n1", target="n1",
	    argument="", text="")
	try:
	    s.sendall(json.dumps(step).encode() + b"\n")
	    print(s.recv(4096).decode() or "nothing")
	except OSError:
	    print("nothing")
	END
}
for user in nobody root; do
	told $user | grep -q 'drain is not an effector operation' ||
	    fail "the effector ignores the user $user"
done
[ "$(told daemon)" = nothing ] || fail 'another user was accepted'
