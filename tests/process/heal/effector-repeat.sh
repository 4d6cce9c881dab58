#!/bin/bash
# The leader repeats a dispatch until the step begins, so a duplicate can arrive
# while the step is running.  The effector must not respond to it with a result.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"

install -m 0755 "$bin/drover-effector" "$libexec/drover-effector"
mkdir -m 0700 "$work/hooks"
mkfifo "$work/gate"
printf '#!/bin/sh\nread -r line <"%s"\nexit 1\n' "$work/gate" \
    >"$work/hooks/gpu.reset"
chmod 0700 "$work/hooks/gpu.reset"
printf '%s\n' 'healing:' "  hooks: $work/hooks" >"$work/drover.conf"
start_droverd -f "$work/drover.conf"
await 'the effector to start' logged 'effector: up'

timeout 60 python3 - "$run/effector.sock" "$work/gate" <<'END' ||
import json, socket, sys
connection = socket.socket(socket.AF_UNIX)
connection.connect(sys.argv[1])
messages = map(json.loads, connection.makefile())
step = dict(plan=1, step=1, attempt=1, token=1, timeout_ms=60000, code=0,
    op="gpu.reset", node="n1", target="n1", argument="", text="")
def send(kind, **changes):
    line = json.dumps({**step, "type": kind, **changes})
    connection.sendall(line.encode() + b"\n")
def next_result():
    return next(one for one in messages if one["type"] == "result")

send("dispatch")
assert next(messages)["type"] == "begin"
send("begun")
with open(sys.argv[2], "w"):
    send("dispatch")
    # An invalid step is refused at once, after any response to the duplicate.
    send("dispatch", plan=2, op="drain")
    assert next_result()["plan"] == 2, "a running step was reported as done"
assert next_result()["code"] != 0, "the failure of the hook was lost"
END
    fail 'the effector mishandled a repeated dispatch'
