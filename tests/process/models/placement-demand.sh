#!/bin/bash
# When requests queue for a model, a second replica is added automatically and
# serves them.  The first replica is then removed under load without losing a
# request.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/placement-library.sh"

policy=('policies:' '  - name: place' '    class: placement.*' '    stage: auto')
node_with_ollama n1 one "${policy[@]}"
real_post /api/copy '{"source": "tiny", "destination": "own"}'
seat=--plain node_with_ollama n2 two "${policy[@]}"
await_placement 2
await 'the model to be seen' has n1 models '.models | any(.name ==
    "own:latest")'

ctl n1 model want own 1-2 --idle 5s >/dev/null
await_within 90 'the first replica' placed n1 '.ready == ["n1/ollama"]'

# client NAME TOKENS PAUSE: send requests one at a time while NAME.on exists.
client() {
	touch "$work/$1.on"
	while [ -e "$work/$1.on" ]; do
		curl -sS -o /dev/null --max-time 100 \
		    -w '%{http_code} %header{drover-backend}\n' \
		    "http://$(router_of n1)/api/generate" -d "{\"model\": \"own\",
		    \"prompt\": \"$1 $RANDOM\", \"stream\": false,
		    \"options\": {\"num_predict\": $2}}" || true
		sleep "$3"
	done >"$work/$1.answers"
}
for name in a b c d e f; do
	start "$name" client "$name" 100 0
done
await_within 120 'a second replica' placed n1 '.ready | length == 2'
await 'the second replica to serve' \
    grep -q '^200 n2/ollama' "$work"/?.answers
rm "$work"/?.on

# The router of n1 would keep sending these requests to its local backend.
start few client few 20 0
ctl n1 model want own 1 --labels two >/dev/null
has_left() {
	has n1 'plans?ended=yes' '.plans | any(.class == "placement.idle" and
	    .node == "n1" and .state == "succeeded")' && lacks n1 own
}
await_within 200 'the replica on n1 to be removed' has_left
rm "$work/few.on"
wait "$last"
placed n1 '.ready == ["n2/ollama"]' || fail "$(ctl n1 placements)"
grep -q '^200' "$work/few.answers" && no_match -qv '^200' "$work/few.answers" ||
    fail "requests were lost: $(sort "$work/few.answers" | uniq -c)"
