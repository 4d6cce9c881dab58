#!/bin/bash
# A stream from another host ends or moves when that host is lost, although no
# reset arrives.  Otherwise it would stall for the hour of silence_time.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
time_scale 4

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes router_lines='  silence_time: 1h'
backend=(backends: '  - name: mock' '    url: http://127.0.0.1:11434')
declare -A mock_pid

add_hosts n1 n2 n3
for node in n2 n3; do
	mock_on $node "b00${node#n}" 11434 -s 8
	mock_pid[$node]=$last
done
found_cluster
join_node n2 "${backend[@]}"
join_node n3 "${backend[@]}"
await "three voters" members n1 voter 3

served_by() {
	on_host n1 curl -sSf --max-time 30 127.0.0.1:11435/api/generate \
	    -d "{\"model\": \"mock\", \"prompt\": \"$SRANDOM load 1 1 0\"}" |
	    finds "\"$1-"
}
await_within 120 "a response from n2" served_by b002
await_within 120 "a response from n3" served_by b003

# start_stream ID RAW: start a ten-minute stream through n1, which can be
# resumed only if RAW is true.  Sets $client, and $node to the node serving it.
start_stream() {
	start_on n1 "stream$1" curl -sSN 127.0.0.1:11435/api/generate -d "{
	    \"model\": \"mock\", \"raw\": $2, \"prompt\": \"load $1 6000 100\"}"
	client=$last
	await "stream $1 to begin" grep -q '"b00.-' "$work/stream$1.log"
	node=n$(sed -n '1s/.*"b00\(.\)-.*/\1/p' "$work/stream$1.log")
}

# await_error ID: the stream must end with an error line or a broken connection.
await_error() {
	await_within 120 "the client to get an error" gone "$client"
	! wait "$client" || grep -q '^{"error":' "$work/stream$1.log" ||
	    fail "the broken stream ended without an error"
}

echo "both routers detect a dead connection while the nodes stay up"
start_stream 100 false
drop_packets "tcp dport 7434" "tcp sport 7434"
await_error 100
await_within 120 "the backend to be released" \
    grep -q ' left 100 ' "$work/b00${node#n}.seen"
drop_packets

echo "a silent stream ends when its node is down, even if TCP still works"
start_stream 200 false
kill -STOP "${mock_pid[$node]}"
drop_packets "ip saddr $(ip_of "$node") th sport != 7434" \
    "ip daddr $(ip_of "$node") th dport != 7434"
await_error 200
kill -CONT "${mock_pid[$node]}"
drop_packets
await_within 120 "$node to be up again" is_up n1 "$node"
await_within 200 "$node to serve again" served_by "b00${node#n}"

echo "a stream moves to the other backend when its host loses power"
start_stream 300 true
power_off "$node"
await_within 120 "tokens from the other backend" \
    grep -q "\"b00$((5 - ${node#n}))-" "$work/stream300.log"
! gone "$client" || fail "the resumed stream has ended"
