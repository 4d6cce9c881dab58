#!/bin/bash
# Copy one model from one node's Ollama to several others at once, all on this
# machine.
#
#	models_floor  upload the file to all Ollamas without drover, so that
#		      they only write and verify it
#	models_copy   pull it through drover
#	models_given  how many times the busiest node sent the model
#
# The baseline of the first two is one cp of the file.  MODELS_BANDWIDTH sets
# transfers.bandwidth on each node, in MB/s, and the baseline is then one
# transfer at that rate.
#
# Usage: models.sh [--smoke].  The programs are taken from PATH.  MODELS_NODES
# is the number of receivers, and MODELS_MB is the model's size.
set -u
source=$(cd "$(dirname "$0")/../.." && pwd)
count=${MODELS_NODES:-8} megabytes=${MODELS_MB:-200}
bandwidth=${MODELS_BANDWIDTH:-0}
[ "${1:-}" != --smoke ] || count=2 megabytes=20
set -- "$(dirname "$(command -v droverd)")"
. "$source/tests/process/lib/library.sh"
export DROVER_SOURCE=$source
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/models-library.sh"

# line NAME VALUE UNIT PEER
line() {
	jq -nc --arg name "$1" --argjson value "$2" --arg unit "$3" \
	    --argjson peer "$4" '{$name, $value, $unit, $peer, ratio:
	    (if $peer then $value / $peer * 100 | round / 100 else null end)}'
}
# took_ms COMMAND...
took_ms() {
	local begin
	sync -f "$work"
	begin=$(date +%s%N)
	"$@" >&2
	echo $((($(date +%s%N) - begin) / 1000000 + 1))
}
# for_all COMMAND: run COMMAND for all receivers in parallel.
for_all() {
	local node pid pids=
	for node in $receivers; do
		"$1" "$node" &
		pids="$pids $!"
	done
	for pid in $pids; do
		wait "$pid" || fail "$1 failed"
	done
}
hand_over() {
	curl -fsS -X POST -T "$blob" "${url_of[$1]}/api/blobs/${digest}"
}
pull() {
	curl -fsSN "http://$(router_of "$1")/api/pull" -d '{"model": "padded"}' \
	    -H "Drover-Backend: $1/ollama" >"$work/$1.pull"
	tail -n 1 "$work/$1.pull" | grep -q success
}

real_install
receivers=$(seq -f 'n%g' 2 $((count + 1)))
# shellcheck disable=SC2086
models_cluster "$megabytes" "${bandwidth}MB" "${bandwidth}MB" $receivers >&2
if [ "$bandwidth" = 0 ]; then
	one_ms=$(took_ms cp --reflink=never "$blob" "$work/copy")
	rm "$work/copy"
	floor_ms=$(took_ms for_all hand_over)
	line models_floor "$floor_ms" ms "$one_ms"
	for node in $receivers; do
		rm "$(blob_at "$node")"
	done
else
	one_ms=$((megabytes * 1000 / bandwidth))
fi
copy_ms=$(took_ms for_all pull)
line models_copy "$copy_ms" ms "$one_ms"
# shellcheck disable=SC2086
await 30 'all of it to be logged' gave_at_least "$count" n1 $receivers
line models_given "$(for node in n1 $receivers; do
	given "$node"
done | jq -s 'max * 100 | round / 100')" times null
