#!/bin/bash
# An idle node is suspended by a plan and woken by Wake-on-LAN.  A voter stays
# awake, and a node that does not wake is down.  No machine is suspended: the
# hook stops droverd's processes, and a listener on the private network
# continues them.  A mock systemctl guards against a missing hook.  A node whose
# mock GPU does not survive a suspension stays awake.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
time_scale 10
# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
# shellcheck disable=SC2034 # for cluster-library.sh
router_lines=$'  wake_time: 5s\n  outage_time: 5s'

add_hosts n1 n2 n3
mkdir -m 0755 "$work/hooks" "$work/path"
printf '#!/bin/sh\necho "$*" >>%s/systemctl\nexit 1\n' "$work" \
    >"$work/path/systemctl"
cat >"$work/hooks/node.suspend" <<END
#!/bin/sh
pid=\$(cat "$work/\$DROVER_NODE/pid")
echo \$pid \$(cat /proc/\$pid/task/\$pid/children) >"$work/frozen"
kill -STOP \$(cat "$work/frozen")
END
chmod 0755 "$work/path/systemctl" "$work/hooks/node.suspend"
PATH=$work/path:$PATH
cleanup_test() {
	xargs kill -CONT <"$work/frozen" 2>/dev/null || true
}
start_on n2 card python3 -c '
import os, signal, socket, sys
card = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
card.bind(("", 9))
magic = b"\xff" * 6 + bytes.fromhex(sys.argv[1].replace(":", "")) * 16
while True:
    if card.recv(200) == magic and not os.path.exists(sys.argv[2] + "/deaf"):
        print("woken", flush=True)
        for pid in open(sys.argv[2] + "/frozen").read().split():
            os.kill(int(pid), signal.SIGCONT)
' "$(<"$work/n2/mac")" "$work"
mock_on n2 b001 8001
mkdir -p "$work"/{ollama,holders,store/{blobs,manifests}}
ln -s "$DROVER_SOURCE/tests/mock/gpu-server" "$work/ollama/ollama"
echo zebra >"$work/ollama/models"
start_on n2 ollama "$work/ollama/ollama" serve

# generate SHARE: make Ollama load its model with this share in GPU memory.
generate() {
	echo "$1" >"$work/ollama/share"
	on_host n2 curl -sf --noproxy '*' 127.0.0.1:11434/api/generate \
	    -d '{"model": "zebra", "keep_alive": 0}' &&
	    on_host n2 curl -sf --noproxy '*' 127.0.0.1:11434/api/generate \
	    -d '{"model": "zebra", "prompt": "hi", "options": {"num_predict": 2}}'
}
await "the mock Ollama" generate 1

node_is() {
	has n1 nodes ".nodes[] | select(.name == \"$1\") | .state == \"$2\""
}
is_suspended() {
	has n1 nodes '.nodes[] | select(.name == "n2") | .state == "asleep" and
	    (.state_reason | startswith("suspended"))' &&
	    output_lacks -E '(running|verifying).*node.suspend' ctl n1 plans
}
route() {
	local path=$1
	shift
	on_host n1 curl -sS --noproxy '*' --max-time 40 "$@" \
	    "$(router_of n1)$path"
}
chat() {
	route /v1/chat/completions -o "$work/response" -w '%{http_code}' \
	    -d "{\"model\": \"$model\", \"max_tokens\": 2,
	    \"messages\": [{\"role\": \"user\", \"content\": \"hi\"}]}"
}

export FAKE_NVML=$work/nvml
echo 'count 1' >"$FAKE_NVML"
# shellcheck disable=SC2034 # for cluster-library.sh
collect_lines="  nvml_library: $DROVER_BUILD/tests/libfake-nvml-new.so
  model_store: $work/store"
three_voters 'healing:' "  hooks: $work/hooks"
# shellcheck disable=SC2034 # for cluster-library.sh
node_lines=$(printf '  mac: %s\n  idle_suspend: 3s' "$(<"$work/n2/mac")")
configure n2 'healing:' "  hooks: $work/hooks" 'backends:' '  - name: one' \
    '    url: http://127.0.0.1:8001' '  - name: two' \
    '    url: http://127.0.0.1:11434'
