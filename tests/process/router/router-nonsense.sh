#!/bin/bash
# A model repeats one token.  One client may have requested that, but two
# clients raise a fault, with or without streaming.  Valid responses clear the
# fault.  Canaries are disabled, so only the responses count.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
command -v jq >/dev/null || skip "jq is not installed"
stand_in_install
export DROVER_RUNTIME_DIRECTORY=$work/run
mkdir -m 0700 "$work/run" "$work/state"

# ask ADDRESS [PATH JSON]: request 40 tokens from that client address.
ask() {
	curl -sSN --noproxy '*' --max-time 30 --interface "$1" \
	    "$router${2:-/api/generate}" -d "${3:-$stream}" \
	    >"$work/answer.log" || fail "no response: $(cat "$work/answer.log")"
}
stream='{"model": "tiny", "prompt": "a b c", "options": {"num_predict": 40}}'
whole='{"model": "tiny", "prompt": "a b c", "max_tokens": 40}'

# fault STATE: succeed if the fault exists in a matching state.
fault() {
	"$bin/droverctl" -j faults | jq -e --arg state "$1" 'any(.faults[];
	    .class == "backend.badoutput" and (.state | test($state)))' \
	    >"$work/fault.log"
}
stands='suspected|open|planned|escalated'
nonsense() {
	"$bin/droverstat" -j -t route | jq -e \
	    'any(.tables.route[]; .nonsense > 0)' >"$work/route.log"
}
# Valid output of the tiny model may also end with a repeated token.
good() {
	ask 127.0.0.1 "$@"
	! nonsense
}

stand_in_start ollama 0
router=http://127.0.0.1:$(free_port)
cat >"$work/drover.conf" <<END
node:
  name: n1
cluster:
  listen: ""
backend:
  discover: false
  canary_interval: 0s
backends:
  - name: mad
    url: $real_url
router:
  peers: ""
  listen: ${router#http://}
END
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
droverd=$last
# Use a subshell, because ask exits the shell while the router is not listening.
await "a response" eval '(ask 127.0.0.1) && grep -q "\"done\":true" \
    "$work/answer.log"'
for each in stream whole; do
	path=/api/generate body=$stream
	[ $each = stream ] || path=/v1/completions body=$whole
	kill -USR2 "$real_pid"
	for _ in 1 2 3 4 5 6; do
		ask 127.0.0.1 "$path" "$body"
		sleep 0.5
	done
	grep -q '@' "$work/answer.log" || fail "the output is not garbage"
	! nonsense || fail "$each: one caller was enough evidence"
	! fault "$stands" || fail "$each: one caller raised a fault"
	begun=$SECONDS
	ask 127.0.0.2 "$path" "$body"
	await_within 20 "$each: the router to detect bad output" nonsense
	await "$each: the fault" fault "$stands"
	echo "$each: found after $((SECONDS - begun)) s"
	kill -USR2 "$real_pid"
	await_within 20 "$each: the router to see valid output" \
	    good "$path" "$body"
	await_within 20 "$each: the fault is cleared" fault 'cleared|resolved'
done
kill -TERM "$droverd"
await "droverd exits" gone "$droverd"
