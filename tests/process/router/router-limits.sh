#!/bin/bash
# A key that one node is given counts on all: together their routers let in
# what it may send, whether one of them is asked or all, until it is revoked.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
nodes='n1 n2 n3'

# request NODE COUNT [CURL OPTION...]: so many, one after the other: 200 says
# that one was let in, 429 that it was too many.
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

# More than it may, from now on.
keep_asking() {
	request "$1" 100000 --rate 25/s >"$work/$1.asked" &
	started="$started $!"
}
# parts FILTER: those of its limits that routers may give away, as a list.
parts() {
	has n3 keys "[.usage[] | select(.key == \"shop\")] | $1"
}
# until_refused NODE LINE: how many it let in before its first refusal behind
# that line.
until_refused() {
	awk -v line="$2" '$0 == 200 { count++ }
	    $0 == 429 && NR > line { found = 1; exit }
	    END { print count + 0; exit !found }' "$work/$1.asked"
}
# run_dry NODE...: until each refuses a request that is sent from now on, and
# so has nothing saved up; how many they let in before is in $let_in.
run_dry() {
	local node
	local -A sent
	for node; do
		sent[$node]=$(($(wc -l <"$work/$node.asked") + 1))
	done
	let_in=0
	for node; do
		await 60 "$node to refuse some" \
		    until_refused "$node" "${sent[$node]}"
		let_in=$((let_in + $(until_refused "$node" "${sent[$node]}")))
	done
}
now_ms() {
	echo $((${EPOCHREALTIME/[.,]/} / 1000))
}
# within WHAT NODE...: for some seconds it has what it may, 10 a second, and no
# more.  From refusal to refusal, for a client that was slow catches up.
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
await 20 'a key' put_key
for node in $nodes; do
	await 20 "$node to know it" gives 200 "$node"
done

# One is asked: it is given nearly all of it.
keep_asking n1
await 20 'n1 to have most of it' parts 'any(.node == "n1" and .share > 80)'
within 'one of three' n1

# All are: each has its part, and none too many.
keep_asking n2
keep_asking n3
await 20 'all to have their part' parts 'length == 3 and all(.share > 20)'
within 'three of three' n1 n2 n3

ctl n2 key revoke shop >"$work/revoked" || fail "$(cat "$work/revoked")"
for node in $nodes; do
	await 20 "$node to know that it is revoked" gives 401 "$node"
done
