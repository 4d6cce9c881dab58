# Nodes with one real Ollama each, for placement tests.  Source this file after
# library.sh.
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
real_install
declare -A url_of

# node_with_ollama NODE LABELS [LINE...]: start a node and an Ollama without
# internet access.  n1 creates the cluster, and other nodes join it.
node_with_ollama() {
	local node=$1 begin=(join_node "$1")
	# shellcheck disable=SC2034
	node_lines="  labels: [$2]"
	shift 2
	real_start ollama 0 "OLLAMA_MODELS=$work/$node-models" \
	    HTTPS_PROXY=http://127.0.0.1:9 OLLAMA_NUM_PARALLEL=1
	url_of[$node]=$real_url
	[ "$node" != n1 ] || begin=(found_cluster)
	"${begin[@]}" "$@" 'backends:' '  - name: ollama' \
	    "    url: $real_url" '    slots: 1'
}

await_placement() {
	await_keys "$1"
	await 'a feature level that supports placement' \
	    has n1 cluster/status \
	    '.state.feature_level >= 13'
}

# holds NODE MODEL: succeed if the node's Ollama reports the model as loaded.
holds() {
	curl -sS "${url_of[$1]}/api/ps" |
	    jq -e ".models | any(.name == \"$2:latest\")" >/dev/null
}
lacks() {
	curl -sS "${url_of[$1]}/api/ps" |
	    jq -e ".models | all(.name != \"$2:latest\")" >/dev/null
}

# placed NODE FILTER: succeed if the first placement, as NODE reports it,
# matches the filter.
placed() {
	has "$1" placements ".placements[0] | $2"
}

# is_quiet NODE: succeed if there is no open plan and no active placement fault.
is_quiet() {
	has "$1" plans '.plans | length == 0' &&
	    has "$1" faults '.faults | all(.state == "resolved" or
	    .state == "cleared" or (.class | startswith("placement.") | not))'
}
