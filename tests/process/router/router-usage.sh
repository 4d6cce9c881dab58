#!/bin/bash
# The router counts tokens as the servers do, whether or not the client requests
# usage data, so that no client can evade its key's token limit.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"

ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}
put_key() {
	secret=$(ctl key put "$@" 2>"$work/advice") && [ -n "$secret" ]
}
# ask URL PATH JSON [CURL OPTION...]: request up to $most tokens.
most=4
streams=true
ask() {
	local url=$1 path=$2 json=$3
	shift 3
	curl -sSN --noproxy '*' --max-time 60 "$url/v1/$path" "$@" -d "{
	    \"stream\": $streams, \"temperature\": 0, \"max_tokens\": $most, $json}"
}
# usage_of ASK-ARGUMENT...: print the server's counts as "PROMPT GENERATED".
usage_of() {
	ask "$@" | sed -n 's/^data: {/{/p' |
	    jq -r 'select(.usage.total_tokens > 0) |
	    "\(.usage.prompt_tokens) \(.usage.completion_tokens)"'
}
# counted ID: print the router's counts for that request.
counted() {
	jq -r --arg id "$1" 'select(.id == $id) |
	    "\(.prompt_tokens) \(.tokens)"' "$work/state/access.log"
}
is_counted() {
	[ "$(counted "$1")" = "$2" ]
}
# gives STATUS: check the status of a request with that key that uses no tokens.
gives() {
	[ "$(curl -sS --max-time 10 -o "$work/answer" -w '%{http_code}' \
	    -H "X-Api-Key: $secret" "$router/api/tags")" = "$1" ]
}
has() {
	curl -sS --max-time 10 -H "X-Api-Key: $secret" "$router/v1/models" |
	    grep -q "\"id\":\"$1"
}

real_install
real_start llama-server 0 --alias llama
llama=$real_url
real_start llama-server 0 --alias vectors --embeddings --pooling mean
vectors=$real_url
real_start ollama 0
ollama=$real_url
router_run '  keys: always' 'backends:' \
    '  - name: llama' "    url: $llama" '  - name: ollama' "    url: $ollama" \
    '  - name: vectors' "    url: $vectors"
await "the key to be created" put_key free
for model in llama vectors tiny; do
	await "$model" has $model
done

long=$(printf 'well %.0s' {1..60})
chat="\"messages\": [{\"role\": \"user\", \"content\": \"$long\"}]"
text="\"prompt\": \"$long\""
asked='"stream_options": {"include_usage": true}'
prompts=0 outputs=0
for row in "llama $llama chat/completions $chat" \
    "llama $llama completions $text" \
    "tiny $ollama chat/completions $chat" "tiny $ollama completions $text"; do
	read -r model url path json <<<"$row"
	json="\"model\": \"$model\", $json"
	wanted=$(usage_of "$url" "$path" "$json, $asked")
	echo "$model $path: $wanted"
	[ "${wanted% *}" -ge 60 ] || fail "the server counts '$wanted'"
	ask "$router" "$path" "$json" -H "X-Api-Key: $secret" \
	    -H "X-Request-Id: $model-$path" >"$work/answer"
	grep -q '^data: \[DONE\]' "$work/answer" || fail "$(<"$work/answer")"
	await "$model $path to be counted as $wanted" \
	    is_counted "$model-$path" "$wanted"
	prompts=$((prompts + ${wanted% *})) outputs=$((outputs + ${wanted#* }))
done
await "the usage report to show $prompts and $outputs tokens" output_has \
    "^\"free\",4,0,$prompts,$outputs," ctl usage --by key --csv
output_has ',complete,abandoned$' ctl usage --csv ||
    fail "the CSV does not append its new column"

# One long prompt exceeds the key's limit per minute, even if the server reports
# only one of several prompts, or nothing.
limits() {
	local name=$1
	shift
	put_key "$name" --tokens 40 ||
	    fail "cannot create a key: $(<"$work/advice")"
	await "the router to accept the key" gives 200
	ask "$router" "$@" -H "X-Api-Key: $secret" >"$work/answer"
	await_within 20 "$name: the limit to apply" gives 429
}
limits llama chat/completions "\"model\": \"llama\", $chat"
limits ollama chat/completions "\"model\": \"tiny\", $chat"
limits vectors embeddings "\"model\": \"vectors\", \"input\": \"$long\""
several="\"model\": \"llama\", \"prompt\": [\"a\", \"$long\"]"
limits prompts completions "$several"
streams=false
limits whole completions "$several"
streams=true
# One choice is within the limit, but two exceed it for half a minute.
most=30
limits answers completions '"model": "llama", "prompt": "a", "n": 2'

# A client that disconnects is still charged for its prompt, which here is
# longer than any response.
put_key leaves --tokens 600 || fail "cannot create a key: $(<"$work/advice")"
await "the router to accept the key" gives 200
most=500
long=$(printf 'well %.0s' {1..900})
ask "$router" chat/completions "\"model\": \"llama\",
    \"messages\": [{\"role\": \"user\", \"content\": \"$long\"}]" \
    -H "X-Api-Key: $secret" 2>"$work/left" | head -n 1 >"$work/answer"
await_within 20 "the limit to apply to a client that disconnects" gives 429
