#!/bin/bash
# With default settings, the router serves every request that the server would
# have served directly, and its usage report agrees with the clients' ledgers.
# The clients wait for each response, so the queue cannot grow without limit.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/ledger-library.sh"

# One server runs a single request at a time.  The other batches, and does not
# report its slots.  Each has a twin for the direct connection.
mock slow $((port_base + 1)) -m slow:latest -s 1
mock wide $((port_base + 2)) -m wide:latest -s 256
mock slo2 $((port_base + 3)) -m slow:latest -s 1
mock wid2 $((port_base + 4)) -m wide:latest -s 256
cat >"$work/drover.conf" <<END
cluster: {listen: ""}
router: {listen: "127.0.0.1:$router_port", peers: ""}
backend: {discover: false, probe_timeout: 10s}
backends:
  - {name: slow, kind: ollama, url: "http://127.0.0.1:$((port_base + 1))"}
  - {name: wide, kind: openai, url: "http://127.0.0.1:$((port_base + 2))"}
END
start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
for model in slow wide; do
	await "the model $model" output_has "\"$model:latest\"" \
	    curl -s "127.0.0.1:$router_port/v1/models"
done

usage_matches() {
	api_request "$work/run/core.sock" 30 GET 'usage?by=model' |
	    jq -r --arg model "$1" '.usage[] | select(.model |
	    startswith($model))' |
	    ledger usage "$work/drover-$1" >"$work/usage-$1.log" 2>&1
}

# The clients of the slow server join in groups, so that its queue keeps growing
# for a while, as it would in a real overload.
groups=$(seq 8)
wide="-m wide:latest -T 300 -c 200 -n 400 -k 4 -g 500 -p /v1/chat/completions"
slow="-m slow:latest -T 300 -c 3 -k 4 -g 30"
start_load direct-wide $wide $((port_base + 4))
start_load drover-wide $wide "$router_port"
for group in $groups; do
	start_load direct-slow-$group $slow $((port_base + 3))
	start_load drover-slow-$group $slow "$router_port"
	await_within 120 "requests at the slow server" has_seen slow \
	    $(($(seen slow) + 4))
done
for path in direct drover; do
	for group in $groups; do
		: >"$work/$path-slow-$group.stop"
	done
done
wait "${load_pids[@]}"

worse=
for model in slow wide; do
	for path in direct drover; do
		cat "$work/$path-$model"*.asked >"$work/$path-$model"
	done
	ledger summary "$work/direct-$model" >"$work/direct.json"
	expect direct '.failed == 0'
	ledger served "$work"/{drover,direct}-$model || worse+=" $model"
	await "the usage of $model to match the ledger" usage_matches $model
done
[ -z "$worse" ] || fail "requests failed only through drover, for:$worse"
