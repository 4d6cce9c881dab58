#!/bin/bash
# Busy clients that keep their connections open stay intercepted when a real
# Ollama restarts, although its port refuses connections while it is down.  A
# running response is resumed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/intercept-library.sh"
. "$tests/lib/known-limit.sh"
allow_crash KILL intercept

# clients_are PATTERN: the latest results of both clients match.
clients_are() {
	[ "$(tail -qn 1 "$work"/{local,remote}.log | grep -cxE "$1")" = 2 ]
}

stop_ollama() {
	on n1 systemctl stop ollama
	await 'refused connections' clients_are refused
	await 'the suspension' doctor_says 'no process of this machine'
}

start_ollama() {
	on n1 systemctl start ollama
	await 'the clients to reconnect' clients_are 'routed|direct'
}

# The router uses a server again before the core has noticed its start.  Until
# then the server counts as stopped on purpose, and no response waits for it.
await_service() {
	await 'the core to notice the start' backend_is n1 ollama \
	    '.state == "up" and .owner_state == "running"'
	barrier n1
}

# Kill Ollama during a response, which must complete.  Fails without ending the
# test only if the response was complete before the kill, and so proves nothing.
kill_during_response() {
	local id=resumed-$SRANDOM log=/var/lib/drover/access.log
	await_service
	curl -sSN -m 200 -H "X-Request-Id: $id" 10.77.0.1:11434/api/generate -d '{
	    "model": "tiny", "prompt": "Hi", "raw": true, "options": {
	    "num_predict": 1500, "frequency_penalty": 0.5}}' | {
		read -r _
		on n1 systemctl kill -s KILL ollama </dev/null
		cat
	} >"$work/stream"
	await 'the access log' on n1 grep -q "$id" $log
	tail -n 1 "$work/stream" | finds '"done":true' ||
	    fail "the kill ended the response: $(on n1 grep "$id" $log)"
	await 'the interception' is_routed
	on n1 grep -q "$id.*\"resumed\":1" $log
}

# serve_other ADDRESS: run an unrelated web server on Ollama's port.
serve_other() {
	on n1 systemd-run -q --collect --unit other \
	    python3 -m http.server -d /srv/share -b "$1" 11434
}

cp "$tests/helpers/pooled-client.py" "$work/share"
add_machine n1
# The remote client arrives through a bridge, like one in a container.
on n1 sh -ec 'ip link add br0 up type bridge; ip address flush eth0
    ip link set eth0 master br0; ip address add 10.77.0.1/24 dev br0'
install_ollama n1
set_ollama Environment=OLLAMA_HOST=0.0.0.0
on n1 /srv/share/drover/install --intercept >"$work/install.log" 2>&1
await 'the interception' is_routed
remote=10.77.0.1
! doctor_says 'BPF is not permitted' || remote=
start local on n1 python3 /srv/share/pooled-client.py 127.0.0.1
if [ -n "$remote" ]; then
	start remote python3 "$work/share/pooled-client.py" $remote
else
	start remote on n1 python3 /srv/share/pooled-client.py 10.77.0.1
fi
await 'the clients' clients_are routed

stop_ollama
start_ollama
clients_are routed || fail 'a client avoids the router after a restart'
[ -z "$remote" ] || kill_during_response || kill_during_response ||
    kill_during_response || fail 'no response was running at the kill'

# Another program gets the port's connections, even at only one address.
for address in 0.0.0.0 10.77.0.1; do
	on n1 systemctl stop ollama
	await 'the wait for the server' output_has drop on n1 nft list ruleset
	serve_other $address
	await "the program at $address" gets 200 remote 11434/
	on n1 systemctl stop other
done

# The rules have no effect once drover-intercept has died.
stop_ollama
put n1 /etc/systemd/system/drover-intercept@.service.d/test.conf '[Service]' \
    Restart=no
on n1 systemctl daemon-reload
await 'the wait for the server' output_has drop on n1 nft list ruleset
on n1 systemctl kill -s KILL drover-intercept@ollama
on n1 nft add element inet drover-intercept-ollama addresses4 \
    '{ 127.0.0.2 timeout 1h }'
on n1 systemctl start ollama
await 'direct access' on n1 curl -sf -m 2 127.0.0.2:11434
await 'the direct clients' clients_are direct

# drover cannot tell when a direct connection is between two requests.
on n1 systemctl start drover-intercept@ollama
await 'the interception' is_routed
known_limit 'clients that connected while drover was down are intercepted' \
    clients_are routed
