#!/bin/bash
# drover says who can reach a server, and reports lost clients and strangers.
# Ten healthy but unusual set-ups raise no fault.  Every address and firewall
# rule belongs to one of the test's two network namespaces.
. "$(dirname "$0")/../lib/library.sh"
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -n true 2>/dev/null || skip "a network namespace needs root"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -n bash "$0" "$@"
fi
declare -A server

ctl() {
	"$bin/droverctl" -d "$work/run" "$@" </dev/null
}

shows() {
	ctl -j "$1" | tee "$work/shown.log" | jq -e "$2" >/dev/null
}

doctor_says() {
	ctl doctor --state-directory "$work/state" >"$work/doctor.log" || true
	grep -qE "$1" "$work/doctor.log"
}

# noted PORT TEXT
noted() {
	output_has "-$1 .*$2" "$bin/droverstat" -d "$work/run" -1 -t server_note
}

has_fault() {
	shows faults ".faults | any(.end_ms == 0 and .state != \"suspected\"
	    and .class == \"$1\" and ${2:-true})"
}

is_over() {
	shows faults ".faults | all(.end_ms != 0 or .class != \"$1\")"
}

# serve MODEL PORT [-a]: start a server by hand, or start it again.  The core
# is paused meanwhile, so that a slow start is no outage.
serve() {
	local old=${server[$1]:-} core
	if [ -n "$old" ]; then
		core=$(pgrep -P "$droverd" -x drover-core)
		kill -STOP "$core"
		kill "$old"
		wait "$old" || true
	fi
	start "$1" "$work/llama-server" -k llama-server -m "$1" "${@:3}" "$2"
	server[$1]=$last
	await "the server $1" curl -sf "127.0.0.1:$2/health"
	[ -z "$old" ] || kill -CONT "$core"
}

neighbour() {
	nsenter -t "$other" -n "$@"
}

# request SOURCE PORT [OPTION...]
request() {
	neighbour curl -s -m 30 -o /dev/null --noproxy '*' --interface "$1" \
	    "${@:3}" "10.9.0.1:$2/v1/models"
}

# await_client PORT: the kernel reports a closed connection with some delay.
await_client() {
	await "the client of port $1" grep -qF "\"port\":$1" \
	    "$work/state/clients.json"
}

start_drover() {
	start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
	    -f "$work/drover.conf"
	droverd=$last
	await 'the feature level' shows cluster '.state.feature_level >= 25'
}

start other unshare -n sleep infinity
other=$last
await 'the neighbour' grep -qx sleep "/proc/$other/comm"
ip -batch - <<END
link set lo up
link add eth0 type veth peer name eth0 netns $other
link set eth0 up
address add 10.9.0.1/24 dev eth0
address add 198.51.100.1/24 dev eth0
route add 192.0.2.0/24 dev eth0
route add default via 10.9.0.2
END
neighbour ip link set eth0 up
printf 'address add %s/24 dev eth0\n' 10.9.0.{2,3} 198.51.100.2 192.0.2.2 \
    100.100.0.2 203.0.113.{7,8} | neighbour ip -batch -

ln -s "$DROVER_BUILD/tests/mock-backend" "$work/llama-server"
OLLAMA_KEEPALIVE=1h start ollama "$DROVER_BUILD/tests/mock-backend" 11434
serve unused 8080
serve open 11601 -a
serve moved 11602 -a
serve routed 11603 -a
serve narrowed 11604 -a
printf '%s\n' 'node: {name: n1}' 'router: {listen: "0.0.0.0:11435"}' \
    >"$work/drover.conf"
start_drover
for port in 1160{1,2,3,4}; do
	await "the note on port $port" noted "$port" 'on every address'
done
await 'the misspelt variable' doctor_says 'rename it to OLLAMA_KEEP_ALIVE'
await 'the edit and its risk' \
    doctor_says 'OLLAMA_HOST=0.0.0.0:11434.*without a key'
await 'the address' doctor_says 'other hosts use http://10.9.0.1:11601'
OLLAMA_NUM_PARALLEL=4 await 'the exported variable' \
    doctor_says 'OLLAMA_NUM_PARALLEL is set in this shell'

echo '1. A host knocks at a server that has always been local'
! request 10.9.0.2 11434 || fail 'the local server is open'
echo '2. The LAN has public addresses'
request 198.51.100.2 11601
echo '3. A client comes through Tailscale'
request 100.100.0.2 11601
echo '4. A tunnel carries a public range'
request 192.0.2.2 11601
echo '5. A proxy on the LAN names its public client'
request 10.9.0.2 11601 -H 'X-Forwarded-For: 203.0.113.8'
echo '6. A public address only scans the port'
neighbour python3 -c 'import socket
socket.create_connection(("10.9.0.1", 11601), 30, ("203.0.113.8", 0))'
echo '7. A public address uses the router, which demands a key'
await 'the router' request 203.0.113.8 11435
echo '8. A client has moved to the router before the port was closed'
request 10.9.0.3 11603
await_client 11603
request 10.9.0.3 11435
serve routed 11603
await 'the closed port' noted 11603 'listens only'
echo '9. A server that nobody uses moves to another port'
serve unused 11605
await 'the move' noted 11605 'moved from 127.0.0.1:8080'
echo '10. A server with a client is restarted as it was'
request 10.9.0.2 11602
await_client 11602
serve moved 11602 -a

request 10.9.0.2 11604
await_client 11604
serve narrowed 11604
await 'the lost client' has_fault clients.refused '.severity == "major" and
    .device == "10.9.0.2" and (.advice | test("--host 0.0.0.0.*anyone"))'
metrics() {
	curl -sS --noproxy '*' 127.0.0.1:11435/metrics
}
await 'the fault in the metrics' output_has 'clients\.refused' metrics
output_lacks '10\.9\.0\.2' metrics || fail 'anyone can see the address'
request 203.0.113.7 11601
await 'the stranger' has_fault backend.exposed '(.text | test("113.7"))'
{ ctl -j faults; ctl -j faults --closed; } >"$work/faults.log"
jq -se '[.[].faults[] | select(.open_ms != 0 and (.class |
    test("^(backend|clients|model)"))) | "\(.class) \(.target)"] | unique ==
    ["backend.exposed n1/llama-server-11601",
    "clients.refused n1/llama-server-11604"]' "$work/faults.log" \
    >/dev/null || fail "a healthy set-up has raised a fault: $(jq -sc \
    '[.[].faults[] | [.class, .target, .text]]' "$work/faults.log")"

ctl fault intended "$(ctl -j faults | jq '.faults[] |
    select(.class == "clients.refused").id')" -r private
await 'the marked fault to end' is_over clients.refused

echo 'A server moves while droverd is stopped'
kill "$droverd" "${server[moved]}"
wait "$droverd" "${server[moved]}" || true
unset 'server[moved]'
serve moved 11606 -a
start_drover
await 'the client that was left behind' has_fault clients.refused \
    '(.advice | test("--port 11602"))'
! has_fault clients.refused '(.target | test("11604"))' ||
    fail 'the mark is forgotten'
request 10.9.0.2 11606
await_within 200 'the client to have followed' is_over clients.refused

if have nft; then
	nft 'add table inet own; add chain inet own input {
	    type filter hook input priority 0; policy drop; iif lo accept;
	    ct state established accept; tcp dport { 22, 11606 } accept; }'
	await 'the blocked port' \
	    doctor_says 'reach: the firewall .*inet own. blocks port 11601'
	grep -q 'admits .* to port 11606' "$work/doctor.log" ||
	    fail 'the open port is not recognized'
fi
