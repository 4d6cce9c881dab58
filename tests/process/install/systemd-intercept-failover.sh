#!/bin/bash
# With --failover, intercepted inference moves to identical weights on another
# node, and nothing else does.  Both servers are real.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/intercept-library.sh"

for machine in n1 n2; do
	add_machine $machine
	install_ollama $machine
done
on n1 ollama cp tiny unlike >"$work/create.log"
on n2 ollama cp tiny foreign >"$work/create.log"
put n2 /srv/Modelfile 'FROM /srv/real/vectors.gguf'
on n2 ollama create unlike -f /srv/Modelfile >"$work/create.log" 2>&1
on n1 /srv/share/drover/install --cluster farm --intercept \
    >"$work/install.log" 2>&1
on n2 /srv/share/drover/install >"$work/join.log" 2>&1 \
    --join "$(grep -o 'drover1\.[A-Za-z0-9_-]*' "$work/install.log")"
# Otherwise n2 would restart its core, and take the vote of the drained node.
await 60 'n2 to stay a non-member' \
    on n1 droverctl cluster role n2 plain </dev/null
await 90 'the models of both nodes' has n1 models '.models | length == 5'

# By default, not even a drain sends these clients elsewhere.
on n1 droverctl drain n1 -r test --force n1 \
    </dev/null >"$work/drain.log" 2>&1
await 60 'the router to use n2' gets '200 n2/ollama' local 11435/api/generate \
    -d "$short"
await 30 'the interception' is_routed
expect '200 n1/ollama' local 11434/api/generate -d "$short"
intercept --failover
expect '200 n2/ollama' local 11434/api/generate -d "$short"
on n1 droverctl undrain n1 </dev/null >"$work/drain.log" 2>&1
await 60 'the return to n1' gets '200 n1/ollama' local 11434/api/generate \
    -d "$short"
expect '404 n1/ollama' local 11434/api/generate -d "${short/tiny/foreign}"

on n1 systemctl kill -s STOP ollama
expect '200 n2/ollama' local 11434/api/generate -d "$short"
on n1 systemctl kill -s CONT ollama
await 60 'the recovery' backend_is n1 ollama '.state == "up"'
on n1 systemctl stop ollama
expect '200 n2/ollama' local 11434/api/generate -d "$short"
await 60 'the outage' backend_is n1 ollama '.state == "down"'
expect '200 n2/ollama' local 11434/api/generate -d "$short"
for model in foreign unlike; do
	expect 502 local 11434/api/generate -d "${short/tiny/$model}"
done
expect 502 local 11434/api/generate -d "$short" -H 'Origin: http://localhost'
expect 502 local 11434/api/delete -X DELETE -d '{"model": "tiny"}'
expect 502 local 11434/api/generate -d '{"model": "tiny", "keep_alive": 0}'
expect 000 remote 11434/api/generate -d "$short"

configure n1 'router: {keys: always}'
await 30 'failover to end' gets 000 local 11434/api/generate -d "$short"
