#!/bin/bash
# Copy a model from one node's Ollama to others, all on this machine, and
# compare that with uploading and creating the model on each of them with curl.
#
#	models_copy   droverctl model copy --wait
#	models_pull   POST /api/pull to the router of each receiver
#	models_given  how many times the busiest node sent the model per copy
#
# The three methods take turns.  The results are the medians of MODELS_ROUNDS
# rounds, and the time of each turn is printed to stderr.  MODELS_NODES is the
# number of receivers, and MODELS_MB is the model's size.  MODELS_BANDWIDTH
# sets transfers.bandwidth on each node, in MB/s, and the baseline is then one
# transfer at that rate.
#
# Usage: models.sh [--smoke].  The programs are taken from PATH.
set -u
source=$(cd "$(dirname "$0")/../.." && pwd)
count=${MODELS_NODES:-8} megabytes=${MODELS_MB:-540}
rounds=${MODELS_ROUNDS:-3} bandwidth=${MODELS_BANDWIDTH:-0}
# The default of collect.interval, which the tests shorten.
collect_interval=1s
# shellcheck disable=SC2034 # for cluster-library.sh
[ "${1:-}" != --smoke ] || count=2 megabytes=20 rounds=1 collect_interval=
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
median() {
	jq -s 'sort | .[(length - 1) / 2 | floor]' "$work/$1.times"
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

# Like a model from a registry, $model has several small files.
create() {
	curl -fsS "${url_of[$1]}/api/create" -o "$work/$1.create" -d "{
	    \"model\": \"$model\", \"files\": {\"model.gguf\": \"$digest\"},
	    \"template\": \"{{ .Prompt }}\", \"license\": \"ISC\",
	    \"parameters\": {\"num_thread\": 2}, \"stream\": false}"
}
upload() {
	curl -fsS -X POST -T "$blob" "${url_of[$1]}/api/blobs/$digest" &&
	    create "$1"
}
pull() {
	curl -fsSN "http://$(router_of "$1")/api/pull" -o "$work/$1.pull" \
	    -d "{\"model\": \"$model\"}" -H "Drover-Backend: $1/ollama"
	tail -n 1 "$work/$1.pull" | grep -q success
}
# This fails if the model did not arrive.
delete() {
	curl -fsS -X DELETE "${url_of[$1]}/api/delete" \
	    -d "{\"model\": \"$model\"}" && [ ! -e "$(blob_at "$1")" ]
}

by_curl() {
	for_all upload
}
by_pull() {
	for_all pull
}
by_copy() {
	# shellcheck disable=SC2086
	ctl n1 model copy "$model" $receivers --wait --yes -r benchmark \
	    >"$work/copy.log" 2>&1 || fail "model copy failed"
}
# measure METHOD ROUND
measure() {
	local begin ms model=$1-$2
	sync -f "$work"
	begin=$(date +%s%N)
	"by_$1"
	ms=$((($(date +%s%N) - begin) / 1000000))
	echo "$model: $ms ms" >&2
	echo "$ms" >>"$work/$1.times"
	for_all delete
}
knows_models() {
	has "$1" models "[.models[] | select(.name | test(\"^(copy|pull)-\"))] |
	    length == 2 * $rounds"
}

real_install
receivers=$(seq -f 'n%g' 2 $((count + 1)))
# shellcheck disable=SC2086
models_cluster "$megabytes" "${bandwidth}MB" "${bandwidth}MB" $receivers >&2
# Each turn has its own name, so that it inherits no upload slots.
for round in $(seq "$rounds"); do
	for model in "copy-$round" "pull-$round"; do
		create n1
	done
done
# The router makes the core poll the model list.
curl -fsS "http://$(router_of n1)/api/show" -d "{\"model\": \"$model\"}" \
    >"$work/show"
for node in n1 $receivers; do
	await "$node to list the models" knows_models "$node"
done
await 'the feature level' has n1 cluster/status '.state.feature_level >= 17'

for round in $(seq "$rounds"); do
	if [ "$bandwidth" = 0 ]; then
		measure curl "$round"
	else
		echo $((megabytes * 1000 / bandwidth)) >>"$work/curl.times"
	fi
	measure copy "$round"
	measure pull "$round"
done
line models_copy "$(median copy)" ms "$(median curl)"
line models_pull "$(median pull)" ms "$(median curl)"
# shellcheck disable=SC2086
await 'the transfers to be logged' gave_at_least $((2 * rounds * count)) \
    n1 $receivers
line models_given "$(for node in n1 $receivers; do
	given "$node"
done | jq -s "max / (2 * $rounds) * 100 | round / 100")" times null
