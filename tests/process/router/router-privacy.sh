#!/bin/bash
# Send markers in prompts, keys and headers to servers whose errors repeat them.
# Then search every file, table, route, notification and export for the markers.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/hosted-library.sh"
time_scale 8

found=$work/found
mkdir "$found"
echo sk-MARKbackendkey >"$work/api.key"
replies=$(jq -nc '
    {error: {message: "overloaded by MARKprompt MARKheader sk-MARKbackendkey"}}
    as $error | "data: \($error | tojson)\n\n" as $event |
    {choices: [{index: 0, delta: {content: "MARKoutput"}}]} as $token |
    [(400, 422, 429, 500) | {match: "case-\(.)", status: ., body: $error}] + [
    {match: "case-long", status: 400,
        body: ($error | .error.message += " é" * 25000)},
    {match: "case-text", status: 502, body: "cannot parse MARKprompt"},
    {match: "case-output", status: 500, body: {error: {message:
        "Failed to parse input at pos 0: MARKprompt\nMARKoutput Error: a"}}},
    {match: "case-novel", status: 500, body: {error: {message:
        "cannot finish MARKprompt: MARKoutput"}}},
    {match: "case-first", chunks: [[$event, 1]]},
    {match: "case-late",
        chunks: [["data: \($token | tojson)\n\n", 3], [$event, 1]]}]')
start_provider own small text=MARKoutput "replies=$replies"
own=$provider
start_provider api big text=MARKoutput "replies=$replies"
start receiver python3 "$mock_program" webhook "$work/port" \
    "$found/posted"
await "the receiver to listen" test -s "$work/port"
receiver=http://127.0.0.1:$(<"$work/port")
router_run 'log: {level: debug}' "telemetry: {endpoint: \"$receiver\"}" \
    "notify: [{name: hook, webhook: \"$receiver/hook\"," \
    '    severity: info, delay: 0s}]' 'backends:' \
    "  - {name: own, url: \"$own\", key_file: $work/api.key}" \
    "  - {name: api, url: \"$provider/v1\", key_file: $work/api.key," \
    "    hosted: true}"
use_key shop --hosted
shop=$secret
ctl alias set paid hosted:api/big >/dev/null

# send PATH MODEL CASE
send() {
	local streams=false
	[[ $3 != first && $3 != late ]] || streams=true
	post "$1?user=MARKquery" "$(chat_body "$2" "MARKprompt case-$3" \
	    "\"stream\": $streams")" -H 'X-User-Email: MARKheader' \
	    -H "X-Token: $secret" -H 'Api-Key: MARKclientkey' \
	    -H 'Cookie: session=MARKclientkey'
}
for model in small paid; do
	for path in /v1/chat/completions /api/chat; do
		for case in 400 422 429 500 text first late; do
			await "$model to respond" send $path $model none
			send $path $model $case >"$work/response" 2>&1 || true
			grep -q MARKprompt "$work/response" ||
			    [ $case = text ] ||
			    fail "$path $case: no error: $(<"$work/response")"
			[ $case = late ] || no_match MARKbackend "$work/response" ||
			    fail "$path $case: the client got the backend's key"
		done
	done
done
for path in /v1/chat/completions /api/chat; do
	await "small to respond" send $path small none
	send $path small long >"$work/response" 2>&1 || true
	no_match -q MARKbackend "$work/response" &&
	    grep -o '{.*}' "$work/response" | jq -e .error | grep -q MARKprompt ||
	    fail "$path: invalid long error: $(head -c 300 "$work/response")"
done
for case in output novel; do
	await "small to respond" send /v1/chat/completions small none
	output_has MARKoutput send /v1/chat/completions small $case ||
	    fail "$case: the client did not get the whole error"
done
# misplace_key: send a key as the name of a model.
misplace_key() {
	local path name=sk-MARKmodelkey-Zx81Kq7Lm2Pw9Rt4
	for path in /api/chat /api/show /v1/embeddings; do
		! send $path $name none || fail "$path took any model"
	done
	curl -sS -H "X-Api-Key: $secret" "$router/v1/models/$name"
}
misplace_key
await "those requests in the segment" grep -rqaF -D skip /v1/models/ \
    "$work/run"
