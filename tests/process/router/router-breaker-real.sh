#!/bin/bash
# The file of a model is damaged, and then gone, on one of two real Ollamas,
# whose probes are as good as ever: soon all requests go to the other, until the
# file is whole again, and a request that is sent as a trial shows it.  No
# client gets an error of it.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

command -v jq >/dev/null || skip "jq is not here"
real_install
real_start ollama 0
good=$real_url
real_start ollama 0 "OLLAMA_MODELS=$work/other-models"
blob=$(find "$work/other-models/blobs" -size +100k)
cp "$blob" "$work/whole"
# In turns until a breaker is open: else the one that has loaded the model gets
# all requests, before the other has failed often enough.
router_run 'backends:' '  - name: good' "    url: $good" \
    '  - name: bad' "    url: $real_url" \
    'routes:' '  - model: tiny' '    policy: round-robin'

# asked FIRST LAST: so many requests, each like no other, and their statuses.
asked() {
	local i
	for i in $(seq "$1" "$2"); do
		curl -sS --max-time 30 -o "$work/answer" -w '%{http_code}\n' \
		    "$router/api/generate" -d "{\"model\": \"tiny\",
		    \"prompt\": \"$i times\", \"options\": {\"num_predict\": 2}}"
	done
}
# shown TABLE FILTER: of the rows of that table.
shown() {
	"$bin/droverstat" -d "$work/run" -j -t "$1" |
	    jq -e "[.tables.$1[] | select($2)] | length > 0" >/dev/null
}
# As the router knows it.
both_are_up() {
	! shown backend '.state != "up"' && shown route '.backend == "bad"' &&
	    shown route '.backend == "good"'
}
# is BREAKER: after some more requests.
is() {
	asked $((count += 5)) $((count + 4)) >>"$work/statuses"
	shown route ".backend == \"bad\" and .breaker == \"$1\""
}
# without COMMAND...: what it does to the file.
without() {
	"$@"
	await 60 'its breaker to open' is open
	sed -i 's/round-robin/auto/' "$work/drover.conf"
	kill -HUP "$droverd"
	await 30 'the fault' shown fault '.target == "n1/bad" and
	    .class == "backend.crash" and .state != "cleared"'
	cp "$work/whole" "$blob"
	await 60 'its breaker to close' is closed
	await 40 'the fault to end' shown fault '.target == "n1/bad" and
	    (.state == "cleared" or .state == "resolved" or
	    .state == "closed")'
}
await 20 'both to be up' both_are_up
count=1000
without truncate -s 1000 "$blob"
without rm "$blob"
! grep -v 200 "$work/statuses" || fail 'some clients got an error'
