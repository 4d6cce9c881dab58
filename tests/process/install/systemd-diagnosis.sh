#!/bin/bash
# drover names the cause when the real Ollama fails in its unit.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
time_scale 4

# edit LINE...: replace the operator's drop-in, and restart the server.
edit() {
	put n1 /etc/systemd/system/ollama.service.d/override.conf \
	    '[Service]' "$@"
	on n1 sh -c 'systemctl daemon-reload; systemctl restart ollama || true'
}

is_named() {
	generate n1 2 || true
	has n1 faults ".faults | any(.end_ms == 0 and .diagnosis == \"$1\" and
	    (.explanation | test(\"$2\")))"
}

# names KIND PATTERN
names() {
	await_within 120 "the cause \"$2\"" is_named "$@"
}

# is_stopped SEVERITY
is_stopped() {
	has n1 faults ".faults | any(.open_ms > 0 and .end_ms == 0 and
	    .diagnosis == \"stopped\" and .severity == \"$1\")"
}

recover() {
	edit
	await_within 120 "a response" generate n1
}

add_machine n1
install_ollama n1
install_drover n1
await "the unit" backend_is n1 ollama '.repair == "unit" and .state == "up"'
await "the model" has n1 models '.models | length > 0'

on n1 systemctl stop ollama
await "a deliberate stop to be major" is_stopped major
! generate n1 2 || fail "a stopped server has responded"
await "the failed request to make it critical" is_stopped critical
on n1 systemctl start ollama
await "the first response" generate n1

on n1 mkdir -m 700 /home/me
edit Environment=OLLAMA_MODELS=/home/me/models Environment=HF_TOKEN=swordfish
names permission '^user ollama may not enter /home/me .*permission denied'
no_match -q swordfish "$work/response.log" || fail "a secret was published"
recover

edit Environment=OLLAMA_HOST=10.77.0.1
await_within 120 "the move" has n1 server_notes '.server_notes |
    any(.text | test("moved from 127.0.0.1:11434 to 10.77.0.1:11434"))'
recover
await_within 120 "the return" has n1 backends '[.backends[].name] == ["ollama"]'

edit ExecStart= 'ExecStart=/usr/local/absent serve'
names missing '^/usr/local/absent does not exist'
recover

on n1 systemctl stop ollama
on n1 systemd-run -q --unit=web python3 -m http.server 11434
await "the other program" on n1 curl -sf 127.0.0.1:11434
on n1 systemctl start ollama
names port 'held by another program, python3 .* in web.service'
on n1 systemctl stop web
recover

on n1 systemctl kill -s STOP ollama
names suspended 'was stopped by a signal'
