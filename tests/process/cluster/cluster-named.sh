#!/bin/bash
# Once members are designated, no other node gets a Raft role or admin rights,
# whether it reports a new zone or a role is vacant.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# kind_of NODE: print the node's Raft role according to n1.
kind_of() {
	ask n1 cluster/status | jq -r --arg node "$1" \
	    '[.members[] | select(.name == $node) | .kind][0] // "plain"'
}
# is_refused NODE: succeed if an admin command is refused on NODE.
is_refused() {
	! ctl "$1" account put eve admin >"$work/out" 2>&1 &&
	    grep -q '4043' "$work/out"
}

# shellcheck disable=SC2034 # for cluster-library.sh
node_lines='  zone: a'
few=('  voters: 1' '  standbys: 1')
found_cluster "${few[@]}"
join_node n2 "${few[@]}"
await "n2 is a standby" members n1 standby 1

# Designating the first member also designates all current members.
ctl n1 cluster role n1 member >"$work/out" ||
    fail "cannot make n1 eligible: $(cat "$work/out")"
has n1 cluster/status '.state.named == "n1 n2"' ||
    fail "the status does not list the eligible nodes: $(ctl n1 cluster)"

# shellcheck disable=SC2034
node_lines='  zone: b'
join_node n3 "${few[@]}"
await "the zone of n3 is reported" has n1 events 'any(.events[];
    .kind == "seat.zone" and .object == "node/n3" and
    (.text | startswith("droverctl cluster role n3 member # ")))'
[ "$(kind_of n3)" = plain ] || fail "n3 became a Raft member"
is_refused n3 || fail "root on n3 has the admin role: $(cat "$work/out")"
ctl n3 cluster role n3 member >"$work/out" 2>&1 && fail "n3 designated itself"

stop_node n2
ctl n1 cluster remove n2 --force n2 >"$work/out" || fail "cannot remove n2"
free='droverctl cluster role n3 member # 1 of 2 seats can be filled'
await "the vacant role is reported" has n1 events \
    "any(.events[]; .kind == \"seat.free\" and .text == \"$free\")"
ctl n1 cluster | grep -qF "$free" ||
    fail "droverctl cluster omits the vacant role: $(ctl n1 cluster)"
join_node n4 "${few[@]}"
is_refused n4 || fail "root on n4 has the admin role: $(cat "$work/out")"
ctl n1 cluster role n4 member >"$work/out" || fail "cannot make n4 eligible"
# n3 has been up longer, but was not designated.
await "n4 is a standby" members n1 standby 1
[ "$(kind_of n4) $(kind_of n3)" = 'standby plain' ] ||
    fail "the wrong node became a standby: $(ctl n1 cluster)"
is_refused n3 || fail "root on n3 has the admin role: $(cat "$work/out")"
has n1 cluster/status '.state | has("seats") | not' ||
    fail "a role is still vacant: $(ctl n1 cluster)"
has n1 events '[.events[] | select(.kind == "seat.zone")] | length == 1' ||
    fail "the zone was reported again: $(ask n1 events)"
await "n4 has the log" members n4 standby 1
ctl n4 account put ann viewer >"$work/out" 2>&1 ||
    fail "root on n4 lacks the admin role: $(cat "$work/out")"
