#!/bin/bash
# The figures on the console's screens agree with a ledger that the clients
# keep.  Two nodes with real servers get light traffic, and then a burst.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/ledger-library.sh"
. "$tests/lib/real.sh"

cleanup_test() {
	real_end
}

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes seat=--plain collect_interval=1s
real_install
real_start ollama 0 OLLAMA_NUM_PARALLEL=1
real_models large
found_cluster "backends: [{name: ollama, url: \"$real_url\"}]"
ollama=$real_url
real_start llama-server 0 -m "$real/large.gguf" --alias coder
join_node n2 "backends: [{name: llama, url: \"$real_url\"}]"
for node in n1 n2; do
	for model in tiny coder; do
		await "$model at $node" output_has "\"$model" \
		    curl -sSf "$(router_of $node)/api/tags"
	done
done
python3 -u "$tests/helpers/screens-client.py" "$bin" "$work" "$ollama" \
    "$(router_of n1)" "$(router_of n2)" || fail "a figure is wrong"
