# Nodes with one Ollama each.  Only n1 has the model "padded".  Source this file
# after real.sh and cluster-library.sh.

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
declare -A url_of

# These tests have more nodes than cluster-library.sh has ports for.
bases=("$port_base")
for _ in 1 2; do
	take_ports
	bases+=("$port_base")
done
address_of() {
	echo "127.0.0.1:$((bases[0] + ${1#n}))"
}
router_of() {
	echo "127.0.0.1:$((bases[${2:-4} / 4] + ${1#n}))"
}

# ollama_of NODE: start the node's Ollama without internet access.
ollama_of() {
	real_start ollama 0 "OLLAMA_MODELS=$work/$1-models" \
	    HTTPS_PROXY=http://127.0.0.1:9
	url_of[$1]=$real_url
}

# Create $work/pem for a mock registry.  Servers that start later trust it.
make_registry_certificate() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
	    -days 1 -subj /CN=registry -keyout "$work/key" -out "$work/crt" \
	    -addext subjectAltName=DNS:localhost,IP:127.0.0.1 2>/dev/null
	cat "$work/key" "$work/crt" >"$work/pem"
	export SSL_CERT_FILE=$work/crt
}

# blob_at NODE: print the path of the weights file.
blob_at() {
	echo "$work/$1-models/blobs/${digest/:/-}"
}

# make_padded MEGABYTES: create the model by padding "tiny" with random bytes.
# Sets blob, digest and size.
make_padded() {
	local names=$work/n1-models/manifests/registry.ollama.ai/library
	size=$(($1 * 1000000))
	{
		cat "$real/tiny.gguf"
		openssl enc -aes-128-ctr -K 0 -iv 0 -in /dev/zero 2>/dev/null
	} | head -c "$size" >"$work/padded" || true
	digest=sha256:$(openssl dgst -sha256 -r "$work/padded" | cut -c 1-64)
	blob=$(blob_at n1)
	mv "$work/padded" "$blob"
	mkdir "$names/padded"
	jq -c "(.layers[] | select(.mediaType | endswith(\".model\"))) +=
	    {digest: \"$digest\", size: $size}" "$names/tiny/latest" \
	    >"$names/padded/latest"
}

knows_padded() {
	curl -sS "http://$(router_of "$1")/api/tags" | grep -q padded:latest
}

# models_cluster MEGABYTES FIRST OTHERS NODE...: start n1 and join the NODEs to
# it.  FIRST is transfers.bandwidth on n1, and OTHERS is its value on the rest.
models_cluster() {
	local node limit=('transfers:' "  bandwidth: $2")
	ollama_of n1
	make_padded "$1"
	found_cluster "${limit[@]}" 'backends:' '  - name: ollama' \
	    "    url: ${url_of[n1]}"
	limit[1]="  bandwidth: $3"
	shift 3
	for node; do
		ollama_of "$node"
		join_node "$node" "${limit[@]}" 'backends:' '  - name: ollama' \
		    "    url: ${url_of[$node]}"
	done
	for node; do
		await "$node to list all nodes" has "$node" nodes \
		    ".nodes | length == $# + 1 and all(.key != \"\")"
		await "$node to list all Ollama servers" \
		    has "$node" backends \
		    ".backends | length == $# + 1 and all(.state == \"up\")"
		await "$node to list the model" knows_padded "$node"
	done
}

# given NODE: print the blob bytes that the node has sent, as a multiple of the
# model size.
given() {
	jq -s "map(select(.path // \"\" | startswith(\"/api/v1/store/blobs\")) |
	    .sent_bytes) | add // 0 | . / $size" "$work/$1/state/access.log"
}

# gave_at_least TIMES NODE...: succeed if the nodes together have sent the model
# at least that many times.
gave_at_least() {
	local node times=$1
	shift
	for node; do
		given "$node"
	done | jq -se "add >= $times"
}
