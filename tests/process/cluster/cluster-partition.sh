#!/bin/bash
# A network in which packets are lost without a word: the leader is cut off,
# then one link between two nodes, then every tenth packet is lost.  Acts go on
# where there is a majority, and there alone; nobody is taken for dead who is
# heard by another; and in the end all have the same.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
. "$tests/lib/cluster-library.sh"
address_of() {
	echo "10.77.0.${1#n}:7433"
}

nodes='n1 n2 n3'
lay_switch
for node in $nodes; do
	lay "$node" "10.77.0.${node#n}/24"
done

# A cut brings another leader, and no stall of some seconds.
three_voters '  election_timeout: 5s'
# shellcheck disable=SC2034 # of act, in the library
patience=2
start_client a
start_client b
acts_go_on 60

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
cut_off "ip saddr $(address_of "$former" | cut -d: -f1)" \
    "ip daddr $(address_of "$former" | cut -d: -f1)"
await 40 "another leads" another_leads
acts_go_on 60
await 30 "$former is down for the others" is_in "$one" "$former" down
await 30 "$former knows that it does not lead" nobody_leads
status=0
ctl "$former" note n1 'from the smaller part' 2>"$work/refused" || status=$?
[ "$status" -eq 5 ] || fail "status $status: $(cat "$work/refused")"
cut_off
await 40 "$former is back" is_in "$one" "$former" up
for node in $nodes; do
	await 20 "$node knows who leads" another_leads
done

echo "two do not hear each other, and the third hears both"
await 20 "three voters" members n2 voter 3
await_leader n2
# shellcheck disable=SC2046
set -- $(tr ' ' '\n' <<<"$nodes" | grep -vx "$leading")
one=$(address_of "$1" | cut -d: -f1)
other=$(address_of "$2" | cut -d: -f1)
deaths() {
	ask "$leading" 'events?limit=1000' |
	    jq '[.events[] | select(.kind == "node.down")] | length'
}
# Their link has ended before, and may not be dialed again yet.
await 40 "$1 hears $2" has "$1" cluster/status \
    ".members[] | select(.name == \"$2\") | .role != \"stopped\""
ends() {
	grep -c "the link with $2 ended" "$work/$1.log" || true
}
missed=$(ends "$1" "$2")
dead=$(deaths)
cut_off "ip saddr $one ip daddr $other" "ip saddr $other ip daddr $one"
is_missed() {
	[ "$(ends "$1" "$2")" -gt "$missed" ]
}
await 60 "$1 misses $2" is_missed "$1" "$2"
acts_go_on 60
[ "$(leader "$leading")" = "$leading" ] || fail "$leading leads no more"
[ "$(deaths)" -eq "$dead" ] || fail "one is taken for dead that is heard"

echo "every tenth packet is lost"
cut_off "numgen random mod 100 < 10"
acts_go_on 120
acts_go_on 120
cut_off
stop_clients
[ "$(deaths)" -eq "$dead" ] || fail "one is taken for dead that is heard"
# Each is asked for once, and of n1, whose links may have been lost.
await 60 "n1 reaches who leads" has n1 policies '.reply.number == 1000'
# shellcheck disable=SC2034
patience=30
ask_again "$work/acked"
check_members $nodes
