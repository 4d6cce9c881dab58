#!/bin/bash
# A hosted API without a model list is used through an HTTP proxy, by many
# clients at once.  Its tokens count against budgets, also after a restore.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/hosted-library.sh"

# run_daemon PASSWORD: start droverd with that password for the proxy.  A
# second worker could admit a request before the previous one has been charged.
run_daemon() {
	no_proxy='' NO_PROXY='' https_proxy="http://ann:$1@127.0.0.1:$proxy" \
	    router_run '  workers: 1' \
	    'backends:' "  - {name: api, hosted: true," \
	    "    url: \"https://api.test/v1\", ca: $work/api.pem," \
	    "    key_file: $work/api.key}"
}
stop_daemon() {
	kill "$droverd"
	wait "$droverd" || true
}
is_holding() {
	curl -sf "$provider/mock" | jq -e "length == $1"
}

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \
    -subj /CN=api.test -addext subjectAltName=DNS:api.test \
    -keyout "$work/both.pem" -out "$work/api.pem" 2>/dev/null
cat "$work/api.pem" >>"$work/both.pem"
printf '\xef\xbb\xbfsesame\r\n' >"$work/api.key"
start_provider api big key=sesame disable=/v1/models prompt_tokens=700 tokens=9
proxy=$(free_port)
start proxy "$DROVER_SOURCE/tests/mock/connect-proxy" "$proxy" \
    "$work/both.pem" "${provider##*:}" ann:p@ss
await "the proxy to listen" grep -q listening "$work/proxy.log"
run_daemon p%40ss
use_key first --hosted
ctl alias set paid hosted:api/big >/dev/null
await "a response through the proxy" chat paid hello
grep -q '^CONNECT api.test:443 ' "$work/proxy.log" || fail "no tunnel"

echo "a stream is charged as the provider bills it"
use_key capped --hosted --monthly-tokens 1000
for _ in 1 2; do
	chat paid hello '"stream": true' >"$work/stream"
	no_match usage "$work/stream" || fail "the client did not ask for usage"
done
output_has 'monthly budget' chat paid hello || fail "the budget is ignored"
output_has 'monthly budget' post /v1/responses/input_tokens \
    "$(chat_body paid hello)" || fail "the provider's count ignores the budget"
output_has input_tokens post /v1/messages/count_tokens \
    "$(chat_body paid hello)" || fail "an estimate needs a budget"
exact='[.prompt_tokens, .output_tokens, .estimated_tokens] == [1400, 18, 0]'
await "the provider's counts" has_used capped "$exact"
capped=$secret

echo "requests run at once, and are charged although they are cancelled"
use_key hasty --hosted
curl -sf -X DELETE "$provider/mock"
start clients curl -sS --parallel --parallel-immediate \
    -H "X-Api-Key: $secret" "$router/v1/chat/completions?[1-24]" \
    -d "$(chat_body paid "hold:big $(printf 'word %.0s' {1..100})")"
await "all requests to reach the provider" is_holding 24
kill "$last"
await "the estimates" has_used hasty '.prompt_tokens >= 2400 and
    .estimated_tokens == .prompt_tokens + .output_tokens'
output_has 'est. tokens' ctl usage || fail "the estimates are not marked"

echo "a backup restores the usage, once"
ctl backup "$work/backup" >/dev/null
stop_daemon
rm "$work"/state/usage.db*
for _ in 1 2; do
	rm -f "$work"/state/*.replaced*
	ctl restore "$work/backup" --state-directory "$work/state" -y >/dev/null
done
run_daemon wrong
await "the restored counters" has_used capped "$exact"
secret=$capped
await "the restored budget" output_has 'monthly budget' chat paid hello
await "the proxy's refusal to be shown" \
    output_has 'via proxy .*permission denied' ctl -j backends

echo "droverd -n reports a key file without a key"
: >"$work/api.key"
output_has 'invalid key file' "$bin/droverd" -n -f "$work/drover.conf" ||
    fail "an empty key file was accepted"

echo "droverd -n names each file in another encoding"
printf 'sesame\n' | iconv -t UTF-16 >"$work/api.key"
printf '# caf\xe9\n' >"$work/headers"
echo "telemetry: {headers: $work/headers}" >>"$work/drover.conf"
for file in api.key headers; do
	output_has "$file.*as UTF-8" "$bin/droverd" -n -f "$work/drover.conf" ||
	    fail "$file was not refused"
done
