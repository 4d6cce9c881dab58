#!/bin/bash
# Every node gives the same history of the cluster, including a member that was
# off and a non-member that joined late.  A node without peers says that its
# history is incomplete.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
time_scale 4

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
three_routers
await "three voters" members n1 voter 3

# has_passed TIME SECONDS
has_passed() {
	[ "$(date +%s)" -ge $(($1 + $2)) ]
}

# The oldest member, which is asked first, misses the requests.
stop_node n1
await "n2 misses n1" has n2 nodes \
    '.nodes[] | select(.name == "n1") | .state != "up"'
from=$(date +%s)
await "n1 has been off for longer than a replay gap" has_passed "$from" 11
off=$(date +%s)
load first -c 8 -n 48 "$((port_base + 6))"
requests() {
	echo "history?object=model/mock&metric=requests&start=$from&step=1$1"
}
await "n2 has the requests" has n2 \
    "$(requests '&columns=60&local=yes')" '.whole | round == 48'
to=$(($(date +%s) + 1))
query=$(requests "&columns=$((to - from + 1))")
await "the period is over" has_passed "$to" 2
run_node n1
await "n1 is back" is_up n2 n1
configure n4
join_n4() {
	join n4 "$(invite n1 --plain)"
}
await "n4 joins" join_n4
run_node n4
await "n4 has the view" is_up n4 n1

# same_as_n2 NODE
same_as_n2() {
	local wanted
	wanted=$(ask n2 "$query" | jq -ec 'select(.incomplete == false) |
	    .values | select([.[][0] | values] | max > 0)') &&
	    has "$1" "$query" ".values == $wanted"
}
for node in n1 n3 n4; do
	await "$node agrees with n2" same_as_n2 $node
done

has n4 "$query" '.whole | round == 48' ||
    fail "wrong count: $(ask n4 "$query")"
has n4 "${query/=requests/=duration}" '[.counts[][]?] | add | round == 48' ||
    fail "wrong histogram"

# A non-member gets the history of other nodes through a member.
await "n4 has the history of n3" has n4 \
    "history?node=n3&metric=load1&start=$off&step=1&columns=2" \
    '.values[0][0] != null and .unreachable == []'

# Members supply the moments that a node's own flight log lacks.
shows_n1_off() {
	"$bin/droverstat" "$@" -j -t node |
	    jq -e '.. | objects | select(.name? == "n1") | .state != "up"'
}
ctl n1 image --at "@$off" "$work/off.image"
shows_n1_off -i "$work/off.image" >/dev/null || fail "n1 replays a stale image"
shows_n1_off -d "$work/n4/run" --at "@$off" >/dev/null ||
    fail "n4 cannot replay the time before it joined"
has n4 store ".replay_start_ns < $from * 1e9 and (.logs | length == 4)" ||
    fail "wrong period: $(ask n4 store)"
output_has '^replay covers the last [0-9]* min' ctl n4 store status ||
    fail "no period: $(ctl n4 store status)"
! ctl n4 incident export "@$from" "@$off" --file "$work/off.incident" \
    2>"$work/out" || fail "n4 exports a period that it lacks"
grep -q 'run the command on n[123]$' "$work/out" ||
    fail "no member is named: $(cat "$work/out")"

kill_node n2
kill_node n3
await "n1 reports incomplete history" has n1 "$query" \
    '.incomplete and .unreachable == ["n2", "n3"] and
    all(.values[]?; .[0] != 0)'
