#!/bin/bash
# Test placement on real multi-model llama-servers.  A model's server is started
# where its file is, moves for a drain, and stops when it is idle.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/placement-library.sh"
time_scale 4

policy=('policies:' '  - name: placement' '    class: placement.*'
    '    stage: auto')
# node_with_files NODE MODEL...
node_with_files() {
	local node=$1 begin=(join_node "$1") model
	mkdir "$work/$node-files"
	for model in "${@:2}"; do
		ln -s "$real/tiny.gguf" "$work/$node-files/$model.gguf"
	done
	real_several "$work/$node-files"
	url_of[$node]=$real_url
	[ "$node" != n1 ] || begin=(found_cluster)
	"${begin[@]}" "${policy[@]}" 'backends:' '  - name: llama' \
	    "    url: $real_url"
}
node_with_files n1 Wanted other
seat=--plain node_with_files n2 Wanted other
await_placement 2

# runs_on NODE...: succeed if the servers report the model as loaded on exactly
# these nodes, and no other model.
runs_on() {
	local node
	[ "$(for node in n1 n2; do
		curl -sS "${url_of[$node]}/v1/models" | jq -r ".data[] |
		    select(.status.value != \"unloaded\") |
		    \"$node/\(.id)/\(.status.value)\""
	done | xargs)" = "$(for node; do
		echo "$node/Wanted/loaded"
	done | xargs)" ]
}
await 'n1 to list all models' has n1 backends \
    '[.backends[] | select(.state == "up" and .models_stored == 2)] |
    length == 2'
runs_on || fail 'an unwanted model is loaded'

ctl n1 model want wanted 1 --idle 2s >/dev/null
await_within 120 'a replica' placed n1 '.ready | length == 1'
first=$(ask n1 placements | jq -r '.placements[0].ready[0] | split("/")[0]')
other=n$((3 - ${first#n}))
runs_on "$first" || fail "no server runs on $first alone"
await 'the capabilities of the loaded model alone' has n1 models '[.models[] |
    select(.tools == "no") | .node + "/" + .name] == ["'"$first"'/Wanted"]'
await 'all to be well' is_quiet n1

ctl n1 drain "$first" -r 'new kernel' --yes >/dev/null
await_within 120 "a replica on $other" placed n1 ".ready == [\"$other/llama\"]"
await "$first to be drained" has n1 "nodes/$first" \
    '.node.drain == "drained"'
ctl n1 undrain "$first" >/dev/null

ctl n1 model want wanted 0 >/dev/null
await_within 180 'both servers to end' runs_on
await 'all to be well' is_quiet n1
