#!/bin/bash
# Unchanged clients of a real Ollama are counted after "droverctl intercept",
# and no failure of drover cuts them off.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/intercept-library.sh"
allow_crash KILL router

bypass_has() {
	on n1 droverstat -1 -j -t bypass >"$work/bypass.log" &&
	    jq -e "[.. | objects | select(has(\"log_requests\"))] | $1" \
	    "$work/bypass.log"
}

# Stop the runner, so that a response stays open until finish_response.
begin_response() {
	on n1 pkill -STOP -f 'ollama runner'
	start response curl -sSv 10.77.0.1:11434/api/generate -d "$short"
	response=$last
	await 'the request' grep -q '^> POST' "$work/response.log"
}

finish_response() {
	on n1 pkill -CONT -f 'ollama runner'
	wait "$response" || fail "a response was cut by $1"
}

add_machine n1
install_ollama n1
set_ollama Environment=OLLAMA_HOST=0.0.0.0
server=$(property n1 ollama MainPID)
install_drover n1
await 'the backend' backend_is n1 ollama '.repair == "unit"'

# drover says what it knows about clients that bypass the router.
expect 200 remote 11434/api/generate -d "$short"
expect 404 remote 11434/api/generate -d '{"model": "absent"}'
# A stream that is cut can leak the only slot of Ollama (ollama#17131).
sends_directly() {
	curl -s -m 3 10.77.0.1:11434/api/generate -d '{"model": "tiny",
	    "prompt": "Hi", "stream": false, "options": {"num_predict": 2000}}'
	bypass_has 'any(.clients == "10.77.0.100" and .log_requests >= 2 and
	    .log_errors >= 1)'
}
await 'the direct client to be shown' sends_directly

intercept n1/ollama --preview
grep -q '10.77.0.1:11434' "$work/intercept.log" || fail 'wrong preview'
expect 200 local 11434/api/version
begin_response
intercept n1/ollama -r 'count tokens'
finish_response 'the interception'
expect '200 n1/ollama' local 11434/api/generate -d "$short"
expect '200 n1/ollama' remote 11434/api/generate -d "$short"
await 'both requests to be counted' has n1 requests '[.requests[] |
    select(.tokens == 3 and .attempts != null) | .key] |
    sort == ["10.77.0.100", "127.0.0.1"]'
# A direct request has no endpoint until drover has read its end in the log.
has n1 requests '.requests |
    all(.endpoint == "/api/generate" or .attempts == null)' ||
    fail "drover's own polls are intercepted"
await_within 30 'the bypass to end' bypass_has 'length == 0'
expect '404 n1/ollama' local 11434/api/generate -d "${short/tiny/absent}"
# Polls do not push that request out of the list.
on n1 curl -s '127.0.0.1:11434/api/ps?[1-40]' >/dev/null
await 'the reason for a failure' has n1 requests '.requests |
    any(.endpoint == "/api/ps") and
    any(.model == "absent" and (.why | test("not have")))'
# A request that lowers the context is not raised to the loaded size.
expect '200 n1/ollama' local 11434/api/generate -d '{"model": "tiny",
    "prompt": "'"$(seq -s ' ' 400)"'",
    "options": {"num_ctx": 256, "num_predict": 1}}'
await 'the truncation to be shown' has n1 requests \
    '.requests | any(.why | test("truncated to fit the context of 256"))'
# A model is scheduled even if the core has not listed it yet.
on n1 ollama cp tiny fresh >"$work/create.log"
expect '200 n1/ollama' local 11434/api/generate -d "${short/tiny/fresh}"
await 'the new model to be scheduled' has n1 requests \
    '.requests | any(.model == "fresh" and .attempts == 1)'
doctor_says 'ollama is in force' || fail 'the doctor does not show it'
output_has 'count tokens' on n1 droverctl notes || fail 'no note was left'

on n1 systemctl log-level debug
begin_response
intercept --undo
expect 200 local 11434/api/version
finish_response '--undo'
[ -z "$(on n1 nft list tables)" ] || fail 'the table remains'
on n1 /srv/share/drover/install --intercept >"$work/install.log" 2>&1
await "the installer's interception" is_routed
# After either of these calls, systemd 257 reports every unit as changed.
await "systemd's log" output_has member=RestartUnit on n1 journalctl _PID=1
on n1 systemctl log-level info
output_lacks 'member=\(En\|Dis\)ableUnitFiles' on n1 journalctl _PID=1 ||
    fail 'systemd was asked to edit its links'

on n1 systemctl stop droverd
await_within 5 'direct access after a stop' is_direct
await 'the doctor to report it' doctor_says 'ollama is suspended'
on n1 systemctl start droverd
await 'the interception after a start' is_routed
# With its supervisor frozen, nobody replaces the router.
on n1 pkill -STOP -x 'droverd|drover-router'
await_within 30 'direct access while the router hangs' is_direct
on n1 pkill -CONT -x drover-router
await 'the interception after a hang' is_routed
on n1 pkill -KILL -x drover-router
await_within 5 'direct access after a crash' is_direct
on n1 pkill -CONT -x droverd
await 'the interception after a crash' is_routed
[ "$(property n1 ollama MainPID)" = "$server" ] || fail 'Ollama was restarted'

reboot_machine n1
await_within 90 'the interception after a reboot' is_routed
on n1 systemctl kill -s STOP drover-intercept@ollama
# The manual promises 30 s.  A stall can make the polls time out, so check the
# result with one request that has a long timeout.
(await_within 30 'the lease to end' is_direct) 2>/dev/null || true
expect 200 local 11434/api/version
on n1 systemctl kill -s CONT drover-intercept@ollama
await 'the lease to be renewed' is_routed
on n1 /opt/drover/uninstall >"$work/uninstall.log" 2>&1
expect 200 local 11434/api/version
[ -z "$(on n1 sh -c 'nft list tables; find /etc -name "*intercept*"')" ] ||
    fail 'the removal has left a part of the interception'
