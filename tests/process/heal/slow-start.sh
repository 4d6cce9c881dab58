#!/bin/bash
# A server that opens its port only after a long start, as vLLM does, is not a
# crash, is not restarted, and does not keep other servers from starting.  A
# start that stops or fails is still reported.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/healing-library.sh"

# This program has the command line of vLLM, and waits for the file "loaded".
python=$(python3 -c 'import sys; print(sys.executable)')
cat >"$work/vllm" <<END
import os, sys, time
while not os.path.exists("$work/loaded"):
    time.sleep(0.2)
os.execl("$python", "python3", "$mock_program", "vllm", sys.argv[3], "a")
END
slow=$(free_port) next=$(free_port) manual=$(free_port) absent=$(free_port)
cat >"$work/drover.conf" <<END
node: {name: n1}
router: {listen: ""}
backends:
  - name: slow
    url: http://127.0.0.1:$slow
    user: $(id -un)
    command: $python $work/vllm serve --port $slow
  - name: next
    url: http://127.0.0.1:$next
    user: $(id -un)
    command: python3 '$mock_program' ollama $next b
  - {name: manual, url: "http://127.0.0.1:$manual"}
  - {name: absent, url: "http://127.0.0.1:$absent"}
END

start_manual() {
	start manual "$python" "$work/vllm" serve --port "$manual"
}

start_manual
process=$last
launch
await "the command to be starting" backend_is loading slow
await "the other process to be starting" backend_is loading manual
await "a fault for the absent server" fault backend.crash \
    '.state != "suspected"' n1/absent
! fault backend.crash true n1/manual || fail "a start counts as a crash"

kill -STOP "$process"
await "a stopped start to be down" backend_is down manual
kill -KILL "$process"
start_manual
await "a restart loop to be reported" fault backend.crash \
    '.state != "suspected"' n1/manual

await_within 100 "the next server to be started" backend_is up next
backend_is down manual || fail "a second attempt hides the failure"
! plan '.state == "proposed"' '' n1/slow || fail "a restart is proposed"
touch "$work/loaded"
await "the slow server" backend_is up slow
await "the second attempt" backend_is up manual
