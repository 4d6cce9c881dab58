#!/bin/bash
# A request that starts and ends between two probes still counts as activity, so
# the server's token counters are read.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
real_install
router_start llama-server

has_counted() {
	"$bin/droverstat" -d "$work/run" -j -t backend |
	    jq -e ".tables.backend[0].tokens_total >= $1"
}
for round in 1 2 3; do
	generate 4 | finds '"done":true' || fail "no response"
	made=$(curl -fsS --noproxy '*' "$real_url/metrics" |
	    awk '$1 ~ /:tokens_predicted_total$/ { print $2 }')
	await "the $made tokens of round $round" has_counted "$made"
done
