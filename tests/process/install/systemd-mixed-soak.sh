#!/bin/bash
# Unchanged clients of two models that do not fit together are served and
# counted for twenty minutes, without a stall.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/intercept-library.sh"
. "$tests/lib/mixed-library.sh"

total() {
	jq -s "map($1) | add" "$work/results.json"
}

is_counted() {
	on n1 droverctl -j usage >"$work/usage.log"
	counted=$(jq '[.usage[].requests] | add' "$work/usage.log")
	[ "$counted" -eq "$(total '.served + .cancelled')" ]
}

add_mixed_machine
set_ollama Environment=OLLAMA_MAX_LOADED_MODELS=1
install_drover n1
await 'the models' has n1 models '.models | length == 4'
intercept
await 'interception' is_routed
end=$((SECONDS + ${DROVER_SOAK_S:-1200}))
for ((seed = 100; SECONDS < end; seed++)); do
	on n1 env MIXED_MODELS=2 MIXED_CONTINUES=yes python3 -B \
	    /srv/share/mixed.py run $seed 11434 45 >>"$work/results.json"
done
echo "$(total .served) requests were served and $(total .cancelled) cancelled"
failed=$(jq -c 'select(.stalls > 0 or any(.outcomes[]; . != "answered 200"))' \
    "$work/results.json")
[ -z "$failed" ] || fail "these workloads stalled or lost requests: $failed"
await_within 120 'every request to be counted' is_counted
is_calm n1 || fail 'the working backend has a fault or a plan'
