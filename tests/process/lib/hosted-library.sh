# Functions for tests of one node with hosted APIs.  Source this file after
# library.sh.
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"

ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}

# start_provider NAME MODEL [SETTING...]: start a mock API, and set $provider to
# its URL.
start_provider() {
	local name=$1 port
	shift
	port=$(free_port)
	provider=http://127.0.0.1:$port
	start "$name" "$DROVER_SOURCE/tests/mock/serve" openai "$port" "$@"
	await "$name to listen" curl -sf "$provider/mock"
}

# A new cluster raises its feature level just after its start.
allows_hosted_keys() {
	ctl -j cluster | jq -e '.state.feature_level >= 17'
}

# use_key NAME [OPTION...]: create a key, and use it for the next requests.
use_key() {
	await "the feature level" allows_hosted_keys
	secret=$(ctl key put "$@" 2>"$work/advice") || fail "$(<"$work/advice")"
	await "the router to accept the key $1" \
	    curl -sf -H "X-Api-Key: $secret" "$router/api/tags"
}

# post PATH JSON [CURL OPTION...]: print the response, and fail on an error.
post() {
	curl -sSN --fail-with-body --max-time 120 "$router$1" -d "$2" "${@:3}" \
	    -H "X-Api-Key: $secret" -H 'Content-Type: application/json'
}

# chat_body MODEL PROMPT [MEMBERS]
chat_body() {
	printf '{"model": "%s", %s"messages": [%s]}' "$1" "${3:+$3, }" \
	    "{\"role\": \"user\", \"content\": \"$2\"}"
}
chat() {
	post /v1/chat/completions "$(chat_body "$@")"
}

# has_used KEY FILTER: apply a jq filter to the key's row of the usage report.
has_used() {
	ctl -j usage --by key | jq -e ".usage[] | select(.key == \"$1\") | $2"
}