no_match -rlaF -D skip Kq7Lm2Pw "$work/run" || fail "the key's end has remained"
! post /api/chat '{"model": "small", MARKprompt}' || fail "invalid JSON passed"
! secret=drover-key-MARKwrongkey chat small hello || fail "a wrong key passed"

echo "the servers get only what they need"
# These are not drover's keys, so only the names of the headers can exclude them.
for header in 'Authorization: Basic MARKclientkey' 'X-Api-Key: MARKclientkey'; do
	await "a response with $header" curl -sf -H "$header" \
	    "$router/v1/chat/completions" -d "$(chat_body small hello)"
done
curl -sf "$provider/mock" | jq -e 'length > 0 and all((.path | test("MARK") |
    not) and (.headers | keys) - ["accept", "authorization", "content-length",
    "content-type", "host", "user-agent"] == [])' ||
    fail "the hosted API got private headers"
curl -sf "$own/mock" >"$work/received"
grep -q MARKheader "$work/received" || fail "a local server lost a header"
no_match -o -e MARKclientkey -e "$shop" "$work/received" ||
    fail "a local server got the client's key"

echo "a key does not see other keys or hidden models"
metrics() {
	curl -sS -H "X-Api-Key: $secret" "$router/metrics"
}
ctl key rotate shop --overlap 1h >/dev/null 2>&1
use_key guest --models other,small
await "a model of a list with commas" chat small hello
misplace_key
output_has 'metrics require' metrics || fail "a restricted key got metrics"
use_key tenant --daily-tokens 5
output_has '^drover_node' metrics || fail "a limited key got no metrics"
output_lacks shop metrics || fail "a limited key sees other keys"
ctl hold cluster --for 1h -r 'private reason' >/dev/null
use_key prometheus
await "the hold in the metrics" output_has 'private reason' metrics
secret=none metrics >"$work/metrics"
grep -q '^drover_hold_info' "$work/metrics" &&
    no_match -E "shop|private reason|127\.0\.0\.1|\"$(id -un)\"" "$work/metrics" ||
    fail "the metrics show private texts without a key"
awk -f "$tests/helpers/openmetrics.awk" "$work/metrics" ||
    fail "the metrics without a key are invalid"
for header in 'Origin: http://localhost:3000' 'Sec-Fetch-Site: same-origin'; do
	output_has 'page needs a key' curl -sS -H "$header" "$router/metrics" ||
	    fail "a page can read the metrics with $header"
done
ctl release "$(ctl -j holds | jq '.holds[0].id')" -r test >/dev/null
metrics >"$found/metrics"
grep -q shop "$found/metrics" || fail "the metrics of keys are missing"
! grep "$(printf %s "$shop" | sha256sum | cut -c1-64)" "$found/metrics" ||
    fail "the metrics show the hash of a secret"

echo "the errors become a fault and a notification"
is_notified() {
	# The errors of a single caller are not blamed on the model.
	send /v1/chat/completions small 500 || true
	secret=$shop send /v1/chat/completions small 500 || true
	grep '^/hook.*overloaded by' "$found/posted"
}
await_within 180 "a notification with the error" is_notified
await "the exported spans" grep -q '^/v1/traces' "$found/posted"

echo "no marker is stored or shown"
while read -r path; do
	curl -sS --max-time 30 --unix-socket "$work/run/core.sock" \
	    -o "$found/route${path//\//-}" "http://drover$path"
done < <(sed -n 's/^RESOURCE(GET, "\([^":]*\)".*/\1/p' \
    "$DROVER_SOURCE/include/drover/tables/resources.def"
    jq -r 'select(.status >= 400) | "/api/v1/requests/\(.id)"' \
    "$work/state/access.log" | sed -n 1,30p)
ctl incident export 10m --file "$work/incident.gz" >/dev/null
ctl doctor --state-directory "$work/state" --bundle "$work/bundle.gz" \
    >"$found/doctor" 2>&1 || true
gzip -dc "$work/incident.gz" "$work/bundle.gz" >"$found/archives"
grep -qF 'overloaded by [...]' "$work/state/access.log" ||
    fail "the log lacks the rest of the error"
no_match -raoE -D skip "MARK[a-z]{5,}|$shop" "$found" "$work/run" "$work/state" \
    "$work/droverd.log" || fail "a marker has leaked"
