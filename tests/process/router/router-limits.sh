#!/bin/bash
# A key's rate limit applies to the whole cluster.  Together the routers admit
# the allowed rate, whether one or all of them get the requests, until the key
# is revoked.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
nodes='n1 n2 n3'

# request NODE COUNT [CURL OPTION...]: send COUNT requests in sequence and print
# their statuses: 200 if admitted, 429 if over the limit.
request() {
	local node=$1 count=$2
	shift 2
	curl -sS --max-time 10 -o /dev/null -w '%{stderr}%{http_code}\n' "$@" \
	    -H "X-Api-Key: $secret" \
	    "http://$(router_of "$node")/api/tags?[1-$count]" 2>&1
}
gives() {
	[ "$(request "$2" 1)" = "$1" ]
}
put_key() {
	secret=$(ctl n1 key put shop --requests 600 2>"$work/advice") &&
	    [ -n "$secret" ]
}

# Send requests above the limit from now on.
keep_asking() {
	request "$1" 100000 --rate 25/s >"$work/$1.asked" &
	started="$started $!"
}
# parts FILTER: apply the filter to the routers' shares of the key's limit.
parts() {
	has n3 keys "[.usage[] | select(.key == \"shop\")] | $1"
}
# until_refused NODE LINE: print how many requests NODE admitted before its
# first refusal after that line of its results.
until_refused() {
	awk -v line="$2" '$0 == 200 { count++ }
	    $0 == 429 && NR > line { found = 1; exit }
	    END { print count + 0; exit !found }' "$work/$1.asked"
}
# run_dry NODE...: wait until each node refuses a new request, which shows that
# its burst allowance is used up.  Sets $let_in to the total admitted before
# that.
run_dry() {
	local node
	local -A sent
	for node; do
		sent[$node]=$(($(wc -l <"$work/$node.asked") + 1))
	done
	let_in=0
	for node; do
		await "$node to refuse requests" \
		    until_refused "$node" "${sent[$node]}"
		let_in=$((let_in + $(until_refused "$node" "${sent[$node]}")))
	done
}
now_ms() {
	echo $((${EPOCHREALTIME/[.,]/} / 1000))
}
# within WHAT NODE...: check for a few seconds that the nodes admit about 10
# requests per second.  Measure from refusal to refusal, because a stalled
# client catches up.
within() {
	local what=$1 before began least=3000 most more
	shift
	run_dry "$@"
	began=$(now_ms)
	run_dry "$@"
	before=$let_in
	sleep $((least / 1000))
	run_dry "$@"
	most=$(($(now_ms) - began))
	more=$((let_in - before))
	echo "$what: $more in $least to $most ms"
	[ $((more * 100)) -le $((most * 115 / 100 + 300)) ] ||
	    fail "$what: too many: $more in $most ms"
	[ $((more * 100)) -ge $((least * 60 / 100)) ] ||
	    fail "$what: too few: $more in $least ms"
}

found_cluster
join_node n2
join_node n3
await 'a key' put_key
for node in $nodes; do
	await "$node to accept the key" gives 200 "$node"
done

# If only one router gets requests, it gets the whole limit.
request n1 600 --parallel --no-progress-meter >"$work/burst"
[ "$(grep -c 200 "$work/burst")" -ge 597 ] || fail "the burst was refused"
keep_asking n1
await_within 20 'n1 to have most of the limit' \
    parts 'any(.node == "n1" and .share > 80)'
within 'one of three' n1

# If all do, each gets a share and the total stays within the limit.
keep_asking n2
keep_asking n3
await_within 20 'all to have their part' \
    parts 'length == 3 and all(.share > 20)'
within 'three of three' n1 n2 n3

ctl n2 key revoke shop >"$work/revoked" || fail "$(cat "$work/revoked")"
for node in $nodes; do
	await_within 20 "$node to reject the revoked key" gives 401 "$node"
done
