#!/bin/bash
# Each Ollama's store is found without configuration.  A copy reports why it
# failed, checks the free space, and survives a restart of the receiver.  The
# energy of the mock GPUs of n1 is charged to a client of n2, unless its model
# runs on the CPU.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/placement-library.sh"
. "$tests/lib/load-library.sh"

mock_port=$((port_base + 15))
mock b001 $mock_port
real_start ollama 0 "OLLAMA_MODELS=$work/other-models"
other=$real_url
real_start ollama 0 "OLLAMA_MODELS=$work/n1-models"
real_post /api/copy '{"source": "tiny", "destination": "shared"}'
# shellcheck disable=SC2034 # The cluster library reads it.
url_of[n1]=$real_url
collect_lines="  nvml_library: $DROVER_BUILD/tests/libfake-nvml-new.so
  kernel_log: /dev/null" \
    found_cluster transfers: '  bandwidth: 0B' scrub: '  interval: 2s' \
    usage: '  energy_price: 320' \
    backends: '  - name: ollama' "    url: $real_url" \
    '  - name: other' "    url: $other" \
    '  - name: mock' "    url: http://127.0.0.1:$mock_port"
# After a restart of its core, the router would keep the old store for a while.
seat=--plain node_with_ollama n2 two
await_placement 2

# monitors NODE DEVICE DIRECTORY
monitors() {
	"$bin/droverstat" -1 -d "$work/$1/run" -j -t device | jq -e "
	    .tables.device | any(.node == \"$1\" and .free > 0 and
	    .name == \"filesystem/$2\" and (.label | endswith(\"/$3\")))"
}
await 'the first store' monitors n1 models n1-models
await 'the second store' monitors n1 models-other other-models

# Damage is attributed only to the backend whose store has it.
truncate -s -1 "$(find "$work/other-models/blobs" -size +100k)"
await 'the damage to be found' has n1 faults '[.faults[] |
    select(.class == "model.damaged").target] == ["n1/other"]'

kill_ollama() {
	kill -KILL "$real_pid"
	await 'Ollama to exit' ended "$real_pid"
}
# start_ollama DIRECTORY: start n2's Ollama with that store, without models.
start_ollama() {
	real_command ollama "$real_port" "OLLAMA_MODELS=$work/$1" \
	    HTTPS_PROXY=http://127.0.0.1:9
	start server "$work/ollama-$real_port"
	real_pid=$last
	await 'the moved store' monitors n2 models "$1"
	await 'the backend' has n2 backends '.backends | all(.state == "up")'
}
pull() {
	curl -sSN --max-time 200 "http://$(router_of n2)/api/pull" \
	    -H 'Drover-Backend: n2/ollama' -d '{"model": "shared"}' \
	    >"$work/pull.log"
}
ends_with() {
	tail -n 1 "$work/pull.log" | finds -- "$1" || fail "expected: $1"
}
kill_ollama
start_ollama moved
await 'n2 to see the model' has n2 models \
    '.models | any(.name == "shared:latest")'

curl -sSf "http://$(router_of n2)/api/generate" -o "$work/answer" \
    -d '{"model": "shared", "prompt": "a", "options": {"num_predict": 4}}'

manifest=$work/n1-models/manifests/registry.ollama.ai/library/shared/latest
cp "$manifest" "$work/manifest"
jq -c '.layers[0].size = 900000000000000' "$work/manifest" >"$work/huge"
mv "$work/huge" "$manifest"
pull
ends_with "no space left for the model: 900000000.0 MB needed.*/moved"
[ -z "$(ls "$work/moved/blobs")" ] || fail 'the transfer was started'
mv "$work/manifest" "$manifest"

weights=$(find "$work/n1-models/blobs" -size +100k)
cp "$weights" "$work/weights"
printf damaged | dd of="$weights" bs=1 seek=300000 conv=notrunc status=none
pull
ends_with '"error":"digest mismatch: .* on node n1 is damaged'
cp "$work/weights" "$weights"

set_bandwidth() {
	sed -i "s/bandwidth: .*/bandwidth: $1/" "$work/n1/drover.conf"
	ctl n1 config reload >"$work/reload.out"
}
set_bandwidth 30kB
await 'droverd to pass the reload on' \
    grep -q 'droverd.*: configuration reloaded' "$work/n1.log"
: >"$work/pull.log"
pull &
client=$!
await 'progress' grep -q '"completed":[1-9][0-9]\{4\}' "$work/pull.log"
kill -STOP "$real_pid"
set_bandwidth 0B
kill_ollama
await 'the pull to wait' grep -q 'waiting for Ollama to restart' \
    "$work/pull.log"
start_ollama last
wait "$client"
ends_with '{"status":"success"}'
[ "$(grep -c 'msg="downloading' "$work/server.log")" -le 1 ] ||
    fail 'the small files were pulled instead of uploaded'

# Only the mock's model is on a GPU, and only n1 has the price.  Its tokens are
# paced, because a response that takes 0 ms gets no share of the energy.
curl -sSf "http://$(router_of n2)/api/generate" -o "$work/answer" \
    -d '{"model": "mock", "prompt": "load 1 8 50"}'
await 'the energy to be reported' has n1 usage '.usage | any(.model ==
    "shared" and .requests == 1 and .estimated_wh == null) and
    any(.model == "mock" and .requests == 1 and .estimated_wh > 0 and
    (.estimated_cost / .estimated_wh * 100 | round) == 32)'
await 'the table to show the energy' \
    output_has 'est. Wh  *est. cost' ctl n1 usage
await 'the CSV to show the energy' output_has \
    '"mock",.*,[0-9]*[.][0-9]*,[0-9]*[.][0-9]*,' ctl n1 usage --csv
