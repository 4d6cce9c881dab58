#!/bin/bash
# The Ollama and OpenAI client libraries get the same results from a real Ollama
# directly and through each of three nodes, only one of which has that backend.
# This covers streams, embeddings, errors and model management.  A request that
# the client abandons is also cancelled on the server.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/conformance-library.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
stand_in_install
real_install
ollama_start
calls direct "$real_url" ollama

found_cluster 'backends:' '  - name: tiny' "    url: $real_url"
# shellcheck disable=SC2034 # for cluster-library.sh
seat=--plain
join_node n2
join_node n3

# answers NODE
answers() {
	curl -fsS --max-time 20 "http://$(router_of "$1")/api/generate" \
	    -d '{"model": "tiny", "prompt": "a", "options": {"num_predict": 1}}'
}

take_key n1 "http://$(router_of n1)" "http://$(router_of n2)" \
    "http://$(router_of n3)"
for node in n1 n2 n3; do
	await "$node to respond" answers $node
	calls $node "http://$(router_of $node)" ollama
	same $node
	leave "http://$(router_of $node)"
done
