#!/bin/bash
# Drop packets silently: isolate the leader, then cut one link between two
# nodes, then lose 10% of all packets.  Only the majority accepts commands, a
# node that another member can reach is not marked down, and all nodes end with
# the same state.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
time_scale 4

nodes='n1 n2 n3'
add_hosts $nodes

# A partition must cause an election, but a stall of a few seconds must not.
three_voters '  election_timeout: 5s'
# shellcheck disable=SC2034 # for act in cluster-library.sh
patience=2
start_client a
start_client b
acts_go_on

echo "the leader is cut off"
await_leader n2
former=$leading
others=$(tr ' ' '\n' <<<"$nodes" | grep -vx "$former" | xargs)
one=${others% *}
is_in() {
	has "$1" nodes ".nodes[] | select(.name == \"$2\") | .state == \"$3\""
}
another_leads() {
	local now
	now=$(leader "$one")
	[ -n "$now" ] && [ "$now" != "$former" ]
}
nobody_leads() {
	[ -z "$(leader "$former")" ]
}
# Unlike cut_link, this lets ARP through, so no sender ever gets an error.
drop_packets "ip saddr $(ip_of "$former")" "ip daddr $(ip_of "$former")"
await "another node is the leader" another_leads
acts_go_on
await "the other nodes mark $former down" is_in "$one" "$former" down
await "$former steps down" nobody_leads
status=0
ctl "$former" note n1 'from the smaller part' 2>"$work/refused" || status=$?
[ "$status" -eq 5 ] || fail "status $status: $(cat "$work/refused")"
drop_packets
await "$former is back" is_in "$one" "$former" up
for one in $nodes; do
	await "$one knows the leader" another_leads
done

echo "two do not hear each other, and the third hears both"
await "three voters" members n2 voter 3
await_leader n2
# shellcheck disable=SC2046
set -- $(tr ' ' '\n' <<<"$nodes" | grep -vx "$leading")
one=$(ip_of "$1")
other=$(ip_of "$2")
deaths() {
	ask "$leading" 'events?limit=1000' |
	    jq '[.events[] | select(.kind == "node.down")] | length'
}
# Their link went down earlier and may not be reconnected yet.
await "$1 reaches $2" has "$1" cluster/status \
    ".members[] | select(.name == \"$2\") | .role != \"stopped\""
ends() {
	grep -c "link to $2 closed" "$work/$1.log" || true
}
missed=$(ends "$1" "$2")
dead=$(deaths)
drop_packets "ip saddr $one ip daddr $other" "ip saddr $other ip daddr $one"
is_missed() {
	[ "$(ends "$1" "$2")" -gt "$missed" ]
}
await "$1 loses contact with $2" is_missed "$1" "$2"
acts_go_on
[ "$(leader "$leading")" = "$leading" ] || fail "$leading lost the leadership"
[ "$(deaths)" -eq "$dead" ] || fail "a reachable node was marked down"

echo "every tenth packet is lost"
drop_packets "numgen random mod 100 < 10"
acts_go_on 120
acts_go_on 120
drop_packets
stop_clients
[ "$(deaths)" -eq "$dead" ] || fail "a reachable node was marked down"
# ask_again uses n1, whose links may have been lost, so wait for it.
await "n1 reaches the leader" has n1 policies '.reply.number == 1000'
# shellcheck disable=SC2034
patience=30
ask_again "$work/acked"
check_members $nodes