ctl n2 config reload
for mac in 3c:7c:3f:1e:a2 3c7c3f1ea205 3c:7c:3f:1e:a2:0g '""'; do
	sed "s/mac: .*/mac: $mac/" "$work/n2/drover.conf" >"$work/bad.conf"
	! "$bin/droverd" -n -f "$work/bad.conf" 2>"$work/bad.err" ||
	    fail "the MAC address $mac was accepted"
	grep node.mac "$work/bad.err"
done

await "the voter to say why it stays awake" has n1 faults \
    'any(.faults[]; .target == "n2" and (.text | test("voter")))'
output_lacks node.suspend ctl n1 plans --ended || fail "a voter got a plan"
ctl n1 cluster role n2 plain -r "it sleeps"
await "n2 to be suspended" is_suspended
ctl n1 nodes
ctl n1 plans --ended
"$bin/drover" -d "$work/n1/run" --once | tee "$work/screen"
grep -q '1 asleep' "$work/screen" || fail "the console does not say asleep"
has n1 processes '[.processes[] | select(.node == "n2") | .state] |
    length > 0 and all(. != "unknown")' ||
    fail "the processes of a sleeping node are unknown"
[ ! -s "$work/card.log" ] || fail "n2 was woken without a request"

# A restarted core still knows the node's models and address.
kill_core n1
lists_model() {
	route /v1/models | jq -e '.data[0].id' && is_suspended
}
await "the model to be listed" lists_model
model=$(route /v1/models | jq -er '.data[0].id')
[ "$(chat)" = 200 ] || fail "$(cat "$work/response")"
grep -q woken "$work/card.log" || fail "no packet arrived"
await "n2 to be up" node_is n2 up
outage='node\.(down|suspect|isolated)|backend\.|model\.|quorum\.'
output_lacks -E "$outage" ctl n1 faults || fail "sleeping raised a fault"

no_match -E "warning: (fault.*node.idle|$outage)" "$work/n1.log" ||
    fail "sleeping caused a warning"

await "n2 to be suspended again" is_suspended
touch "$work/deaf"
[ "$(chat)" = 503 ] || fail "$(cat "$work/response")"
await "a fault" has n1 faults \
    'any(.faults[]; .class == "node.down" and (.text | test("did not wake")))'
node_is n2 down || fail "$(ctl n1 nodes)"
generate 0 >/dev/null
cleanup_test
await "n2 to return" node_is n2 up

grep -q 'zebra.* stayed loaded' "$work/n2.log" || fail "no canary was reported"
grep -q 'the GPUs respond' "$work/n2.log" || fail "the GPU was not checked"
await "the suspension to be blamed" has n1 faults 'any(.faults[];
    .class == "gpu.resume" and (.text | test("zebra.* CPU after a .*NVreg")))'

# The node stays awake after the cure and a restart.
generate 1 >/dev/null
await "the model's fault to end" has n1 faults 'all(.faults[];
    .class != "model.offgpu" or .state == "cleared" or .state == "resolved")'
count_refusals() {
	grep -c 'is idle, but stays awake' "$work/n2.log" || true
}
has_refused() {
	[ "$(count_refusals)" -gt "$1" ]
}
await "n2 to refuse a suspension" has_refused 0
refusals=$(count_refusals)
kill_core n2
await "the new core to refuse a suspension" has_refused "$refusals"
await "n2 to be up" node_is n2 up
has n2 nodes 'any(.nodes[]; .name == "n2" and (.idle_mac // "") == "")' ||
    fail "n2 has offered to be suspended"
rm "$work/n2/state/suspend-failed"
await "n2 to be idle again" has n1 faults \
    'any(.faults[]; .class == "node.idle" and .state != "cleared" and
    .state != "resolved")'
cleanup_test
ctl n1 plans --ended
[ ! -e "$work/systemctl" ] || fail "systemctl was run"
