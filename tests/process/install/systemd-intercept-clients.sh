#!/bin/bash
# Real clients notice no interception: the ollama program, a client in real
# Docker, and 1,000 mixed requests.  The registry is a mock.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/docker-library.sh"
. "$tests/lib/intercept-library.sh"

logged() {
	on n1 grep -c -- "$1" /var/lib/drover/access.log
}

ollama() {
	on n1 ollama "$@" </dev/null >"$work/ollama.log" 2>&1 ||
	    fail "ollama $1 fails"
}

cp -r "$tests/../mock" "$tests/helpers/intercept-compare.py" "$work/share"
add_machine n1
install_ollama n1
set_ollama Environment=OLLAMA_HOST=0.0.0.0
install_docker
build_image
# This build of llama-server may lack the web page, so it gets a large one.
on n1 sh -c 'mkdir /srv/page; seq 200000 >/srv/page/index.html'
on n1 systemd-run -q --unit llama /srv/real/llama.cpp/bin/llama-server \
    --offline -t 1 -c 512 -np 1 -m /srv/real/tiny.gguf --path /srv/page
install_drover n1
await 'both backends' has n1 models '.models | length == 2'
intercept ollama
intercept llama-server

on n1 python3 /srv/share/intercept-compare.py 127.0.0.1 1000
await 'all requests to be counted' output_has '^1000$' logged .

# An upload may pause for longer than the router's own clients may.
digest=$(printf ab | sha256sum)
expect '201 n1/ollama' remote "11434/api/blobs/sha256:${digest%% *}" -X POST \
    -T - < <(printf a; sleep 35; printf b)

on n1 systemd-run -q python3 /srv/share/mock/serve registry /srv/port \
    /usr/share/ollama/.ollama/models
await 'the registry' on n1 test -s /srv/port
library=127.0.0.1:$(on n1 cat /srv/port)/library
put n1 /srv/Modelfile 'FROM /srv/real/large.gguf' 'PARAMETER num_predict 3' \
    'PARAMETER num_thread 1'
ollama create brief -f /srv/Modelfile
ollama run brief Hi
ollama ps
grep -q brief "$work/ollama.log" || fail 'ollama ps lacks the model'
ollama stop brief
ollama show brief
ollama pull --insecure "$library/pushed"
ollama push --insecure "$library/pushed"
ollama cp tiny copy
ollama rm copy
ollama list
for path in blobs create pull push copy delete; do
	await "/api/$path to be counted" logged "/api/$path"
done

on n1 docker run --rm --add-host host.docker.internal:host-gateway \
    -e OLLAMA_HOST=host.docker.internal ollama run brief Hi \
    </dev/null >"$work/run.log" 2>&1
await 'the client in Docker to be counted' has n1 requests \
    '.requests | any((.key | startswith("172.17.")) and .tokens == 3 and
    .attempts != null)'

# A server in a container is refused, and the printed change helps.
on n1 docker run -d -p 127.0.0.1:11500:11434 --name boxed ollama \
    >"$work/run.log"
await_within 120 'the container' \
    backend_is n1 ollama-11500 '.repair == "container"'
is_refused '--network host -e OLLAMA_HOST=127.0.0.1:11500' ollama-11500 ||
    fail 'a published port is not refused with advice'
on n1 docker rm -f boxed >"$work/run.log"
on n1 docker run -d --network host -e OLLAMA_HOST=127.0.0.1:11500 \
    --name boxed ollama >"$work/run.log"
await 'the interception of the container' intercept ollama-11500
expect '200 n1/ollama-11500' local 11500/api/version
