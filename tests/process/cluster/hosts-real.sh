#!/bin/bash
# A real Ollama on a host without droverd, on a network where packets are lost
# without a reset, as when a laptop is closed or a node loses power.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
. "$tests/lib/real.sh"
real_install
time_scale 4

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
add_hosts n1 n2 n3
add_host mac 10.77.0.9/24
# Ollama 0.24 can lose a slot when a stream is cancelled, as a cut link does.
real_command ollama 11434 OLLAMA_HOST=0.0.0.0:11434 OLLAMA_NUM_PARALLEL=4
start_on mac ollama "$work/ollama-11434"
await "Ollama to respond" on_host n1 curl -sf 10.77.0.9:11434/v1/models
printf 'FROM %s\nPARAMETER num_thread 1\nPARAMETER frequency_penalty 0.5\n' \
    "$real/tiny.gguf" >"$work/Modelfile"
on_host mac env HOME="$work" "$real/bin/ollama" create tiny \
    -f "$work/Modelfile" >"$work/create.log" 2>&1
echo '10.77.0.9 mac.local' >"$work/hosts"
for node in n1 n2 n3; do
	on_host $node mount --bind "$work/hosts" /etc/hosts
done
three_voters

host_is() {
	has "$1" hosts ".hosts[0] | $2"
}
generate() {
	on_host "$1" curl -sS --max-time 120 127.0.0.1:11435/api/generate -d '{
	    "model": "tiny", "prompt": "Hi", "options": {"num_predict": 8}}'
}
serves() {
	generate "$1" | finds '"done":true'
}

echo "every node serves the host's model, and records its history"
ctl n2 host add mac mac.local --intermittent
for node in n1 n2 n3; do
	await "$node to serve" serves $node
done
on_host n3 curl -sSf 127.0.0.1:11435/api/show -d '{"model": "tiny"}' |
    finds model_info || fail "n3 cannot show the model"
has_history() {
	serves n3 && has n3 "history?node=mac&metric=tokens&step=10&start=$((
	    EPOCHSECONDS - 300))" 'any(.values[] | .. | numbers; . > 0)'
}
await_within 120 "tokens in the history" has_history
await_within 120 "a graph" "$bin/drovergraph" -d "$work/n3/run" mac:tokens

echo "no request fails while the watcher changes on purpose"
ctl n1 drain n1 -r test -y
until host_is n3 '.router == "n2"'; do
	serves n3 || fail "a request failed"
done
ctl n1 undrain n1
for _ in {1..20}; do
	serves n3 || fail "a request failed"
done

echo "a member that reaches the host replaces one that does not"
await "n1 to watch" host_is n1 '.router == "n1"'
cut_link mac n1
start stray generate n1
await_within 90 "n2 to watch" host_is n1 '.router == "n2" and .state == "up"'
await "n1 to route through n2" serves n1
await "the end of a request that n1 had sent itself" \
    grep -q '"done":true\|"error"' "$work/stray.log"
restore_link mac n1
await_within 90 "n1 to watch again" host_is n3 '.router == "n1"'

echo "a closed laptop ends its requests, and is not a fault"
await "n3 to serve" serves n3
cut_link mac
generate n3 | finds '"error"' || fail "the request did not end with an error"
await_within 90 "mac to be away" host_is n3 '.state == "away"'
restore_link mac
await_within 90 "mac to serve again" serves n3
has n1 'faults?closed=true' 'all(.faults[]; .target | test("mac") | not)' ||
    fail "the laptop raised a fault: $(ctl n1 faults --closed)"

echo "the host keeps serving when its watcher loses power"
await_within 90 "n1 to watch again" host_is n3 '.router == "n1"'
power_off n1
await_within 90 "n2 to watch" host_is n3 '.router == "n2"'
await "n3 to serve" serves n3
real_end
