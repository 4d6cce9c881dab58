#!/bin/bash
# Small limits are exact across three routers, and a router that is cut off from
# the owner of a key keeps serving from its share.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
time_scale 4

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
declare -A secrets

# statuses NODE KEY COUNT: send requests in sequence and print their statuses.
statuses() {
	on_host "$1" curl -sS --max-time 60 -o /dev/null -w '%{http_code}\n' \
	    -H "X-Api-Key: ${secrets[$2]}" "127.0.0.1:11435/api/tags?[1-$3]"
}
gives() {
	[ "$(statuses "$2" "$3" 1)" = "$1" ]
}
admitted() {
	statuses "$@" | grep -c 200 || true
}
put_key() {
	secrets[$1]=$(ctl n1 key put "$@" 2>/dev/null)
}
# occupy NODE [CURL OPTION...]: use the only slot of the key "single" with a
# ten-minute stream.
occupy() {
	start_on "$1" stream curl -sSN "${@:2}" 127.0.0.1:11435/api/generate \
	    -H "X-Api-Key: ${secrets[single]}" \
	    -d '{"model": "mock", "prompt": "load 1 6000 100"}'
	await "the stream to start on $1" grep -q response "$work/stream.log"
}

add_hosts n1 n2 n3
for node in n1 n2 n3; do
	mock_on $node "b00${node#n}" 11434 -s 8
done
three_voters backends: '  - name: mock' '    url: http://127.0.0.1:11434'
put_key single --concurrency 1
put_key burst --requests 6
for name in a b c d; do
	put_key $name --requests 12
done
put_key free
for node in $nodes; do
	await "$node to see all nodes" has "$node" nodes \
	    '.nodes | all(.state == "up" and .role == "voter")'
	await "$node to have the keys" gives 200 "$node" free
done

echo "one router can use the whole allowance, which the others then lack"
[ "$(admitted n2 burst 6)" = 6 ] || fail "a request within the limit failed"
[ $(($(admitted n1 burst 3) + $(admitted n3 burst 3))) -le 1 ] ||
    fail "the other routers exceeded the limit"

echo "a limit of one request holds on all routers"
occupy n3
for node in $nodes; do
	await_within 30 "$node to refuse a second request" \
	    gives 429 "$node" single
done
no_match -q /leases "$work"/n?/state/access.log || fail "reports are logged"

echo "both sides of a partition keep serving"
cut_link n3
for name in a b c d; do
	gives 200 n1 $name || fail "n1 does not serve the key $name"
done
await "the slot of n3 to be reclaimed" gives 200 n1 single
await "n3 to notice the partition" has n3 nodes \
    '[.nodes[] | select(.state == "up")] | length <= 1'
await "n1 to notice the partition" has n1 nodes \
    '.nodes | any(.state == "down")'
for name in a b c d; do
	count=$(admitted n3 $name 12)
	((count >= 1 && count <= 5)) || fail "n3 admitted $count for $name"
	count=$(admitted n2 $name 10)
	((count == 10)) || fail "n2 admitted $count for $name"
done

echo "the limit is shared again after the partition"
restore_link n3
kill "$last" 2>/dev/null || true
await "n3 to free the slot" gives 200 n3 single
await "n3 to see n1" is_up n3 n1
# Until the routers agree on the owner again, n1 may refuse early.
occupy n1 --retry 30 --retry-delay 1
await "n3 to refuse a second request" gives 429 n3 single
