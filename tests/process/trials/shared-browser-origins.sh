#!/bin/bash
# A note-taking application, a local web page and an editor panel call Ollama
# from a browser engine.  So does a browser extension, which the user has listed
# in OLLAMA_ORIGINS.  Users report CORS errors and status 403.
# Source: github.com/ollama/ollama, issues 2425 and 4385, and pull request 9643;
# github.com/logancyang/obsidian-copilot, issue 394;
# github.com/longy2k/obsidian-bmo-chatbot, issue 73.
# Right outcome: every request of the first three passes a browser's checks, as
# it does directly, including one that gets an error.  The extension is served,
# or its refusal names the setting that allows it.  The server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

extension=chrome-extension://abcdefghijklmnopabcdefghijklmnop
# OpenAI's JavaScript library sends these headers.
library=(authorization content-type
    x-stainless-{arch,lang,os,package-version,retry-count,timeout}
    x-stainless-runtime{,-version})
body='{"model": "qwen3-coder", "stream": true,
    "messages": [{"role": "user", "content": "Hello"}]}'

# response_header NAME: Print the values in $work/head, in lower case.
response_header() {
	tr -d '\r' <"$work/head" | tr '[:upper:]' '[:lower:]' |
	    sed -n "s/^$1: *//p" | tr -d ' ' | paste -sd ,
}

allows_origin() {
	local allowed
	allowed=$(response_header access-control-allow-origin)
	[ "$allowed" = "$1" ] || [ "$allowed" = '*' ]
}

# A wildcard does not cover Authorization.
allows_header() {
	local allowed
	allowed=,$(response_header access-control-allow-headers),
	[[ $allowed == *",$1,"* ]] ||
	    [[ $allowed == *',*,'* && $1 != authorization ]]
}

# send_request URL ORIGIN [OPTION...]: Print the status.
send_request() {
	: >"$work/head"
	curl -sS --max-time 20 -A Mozilla/5.0 -H "Origin: $2" -D "$work/head" \
	    -o "$work/body" -w '%{http_code}' "$1" "${@:3}" || true
}

# try_page URL ORIGIN BODY [HEADER...]: Print the status that the page sees, or
# why a browser would block the request.  An empty body means a GET request.
try_page() {
	local header options=() status
	if [ -n "$3" ]; then
		status=$(send_request "$1" "$2" -X OPTIONS \
		    -H 'Access-Control-Request-Method: POST' \
		    -H "Access-Control-Request-Headers: $(
		    printf '%s\n' "${@:4}" | paste -sd ,)")
		if [[ $status != 2* ]] || ! allows_origin "$2"; then
			echo "blocked preflight with status $status"
			return
		fi
		options=(-d "$3")
	fi
	for header in "${@:4}"; do
		if ! allows_header "$header"; then
			echo "blocked header $header"
			return
		fi
		case $header in
		authorization)	options+=(-H "$header: Bearer ollama") ;;
		content-type)	options+=(-H "$header: application/json") ;;
		*)		options+=(-H "$header: 1") ;;
		esac
	done
	status=$(send_request "$1" "$2" "${options[@]}")
	allows_origin "$2" || status="blocked response with status $status"
	echo "$status"
}

browse() {
	local origin
	for origin in app://obsidian.md http://localhost:5173 \
	    vscode-webview://panel; do
		echo "$origin list: $(try_page "$1/api/tags" "$origin" '')"
		echo "$origin chat: $(try_page "$1/api/chat" "$origin" "$body" \
		    content-type)"
		echo "$origin library: $(try_page "$1/v1/chat/completions" \
		    "$origin" "$body" "${library[@]}")"
		echo "$origin error: $(try_page "$1/api/chat" "$origin" \
		    '{"model": "qwen3-coder", "messages": "Hello"}' \
		    content-type)"
	done
}

# An extension with host permissions sends no preflight request.
call_extension() {
	send_request "$1/api/chat" "$extension" -H 'X-Request-Id: extension' \
	    -H 'Content-Type: application/json' -d "$body"
}

served_or_advised() {
	[ "$status" = 200 ] || grep -q 'router\.origins' "$work/body"
}

agent_server ollama 11434 'OLLAMA_ORIGINS=chrome-extension://*'
browse "$ollama" >"$work/direct"
echo '== direct'
cat "$work/direct"
no_match -q blocked "$work/direct" || fail 'a request was blocked directly'
[ "$(call_extension "$ollama")" = 200 ] || fail 'Ollama refused the extension'
# shellcheck disable=SC2119
agent_node
browse "$router" >"$work/drover"
echo '== drover'
cat "$work/drover"
status=$(call_extension "$router")
echo "== the extension got status $status: $(head -c 300 "$work/body")"
show_requests
show trace extension
expect 'the pages see the same as directly' cmp "$work/direct" "$work/drover"
expect 'the extension is served or advised' served_or_advised
expect 'the server is not blamed' server_not_blamed
conclude
