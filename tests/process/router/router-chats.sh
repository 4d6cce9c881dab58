#!/bin/bash
# The turns of a chat stay on one backend, whichever node they enter through.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
for n in 2 3; do
	mock "b00$n" "$(backend_port "$n")" -s 8
done
found_cluster
for n in 2 3; do
	seat=--plain join_node "n$n" 'backends:' '  - name: mock' \
	    "    url: http://127.0.0.1:$(backend_port "$n")"
done

# turn NODE CHAT REPLIES: send a turn, and print the backend that served it.
turn() {
	jq -n --arg chat "$2" --argjson replies "$3" '{model: "mock", messages: (
	    [{role: "system", content: ("text " * 1000)},
	        {role: "user", content: "#1 chat \($chat)"}] +
	    [range($replies) | {role: "assistant", content: "yes"},
	        {role: "user", content: "#1 more"}])}' |
	    curl -sSi --max-time 20 "http://$(router_of "$1")/api/chat" \
	    --data-binary @- | sed -n 's/^Drover-Backend: \(.*\)\r$/\1/p'
}

# n1 starts the chats where their system prompt is cached, so a hash of the chat
# would find only half of them.  A round is repeated because a busy machine can
# exceed the timeout of a lookup.
round=0
chats_stay() {
	local chat first
	round=$((round + 1))
	for chat in $round.{1..16}; do
		first=$(turn n1 "$chat" 0)
		[ -n "$first" ] && [ "$(turn n2 "$chat" 1)" = "$first" ] &&
		    [ "$(turn n3 "$chat" 2)" = "$first" ] || return 1
	done
}
knows_both() {
	[ "$("$bin/droverstat" -d "$work/$1/run" -t route |
	    grep -c mock)" = 2 ]
}
for node in n1 n2 n3; do
	await "$node to know both backends" knows_both $node
done
await_within 90 'a round in which every chat stays on its backend' chats_stay

# The records are for the cluster's routers only.
status=$(curl -sS --max-time 20 -o /dev/null -w '%{http_code}' \
    "http://$(router_of n2)/api/v1/chats/1")
[ "$status" = 404 ] || fail "a client's query for a chat got status $status"
