#!/bin/bash
# A direct client that was served is refused three times.  The fault quotes the
# server's log, but no prompt or response in it reaches an alert, a log or the
# API.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"
export DROVER_RUNTIME_DIRECTORY=$work/run
time_scale 4

# ask SERVER PROMPT STATUS: each server has a model of its own name.
ask() {
	[ "$(curl -s -m 60 -o /dev/null -w '%{http_code}' \
	    "${url[$1]}/api/generate" \
	    -d '{"model": "'"$1"':1b", "prompt": "'"$2"'"}')" = "$3" ]
}

is_listed() {
	"$bin/droverctl" -j requests | tee "$work/requests.out" | finds "$1"
}

is_served() {
	ask "$1" Hello 200 && is_listed "$1:1b"
}

# has_refusals COUNT
has_refusals() {
	"$bin/droverctl" -j requests |
	    jq -e "[.requests[] | select(.status == 400)] | length == $1"
}

# exception MESSAGE: print the line that llama-server logs for an error.
exception() {
	echo 'srv    operator(): got exception: {"error":{"code":400,'\
'"message":"'"$1"'","type":"invalid_request_error"}}'
}

declare -A message=(
	[prompt]='Unable to generate grammar for this template: {prompt}'
	[response]='Failed to parse input at pos 7: {prompt}')
declare -A url
backends=()
for name in prompt response; do
	mock_server $name ollama "$(free_port)" $name:1b log=true \
	    version=0.33.0 "refusal_line=$(exception "${message[$name]}")"
	url[$name]=$mock_url
	backends+=("  - {name: $name, url: '$mock_url', log: $work/$name.log}")
done
start webhook python3 "$mock_program" webhook "$work/webhook.port" \
    "$work/alerts.out"
await 'the receiver' test -s "$work/webhook.port"
router_run backends: "${backends[@]}" notify: '  - name: hook' \
    '    delay: 0s' '    severity: minor' \
    "    webhook: http://127.0.0.1:$(<"$work/webhook.port")/"
for name in prompt response; do
	await "a request to $name in the log" is_served $name
done

# The filter keeps the usual words of errors, unless it knows them as output.
for try in 1 2 3; do
	# A sooner request would be an SDK's retry.  drover dates a file's lines
	# when it reads them, so the pause must follow that.
	[ $try -eq 1 ] || sleep 3
	ask prompt 'Ann has diabetes wrong:prompt:1b' 400
	ask response 'broken pipe wrong:response:1b' 400
	await "the refusals of try $try" has_refusals $((2 * try))
done
grep -q 'Ann has diabetes' "$work/prompt.log"
grep -q 'broken pipe' "$work/response.log"
for reason in 'Unable to generate grammar' 'Failed to parse input'; do
	await "an alert with \"$reason\"" grep -qs "$reason" "$work/alerts.out"
	await "a request with \"$reason\"" is_listed "$reason"
done
advice=$("$bin/droverctl" -j faults | grep -o "droverctl logs [^ ]*/prompt [^\"]*'")
PATH=$bin:$PATH output_has 'Ann has diabetes' sh -c "$advice" ||
	fail 'the advised command does not show the whole error'
"$bin/droverctl" -j plans | jq -e '.plans == []' || fail 'a plan was proposed'
{
	"$bin/droverctl" -j faults
	"$bin/droverstat" -1 -j -t fault,server_note
} >"$work/faults.out"
no_match -rE 'Ann |diabetes|broken pipe' "$work"/{alerts,faults,requests}.out \
    "$work/droverd.log" "$work/state"
