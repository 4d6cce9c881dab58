#!/bin/bash
# An operator cancels requests on either node, wherever they wait or run.  The
# cluster's report and the audit log then agree with what the clients received.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
allow_crash KILL router

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes seat=--plain
mock_server ollama ollama 0 m loaded=1 slots=1 token_time=0.05
found_cluster
join_node n2 "backends: [{name: o, url: \"$mock_url\", slots: 1}]"
# A new cluster replaces the router, whose requests would then be unlisted.
barrier n1
for node in n1 n2; do
	await "the model at $node" output_has '"m:latest' \
	    curl -sSf "$(router_of $node)/api/tags"
done

# send NAME NODE ID [TOKENS]: write the response and its status to NAME.log.
send() {
	start "$1" curl -sSN -w '\nstatus %{http_code}\n' -H "X-Request-Id: $3" \
	    "$(router_of "$2")/api/generate" -d '{"model": "m", "prompt": "hi",
	    "options": {"num_predict": '"${4:-9000}"'}}'
}
# await_state ID STATE
await_state() {
	await "$1 to be $2" has n1 requests \
	    "any(.requests[]; .id == \"$1\" and .state == \"$2\")"
}
# await_cancellation NAME STATUS
await_cancellation() {
	await "status $2 for $1" grep -q "^status $2" "$work/$1.log"
	grep -q '"error".*an operator cancelled the request' "$work/$1.log" ||
	    fail "the client $1 was not told why"
}

send stream n1 stream
await "the stream to start" grep -q response "$work/stream.log"
send local n2 'a/b+c='
send remote n1 remote
await_state stream running
await_state 'a/b+c=' waiting
await_state remote waiting

output_has 'would succeed' ctl n1 cancel stream --preview ||
    fail "the preview fails"
ctl n1 -j unload n2/o m --preview | jq -e .plan.slots_known >/dev/null ||
    fail "the configured slots are called a guess"
# The users of a node that is not a Raft member can act only there.
{ ctl n2 cancel stream 2>&1 || true; } | finds 'n2 can act only there' ||
    fail "n2 may cancel a request of n1"
ctl n2 cancel 'a/b+c=' -r 'sent by mistake' >/dev/null
ctl n1 cancel remote --request once >/dev/null
await_cancellation local 499
await_cancellation remote 499
no_match -q ^status "$work/stream.log" || fail "the wrong request has ended"

# The slot becomes free, and a later request with a cancelled ID is served.
send again n1 remote 3
ctl n1 cancel stream >/dev/null
await_cancellation stream 200
await "the next request" grep -q '"done":true' "$work/again.log"
await_state stream cancelled
await_state remote 'done'
output_has 'already applied' ctl n1 cancel remote --request once ||
    fail "a retry is not recognized"

await_within 30 "the backend to be idle" has n1 status \
    '[.tables.route[].in_flight, .tables.queue[].waiting] | add == 0'
for id in stream unknown 'a b'; do
	{ ctl n1 cancel "$id" 2>&1 || true; } | finds '4034 NO_REQUEST' ||
	    fail "the cancellation of $id is not refused"
done
has n1 audit '[.audit[] | select(.new == "cancelled") |
    [.object, .old, .note]] | sort == [
    ["request/a/b+c=", "n2", "sent by mistake"],
    ["request/remote", "n1", ""], ["request/stream", "n1", ""]]' ||
    fail "the audit log is wrong: $(ctl n1 audit)"
has n1 routes 'all(.routes[]; .failures == 0)' || fail "the backend was blamed"
await "the report" output_has '^m  *4  *100%  *25%  *0  *3' ctl n2 report

# A new router reads the old cancellations, which must spare a reused ID.
long=$(printf %063d 1)
old=$(pgrep -P "$(pid_of_node n2)" -x drover-router)
send long n2 "$long"
await_state "$long" running
ctl n1 cancel "$long" >/dev/null
await_cancellation long 200
kill -KILL "$old"
await "the router to exit" gone "$old"
send reused n2 "$long" 30
await "the reused ID to be served" grep -q '"done":true' "$work/reused.log"
await_state "$long" 'done'

# A request can be cancelled even if its node has too many to list them all.
for i in $(seq 16); do
	send "crowd$i" n2 "crowd$i"
done
await "the crowd" has n1 queues '[.queues[].waiting] | add == 15'
send hidden n2 "$long"
await "the last request" has n1 queues '[.queues[].waiting] | add == 16'
output_has 'not listed' ctl n1 cancel "$long" || fail "there is no warning"
await_cancellation hidden 499
has n1 audit '[.audit[] | select(.new == "cancellation requested")] |
    length == 1' || fail "the audit log is wrong: $(ctl n1 audit)"
