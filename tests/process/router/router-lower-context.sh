#!/bin/bash
# A client that follows drover's advice to lower num_ctx gets its model back on
# the GPU.  The server and the GPU are mocks.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/gpu-library.sh"
time_scale 10

# loads ASKED LOADED: a request for one context size leaves the other loaded.
loads() {
	request options="{\"num_ctx\": $1}" &&
	    curl -sf 127.0.0.1:11434/api/ps |
	    jq -e ".models[0].context_length == $2"
}

has_recovered() {
	! has_fault model.offgpu
}

nvidia_cards 1
server ollama serve
start_node
for share in 0.6 0; do
	server_set ollama share=$share
	loads 131072 131072
	await "a fault for a share of $share" has_fault model.offgpu
	server_set ollama share=1
	await 'the smaller context' loads 8192 8192
	await 'the fault to end' has_recovered
done
loads 4096 8192 || fail 'a model on the GPU was reloaded for a smaller context'
