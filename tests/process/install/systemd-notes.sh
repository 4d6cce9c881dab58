#!/bin/bash
# Settings without an effect, and lost clients, of the real Ollama under real
# systemd and in real Docker.  The test's switch acts as another host.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/docker-library.sh"
override=/etc/systemd/system/ollama.service.d/override.conf

doctor_says() {
	on n1 droverctl doctor >"$work/doctor.log" || true
	grep -qE "$1" "$work/doctor.log"
}

expect() {
	await_within 120 "the text \"$1\"" doctor_says "$1"
}

restart() {
	on n1 sh -c 'systemctl daemon-reload; systemctl restart ollama'
}

# run_container ADDRESS
run_container() {
	on n1 docker run -d --name boxed --network ai -p "$1:11500:11434" \
	    -l com.docker.compose.service=ollama \
	    -l com.docker.compose.project.config_files=/srv/compose.yml ollama
}

ip address add 10.77.0.50/24 dev switch
add_machine n1
install_ollama n1
install_drover n1
expect 'listens only on 127.0.0.1:11434'
put n1 "$override" Environment=OLLAMA_HOST=0.0.0.0
restart
await 'the note after the start' output_has override.conf \
    on n1 droverctl status
expect 'OLLAMA_HOST=0.0.0.0 in .*override.conf.*\[Service\]'
put n1 "$override" '[Service]' "Environment=OLLAMA_MAX_QUEUE=64 \\" \
    "#    OLLAMA_DEBUG=1 \\" '    OLLAMA_HOST=0.0.0.0'
put n1 "${override%/*}/closed.conf" CLOSED_NAME=1
on n1 chmod 0600 "${override%/*}/closed.conf"
expect 'not been restarted since the edit'
restart
expect 'runs with.* OLLAMA_HOST=0.0.0.0'
expect 'on every address'
! doctor_says 'no effect' ||
    fail 'a working setting, a comment or a closed file has a note'
curl -sf --noproxy '*' 10.77.0.1:11434/api/tags
put n1 "$override" '[Service]' Environment=OLLAMA_HOST=0.0.0.0:11600
restart
expect 'clients.refused on n1/ollama-11600'

install_docker
build_image
on n1 docker network create ai
put n1 /srv/compose.yml services: '  ollama:' '    environment:' \
    '      - OLLAMA_KEEP_ALIVE=24h'
run_container 0.0.0.0
expect 'OLLAMA_KEEP_ALIVE=24h in /srv/compose.yml has no effect'
expect 'network ai use http://boxed:11434'
exec 5<>/dev/tcp/10.77.0.1/11500
await 'the client behind NAT' on n1 grep -q '"port":11500' \
    /var/lib/drover/clients.json
exec 5>&-
on n1 docker rm -f boxed
run_container 127.0.0.1
expect 'clients.refused on n1/ollama-11500'
on n1 sh -c 'tar -c -C /image etc | docker import - ollama'
expect 'the image ollama was replaced'
