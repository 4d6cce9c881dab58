#!/bin/bash
# Client programs pass the backlog of another, on every API and from every node,
# and the trace says so.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/mock-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
mock_server gpu ollama 0 tiny loaded=1
found_cluster
seat=--plain join_node n2 'backends:' '  - name: gpu' "    url: $mock_url" \
    '    slots: 1'

# send NODE PATH USER_AGENT ID
send() {
	curl -fsS --max-time 120 -A "$3" -H "X-Request-Id: $4" \
	    -o "$work/$4.response" "http://$(router_of "$1")$2" -d "{
	    \"model\": \"tiny\", \"max_tokens\": 2, \"stream\": false,
	    \"messages\": [{\"role\": \"user\", \"content\": \"$4\"}]}"
}

# n2_has COLUMN COUNT: check the queue of the backend's own router.
n2_has() {
	"$bin/droverstat" -d "$work/n2/run" -j -t queue |
	    jq -e ".tables.queue | any(.node == \"n2\" and .$1 == $2)"
}

# enqueue NODE PATH USER_AGENT ID
enqueue() {
	send "$@" &
	clients+=($!)
	await "$4 to wait" n2_has waiting $((${#clients[@]} - 1))
}

await "n1 to route requests to n2" send n1 /api/chat script ready
mock_control gpu -X DELETE >"$work/cleared.log"
mock_set gpu '{"faults": {"tiny:latest": "hold"}}'
send n2 /api/chat script job0 &
clients=($!)
await "job0 to run" n2_has in_flight 1
for number in 1 2 3; do
	enqueue n2 /api/chat script "job$number"
done
enqueue n2 /v1/chat/completions page openai
enqueue n2 /v1/messages agent anthropic
enqueue n1 /api/chat laptop remote
mock_set gpu '{"faults": {}}'
for client in "${clients[@]}"; do
	wait "$client" || fail "a request failed"
done

order=$(mock_control gpu | jq -r '.[].body | tostring' |
    grep -oE 'job[0-9]|openai|anthropic|remote' | uniq | xargs)
[ "$order" = 'job0 openai anthropic remote job1 job2 job3' ] ||
    fail "the requests ran in the order $order"
await "the trace of the chat" output_has 'ahead of another program' \
    ctl n2 trace openai
await "the trace of the job" output_has 'taking turns with another' \
    ctl n2 trace job1
