#!/bin/bash
# A node that has just joined rejects the other routers until it has the list
# of nodes.  No request may be lost, even with retries disabled.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/tuning-library.sh"
time_scale 10

tuning=('fault_tolerance:' '  retry_attempts: 1')
backends=()
for name in one two; do
	port=$(free_port)
	start "$name" "$DROVER_BUILD/tests/mock-backend" -k llama-server -s 2 \
	    "$port"
	backends+=("$(entry "$name" "$port" '')")
done
found_cluster "${tuning[@]}" 'backends:' "${backends[0]}"
await "n1 to serve" output_has '^200' curl -sS --noproxy '*' -o /dev/null \
    -w '%{http_code}' "http://$(router_of n1)/v1/completions" \
    -d '{"model": "mock", "prompt": "a", "max_tokens": 1}'

router=$(router_of n1)
start load "$DROVER_BUILD/tests/open-load" -c 4 -t 600 -T 60 -k 2 -g 10 \
    -p /v1/completions -o "$work/answers" "${router#*:}"
load=$last
seat=--plain join_node n2 "${tuning[@]}" 'backends:' "${backends[1]}"
await "n2 to serve requests" output_has '^200 n2/two' curl -sS \
    --noproxy '*' -o /dev/null -w '%{http_code} %header{drover-backend}' \
    "http://$router/v1/completions" \
    -d '{"model": "mock", "prompt": "b", "max_tokens": 1}'
# The results are buffered, so wait until those of the join have been written.
has_grown() {
	[ "$(stat -c %s "$work/answers")" -gt "$1" ]
}
await "more results" has_grown "$(stat -c %s "$work/answers")"
kill "$load"

# The last line may be incomplete.
head -n -1 "$work/answers" >"$work/complete"
no_match -v ' answered ' "$work/complete" || fail "requests were lost"
