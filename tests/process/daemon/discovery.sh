#!/bin/bash
# Without configuration, on a machine with a VPN and a Docker bridge, drover
# finds and manages a real Ollama that is run by hand at an unusual address.  It
# sends nothing to other programs, and its cluster uses the address on the LAN.
. "$(dirname "$0")/../lib/library.sh"
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -n true 2>/dev/null || skip "a network namespace needs root"
	"$DROVER_SOURCE/tests/real/install" servers >/dev/null || true
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -n bash "$0" "$@"
fi
. "$tests/lib/real.sh"
real_install
time_scale 4

ctl() {
	"$bin/droverctl" -d "$work/run" "$@" </dev/null
}

shows() {
	ctl -j "$1" | tee "$work/shown.log" | jq -e "$2" >/dev/null
}

ip -batch - <<END
link set lo up
link add docker0 type bridge
tuntap add tailscale0 mode tun
link add eth0 type veth peer name switch
address add 172.17.0.1/16 dev docker0
address add 100.64.0.1/32 dev tailscale0
address add 192.168.7.1/24 dev eth0
$(printf 'link set %s up\n' docker0 tailscale0 eth0 switch)
route add default dev tailscale0
END

# This program starts a server of its own, as llama-swap does, and exits if it
# gets a connection.
ln -s "$DROVER_BUILD/tests/mock-backend" "$work/llama-server"
start manager python3 -c 'import socket, subprocess, sys
listener = socket.create_server(("", 11700))
subprocess.Popen([sys.argv[1], "-k", "llama-server", "11701"])
listener.accept()' "$work/llama-server"
manager=$last
await 'the managed server' answers_at 127.0.0.1:11701/mock
echo 'node: {name: n1}' >"$work/drover.conf"
start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
await 'the feature level' shows cluster '.state.feature_level >= 5'
ctl cluster init farm >"$work/init.log" 2>&1
grep -q 192.168.7.1:7433 "$work/init.log" || fail 'the address is not the LAN'

real_command ollama 11500 OLLAMA_HOST=100.64.0.1:11500
start ollama "$work/ollama-11500"
ollama=$last
real_url=http://100.64.0.1:11500
await 'Ollama' answers_at "$real_url/api/version"
real_models tiny
await 'its model' shows models '.models | any(.backend == "ollama-11500")'
ctl load n1/ollama-11500 tiny -r test >"$work/load.log" 2>&1
await 'the load' shows models '.models[0].state == "loaded"'
await 'the unloading to be accepted' ctl unload n1/ollama-11500 tiny \
    -r test --force n1/ollama-11500
await 'the unloading' shows models '.models[0].state == "stored"'
await 'the removal to be accepted' ctl model remove tiny n1 -r test \
    --force tiny
await 'the removal' shows models '.models == []'
ctl model pull tiny n1 --preview >"$work/pull.log" 2>&1
shows backends '.backends | length == 1' || fail 'a managed server is used'
! gone "$manager" || fail 'another program was probed'
output_lacks ollama "$bin/droverstat" -d "$work/run" -1 -t bypass ||
    fail "drover's own requests count as those of a direct client"

kill "$ollama"
await 'the server to be forgotten' shows backends '.backends == []'
ctl -j faults --closed >"$work/faults.log"
jq -e '.faults | all(.class | test("^(backend|listen)") | not)' \
    "$work/faults.log" >/dev/null || fail 'a fault was raised'
