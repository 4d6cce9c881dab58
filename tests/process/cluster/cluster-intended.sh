#!/bin/bash
# The mark of an intended fault reaches a GPU node that is not a Raft member.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/gpu-library.sh"

# The laboratory's node is n1.  The only Raft member is n0, which has no GPU.
member() {
	droverctl -d "$work/n0/run" "$@"
}

# is_marked COMMAND yes|no: check the mark on the node that COMMAND queries.
is_marked() {
	"$1" -j models | jq -e ".models[0].intended == \"$2\""
}

no_fault() {
	! has_fault model.offgpu
}

time_scale 10
mkdir "$work/n0"
cat >"$work/n0/drover.conf" <<END
node: {name: n0, address: 127.0.0.1}
backend: {discover: false}
router: {listen: "", peers: ""}
cluster: {listen: "127.0.0.1:7000"}
END
start n0 droverd -f "$work/n0/drover.conf" -r "$work/n0/run" -s "$work/n0/state"
await 'the cluster' member cluster init test
invite() {
	token=$(member cluster token --plain | grep -o 'drover1\.[A-Za-z0-9_-]*')
}
await 'an invitation' invite

nvidia_cards 1
server_set ollama share=0.5
server ollama serve
node_config 'cluster: {listen: "127.0.0.1:7001"}'
cat - "$work/extra.conf" <<<'node: {name: n1}' >"$work/join.conf"
droverd join -s "$work/state" -f "$work/join.conf" "${token%%$'\n'*}" \
    >"$work/join.log" 2>&1 || fail 'n1 cannot join'
start_node
request
await 'the fault' has_fault 'model.offgpu minor n1/ollama'
fault=$(table fault | jq 'select(.class == "model.offgpu").id')
[ "$(table member | jq -r .name)" = n0 ] ||
    fail "n1 is a Raft member: $(table member)"
is_marked ctl no >/dev/null || fail 'the model is marked from the start'

member fault intended "$fault" >/dev/null
await 'the mark on the member' is_marked member yes
await 'the mark on the non-member' is_marked ctl yes
await_within 30 'the fault to end' no_fault

member fault right "$fault" >/dev/null
await_within 30 'the mark to go on the member' is_marked member no
await_within 30 'the mark to go on the non-member' is_marked ctl no
await 'the fault to return' has_fault 'model.offgpu minor'
