#!/bin/bash
# Every model is routable, however many there are: more than fit in one table of
# core.seg or in one link message, and more than a thousand per server.  This
# also holds through a non-member node.  A server with too many models is
# reported.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

counts=(8000 8000 8000 9000)
backends=('backends:')
for i in 1 2 3 4; do
	mock_server "b$i" ollama 0 "m$i-{1..${counts[i - 1]}}" tokens=1 \
	    "text=from b$i"
	backends+=("  - name: b$i" "    url: $mock_url")
done
# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
# Five samples a second of this many models would leave the core no time to
# respond on a busy machine, so use the default interval.
# shellcheck disable=SC2034 # for cluster-library.sh
collect_interval=1s
found_cluster "${backends[@]}"
# shellcheck disable=SC2034 # for cluster-library.sh
seat=--plain
join_node n2

# answers NODE MODEL SERVER: succeed if the expected server responds.
answers() {
	curl -sS --max-time 30 "http://$(router_of "$1")/api/generate" \
	    -d "{\"model\": \"$2\", \"prompt\": \"x\"}" |
	    grep -qF "from b$3"
}

for node in n1 n2; do
	for server in 1 2 3 4; do
		for model in 1 1025 8000; do
			await "$node to have m$server-$model answered" \
			    answers $node "m$server-$model" "$server"
		done
	done
done

# The core must still publish new versions of the segment.
export DROVER_RUNTIME_DIRECTORY=$work/n1/run
version() {
	"$bin/droverstat" -j | jq .segment.version
}
former=$(version)
is_newer() {
	[ "$(version)" -gt "$former" ]
}
await "another version" is_newer

told=$(grep -c 'table.full backend/b4: backend has 9000 models; only 8192' \
    "$work/n1.log") || fail "the omitted models are not reported"
cores=$(grep -c 'core.start' "$work/n1.log")
[ "$told" -le "$cores" ] || fail "reported $told times by $cores cores"
output_has table.full "$bin/droverstat" -e || fail "no table.full event"
rows=$("$bin/droverstat" -t model -j | jq '.tables.model | length')
[ "$rows" -eq 32192 ] || fail "droverstat shows $rows models"
listed=$(ask n2 models | jq '.models | length')
[ "$listed" -eq 32192 ] || fail "n2 lists $listed models"
tags() {
	[ "$(curl -sS --max-time 30 "http://$(router_of n2)/api/tags" |
	    jq '.models | length')" -eq 33000 ]
}
await "all models in the list" tags

# Not all routes fit in the table, but those with problems are shown.
is_open() {
	curl -sS --max-time 30 "http://$(router_of n1)/api/generate" \
	    -d '{"model": "m3-7999", "prompt": "drop:m3-7999"}'
	"$bin/droverstat" -t route -j | jq -e '.tables.route[] |
	    select(.model == "m3-7999:latest" and .breaker == "open")'
}
await "the open breaker to be shown" is_open
echo "$rows models, each of them asked for where it is"
