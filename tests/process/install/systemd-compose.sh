#!/bin/bash
# Follow the guide's section on Compose, with the real Docker, Compose and
# Ollama inside the test's machine.  curl stands in for the web front end.
. "$(dirname "$0")/../lib/library.sh"

# Debian 12 has only the obsolete Compose 1.
compose=${XDG_CACHE_HOME:-$HOME/.cache}/drover-tests/compose-2
if [ ! -x "$compose/bin/docker-compose" ]; then
	conda=$(type -P micromamba || type -P mamba || type -P conda) ||
	    skip 'micromamba, mamba and conda are missing'
	"$conda" create -qy -p "$compose" -c conda-forge docker-compose=2 \
	    >/dev/null || skip 'cannot install Docker Compose'
fi
. "$tests/lib/docker-library.sh"

# example NUMBER: print an example from that section.
example() {
	awk -v wanted="$1" '/^## / { inside = /Docker Compose/ }
	    inside && /^    / && (n += !code) == wanted { print substr($0, 5) }
	    { code = /^    / }' "$DROVER_SOURCE/docs/getting-started.md"
}

in_project() {
	on n1 sh -ec "cd /srv/ai; $1" >>"$work/compose.log" 2>&1
}

in_webui() {
	on n1 docker exec ai-webui-1 "$@"
}

# chat TOKENS: send a request as the front end's environment directs.
chat() {
	local key
	key=$(in_webui printenv OLLAMA_API_CONFIGS | jq -r '."0".key') || true
	in_webui curl -sfN -H "Authorization: Bearer $key" \
	    "$(in_webui printenv OLLAMA_BASE_URL)/api/generate" \
	    -d '{"model": "tiny", "prompt": "Hi",
	    "options": {"seed": 1, "num_predict": '"$1}}"
}

start_stream() {
	: >"$work/stream"
	chat 40000 >"$work/stream" &
	stream=$!
	await 'the response to start' test -s "$work/stream"
	await 'the client to count' backend_is n1 ollama '.in_flight == 1'
}

end_stream() {
	! gone "$stream" || fail 'the response was cut'
	on n1 docker restart -t 0 ai-webui-1 >/dev/null
	wait "$stream" || true
}

server_pid() {
	on n1 docker inspect -f '{{.State.Pid}}' ai-ollama-1
}

has_restarted() {
	[ "$(server_pid)" != "$1" ] && chat 1
}

add_machine n1
install_docker
build_image
install -D "$compose/bin/docker-compose" \
    "$work/n1/root/usr/local/lib/docker/cli-plugins/docker-compose"
# shellcheck disable=SC2016
on n1 bash -ec 'docker tag ollama ollama/ollama
    mkdir /client
    for program in /usr/bin/{curl,printenv,sleep}; do
	cp -L --parents $program $(ldd $program | grep -o "/[^ ]*") /client
    done
    tar -c -C /client . | docker import -c "CMD [\"sleep\", \"3600\"]" \
    - ghcr.io/open-webui/open-webui:main' >"$work/image.log" 2>&1
put n1 /srv/ai/compose.yaml "$(example 1)"
in_project 'docker compose up -d --pull never'
await_within 120 'Ollama' on n1 curl -sf 127.0.0.1:11434/api/version
put n1 /srv/Modelfile 'FROM /srv/real/tiny.gguf' 'PARAMETER num_thread 1'
on n1 /srv/real/ollama/bin/ollama create tiny -f /srv/Modelfile \
    >"$work/create.log" 2>&1
install_drover n1

echo 'The unchanged project is monitored.'
await 'the container' backend_is n1 ollama \
    '.repair == "container" and .in_flight == 0 and .connections == 0'
await 'the log' output_has 'Listening on' on n1 droverctl logs n1/ollama
await 'the store' output_has '_data/models .*[0-9]' \
    on n1 droverstat -1 -t device -c label,free

echo 'A drain waits for the front end.'
start_stream
status=0
on n1 timeout 8 droverctl drain n1 -r test --force n1 --wait \
    >"$work/drain.log" 2>&1 || status=$?
[ "$status" = 124 ] || fail "the drain exited with status $status"
end_stream
await 'the drain to end' has n1 nodes '.nodes[0].drain == "drained"'
on n1 droverctl undrain n1 >"$work/drain.log" 2>&1
# A stream that its client has cut can hang Ollama (ollama#17131).
in_project 'docker compose up -d --force-recreate -t 1 ollama'
await 'the new container' chat 1

echo 'A restart waits for the front end.'
start_stream
pid=$(server_pid)
start restart on n1 droverctl restart n1/ollama --force n1/ollama -r test
await 'the plan' has n1 plans '.plans | any(.state == "running")'
# Without a client, the restart would begin within this time.
sleep 8
[ "$(server_pid)" = "$pid" ] || fail 'the restart did not wait'
end_stream
await 'the restart' has_restarted "$pid"

echo 'The front end is routed.'
grep -q drover-containers "$work/install.log" ||
    fail 'the installer has no advice for containers'
put n1 /etc/drover/drover.conf "$(example 2)"
put n1 /srv/ai/compose.override.yaml "$(example 3)"
in_project "$(example 4 | sed 's/^\$ //; s/sudo //')"
await_within 120 'a routed response' output_has '"done":true' chat 3
await_within 90 'its usage' output_has webui on n1 droverctl usage --by key
output_has 401 in_webui curl -s -o /dev/null -w '%{http_code}' \
    host.docker.internal:11435/api/tags || fail 'no key is needed'
await "the router's connections to be ignored" backend_is n1 ollama \
    '.in_flight == 0 and .connections == 0'
