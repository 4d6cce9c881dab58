#!/bin/bash
# With trained models, every API gives the server's own text, vectors and token
# counts, and repetitive but valid output raises no fault.  An optional argument
# selects one kind of server.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
real_install
trained_install

ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}
# lists MODEL [CURL OPTION...]
lists() {
	output_has "\"$1:latest\"" curl -sS --noproxy '*' "$router/api/tags" \
	    "${@:2}"
}

for kind in ${2:-llama-server ollama}; do
	trained_start "$kind" 0
	chat=$real_url models=(smol embed)
	backends=("  - {name: chat, url: \"$chat\"}")
	if [ "$kind" = ollama ]; then
		real_models embed
	else
		models+=(rerank)
		for model in rerank:reranking embed:embeddings; do
			name=${model%:*}
			real_start llama-server 0 -m "$trained/$name.gguf" \
			    --alias "$name" -c 1024 "--${model#*:}"
			backends+=("  - {name: $name, url: \"$real_url\"}")
		done
	fi
	router_run backends: "${backends[@]}"
	for model in "${models[@]}"; do
		await "the model $model" lists "$model"
	done
	trained_check embed "$router" "$real_url"
	[ "$kind" = ollama ] || trained_check rerank "$router"
	trained_check text "$router" "$chat" "$work/state/access.log"

	# The output for a single client is never held against a backend.
	ann=$(ctl key put ann 2>/dev/null)
	bob=$(ctl key put bob --models smol 2>/dev/null)
	await "the keys" eval 'lists smol -H "X-Api-Key: $bob" &&
	    ! lists embed -H "X-Api-Key: $bob"'
	trained_check repetitive "$router" "$ann" "$bob"
	output_lacks -E 'backend\.(badoutput|stuck|crash)|model\.failing' \
	    eval 'ctl faults && ctl events' ||
	    fail "a healthy $kind has a fault"

	kill "$droverd"
	wait "$droverd"
	real_end
	rm -rf "$work/state" "$work/run"
done
