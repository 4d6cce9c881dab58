#!/bin/bash
# With --failover, intercepted inference moves to identical weights on another
# node.  Read-only requests get responses for those models, and all others fail.
# Both servers are real.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/intercept-library.sh"

# lists PATH FILTER [CURL OPTION...]: the response on n1 matches the jq filter.
lists() {
	on n1 curl -sf -m 60 "127.0.0.1:11434/$1" "${@:3}" >"$work/list.log" &&
	    jq -e "$2" "$work/list.log" >/dev/null
}

ollama() {
	on n1 ollama "$@" </dev/null >"$work/ollama.log" 2>&1
}

for machine in n1 n2; do
	add_machine $machine
	install_ollama $machine
	on $machine sh -c 'echo PARAMETER num_predict 3 >>/srv/Modelfile
	    ollama create tiny -f /srv/Modelfile' >"$work/create.log" 2>&1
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
await 'n2 to stay a non-member' \
    on n1 droverctl cluster role n2 plain </dev/null
await_within 90 'the models of both nodes' has n1 models '.models | length == 5'

# By default, not even a drain sends these clients elsewhere.
on n1 droverctl drain n1 -r test --force n1 \
    </dev/null >"$work/drain.log" 2>&1
await 'the router to use n2' gets '200 n2/ollama' local 11435/api/generate \
    -d "$short"
await 'the interception' is_routed
expect '200 n1/ollama' local 11434/api/generate -d "$short"
intercept --failover
expect '200 n2/ollama' local 11434/api/generate -d "$short"
on n1 droverctl undrain n1 </dev/null >"$work/drain.log" 2>&1
await 'the return to n1' gets '200 n1/ollama' local 11434/api/generate \
    -d "$short"
expect '404 n1/ollama' local 11434/api/generate -d "${short/tiny/foreign}"

on n1 systemctl kill -s STOP ollama
expect '200 n2/ollama' local 11434/api/generate -d "$short"
lists api/tags '[.models[].name] == ["tiny:latest"]' ||
    fail 'the models of a hung server are not listed'
on n1 systemctl kill -s CONT ollama
await 'the recovery' backend_is n1 ollama '.state == "up"'
lists api/tags '.models | length == 2' || fail 'the server does not list'
on n1 systemctl stop ollama
lists api/tags '.models | length == 1' || fail 'no list just after the stop'
expect '200 n2/ollama' local 11434/api/generate -d "$short"
await 'the outage' backend_is n1 ollama '.state == "down"'
expect '200 n2/ollama' local 11434/api/generate -d "$short"
for model in foreign unlike; do
	expect 502 local 11434/api/generate -d "${short/tiny/$model}"
done
expect 502 local 11434/api/generate -d "$short" -H 'Origin: http://localhost'
expect 502 local 11434/api/delete -X DELETE -d '{"model": "tiny"}'
expect 502 local 11434/api/generate -d '{"model": "tiny", "keep_alive": 0}'
expect 000 remote 11434/api/generate -d "$short"

# Read-only requests show only the models that can fail over.
on n2 curl -sf 127.0.0.1:11434/api/embed -o /dev/null \
    -d '{"model": "unlike", "input": "Hi"}'
lists api/ps 'all(.models[]; .name == "tiny:latest")' ||
    fail 'other weights are listed as loaded'
lists api/tags '[.models[].name] == ["tiny:latest"]' || fail 'wrong /api/tags'
lists v1/models '[.data[].id] == ["tiny:latest"]' || fail 'wrong /v1/models'
lists v1/models/tiny '.id == "tiny"' || fail 'wrong /v1/models/tiny'
lists api/version '.version | test("^[0-9]")' || fail 'wrong /api/version'
ollama show tiny || fail 'ollama show fails'
ollama list || fail 'ollama list fails'
ollama run tiny Hi || fail 'ollama run fails'
ollama ps || fail 'ollama ps fails'
grep -q tiny "$work/ollama.log" || fail 'ollama ps lacks the model'
for model in foreign unlike absent; do
	expect 502 local "11434/v1/models/$model"
	for path in show generate; do
		expect 502 local "11434/api/$path" -d "{\"model\": \"$model\"}"
	done
done
# Ollama would take the last of these members.
! lists api/show '.capabilities | index("embedding")' \
    -d '{"model": "tiny", "MODEL": "unlike"}' || fail 'another model is shown'

# An interactive "ollama run" first loads its model, which is not forwarded.
on n2 ollama stop tiny >"$work/stop.log" 2>&1
await 'n2 to unload the model' lists api/ps '.models == []'
for path in generate chat; do
	lists "api/$path" '.done_reason == "load"' -d '{"model": "tiny"}' ||
	    fail "/api/$path does not confirm a load"
done
lists api/ps '.models == []' || fail 'a load has reached n2'

for header in 'Origin: http://localhost' 'Host: example.com'; do
	for path in '' api/{version,tags,ps} v1/models; do
		expect 502 local "11434/$path" -H "$header"
	done
	expect 502 local 11434/api/show -d '{"model": "tiny"}' -H "$header"
done
# A proxy in front passes on its own name.
expect '200 n2/ollama' local 11434/api/generate -d "$short" \
    -H 'Host: example.com'
expect 200 local 11434/api/tags -H 'Host: host.docker.internal:11434'
for path in pull push create copy me tags; do
	expect 502 local "11434/api/$path" \
	    -d '{"model": "tiny", "source": "tiny", "destination": "copy"}'
done
for path in api/status api/v1/version metrics; do
	expect 502 local "11434/$path"
done

configure n1 'router: {keys: always}'
await_within 30 'failover to end' gets 000 local 11434/api/generate -d "$short"
