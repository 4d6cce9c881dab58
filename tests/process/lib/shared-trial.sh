# shellcheck shell=bash
# Functions for the trials of shared servers.  Source this file after
# agent-library.sh.  Lines that start with "==" are a trial's evidence.

# shellcheck disable=SC2034,SC2154
. "$tests/lib/known-limit.sh"
router=http://127.0.0.1:11435
ollama=http://127.0.0.1:11434
intact='The notes have arrived intact'
# These options shorten the prompt of Claude Code, which saves CPU time.
brief=(--tools Bash --system-prompt 'You are a coding agent.')
missed=0

now_ms() {
	echo $((${EPOCHREALTIME/[.,]/} / 1000))
}

# chat_body TEXT [OPTIONS]: Print a request for /api/chat.
chat_body() {
	printf '{"model": "%s", "options": {%s}, ' \
	    "${agent_model:-qwen3-coder}" "${2:-}"
	printf '"messages": [{"role": "user", "content": "%s"}]}' "$1"
}

# chat URL ID TEXT [OPTIONS]: Succeed if a streaming chat completes.
chat() {
	curl -sSN --max-time 180 -A chat/1 -H "X-Request-Id: $2" \
	    "$1/api/chat" -d "$(chat_body "$3" "${4:-}")" >"$work/$2.out" &&
	    grep -q '"done": *true' "$work/$2.out"
}

# occupy ID URL BODY: Start a long response, and wait for its first token.
# Sets $last.
occupy() {
	start "$1" curl -sSN -A writer/1 -H "X-Request-Id: $1" "$2" -d "$3" \
	    -H 'Content-Type: application/json' -o "$work/$1.out"
	await "the first token of $1" grep -q content "$work/$1.out"
}

# slow_server PORT: Start the mock in shared-server.py.
slow_server() {
	start "mock-$1" python3 "$tests/lib/shared-server.py" "$1"
	await 'the mock' answers_at "http://127.0.0.1:$1/api/version"
}

# run_agent NAME AGENT URL PROMPT [OPTION...]: Run an agent with its own home.
# Its output, exit status and run time go to $work/NAME.out.
run_agent() {
	local status=0 since=$SECONDS
	agent_user=$1 agent_url=$3 agent "$2" "${@:4}" >"$work/$1.out" 2>&1 ||
	    status=$?
	echo "status $status after $((SECONDS - since)) s" >>"$work/$1.out"
}

# show_agent NAME: Print the end of that output.
show_agent() {
	echo "== $1"
	tail -n 14 "$work/$1.out" | cut -c -400
}

# show ARGUMENT...: Print the output of droverctl.
show() {
	echo "== droverctl $*"
	droverctl "$@" 2>&1 || true
}

has_finished() {
	droverctl trace "$1" >"$work/trace" &&
	    no_match -q '^So far' "$work/trace"
}

# show_trace ID: Print the trace of a request that has ended for its client.
show_trace() {
	await "the trace of $1" has_finished "$1"
	show trace "$1"
}

# The access log is written after the response, so wait for a later request to
# appear in it.
show_requests() {
	local marker=marker-$RANDOM
	curl -fsS -o /dev/null -H "X-Request-Id: $marker" "$router/api/version"
	await 'the access log' output_has "$marker" agent_requests
	echo '== access log'
	agent_requests | jq -c 'select(.method == "POST") | {id, path, status,
	    state, backend, wait_ms, duration_ms, cause, why}' | tail -n 24
}

# last_id FILTER: Print the ID of the last request that matches.
last_id() {
	agent_requests | jq -sr "map(select($1)) | last | .id"
}

# abandoned: Print how many requests drover's clients gave up after a minute.
abandoned() {
	agent_requests | jq -s 'map(select(.duration_ms > 60000 and
	    (.status == 499 or (.state // "" | test("cancel"))))) | length'
}

server_not_blamed() {
	local faults classes='backend\.(down|crash|stuck|badoutput|empty)'
	faults=$(droverctl -j faults --closed) &&
	    ! finds -E "\"($classes|(requests|model)\.failing)\"" <<<"$faults"
}

# expect DESCRIPTION COMMAND...: Record a failure unless the command succeeds.
expect() {
	if "${@:2}" >/dev/null; then
		echo "== met: $1"
	else
		echo "== MISSED: $1"
		missed=$((missed + 1))
	fi
}

conclude() {
	show faults --closed
	[ "$missed" -eq 0 ] || fail "expectations missed: $missed"
}

# wait_behind SECONDS AGENT...: Run each agent directly and through drover,
# while another client's response occupies the only slot for that long.
wait_behind() {
	local name pids=() body
	body=$(chat_body "WRITE $1")
	slow_server 11434
	# drover would read this number from the processes of a real Ollama.
	agent_backends=("  - {name: ollama, url: '$ollama', slots: 1}")
	agent_node
	slow_server 11500
	occupy essay "$router/api/chat" "$body"
	occupy essay-direct http://127.0.0.1:11500/api/chat "$body"
	for name in "${@:2}"; do
		agent_seconds=$(($1 + 70)) run_agent "$name-drover" "$name" \
		    "$router" 'What do the notes say?' &
		pids+=($!)
		agent_seconds=$(($1 + 70)) run_agent "$name-direct" "$name" \
		    http://127.0.0.1:11500 'What do the notes say?' &
		pids+=($!)
	done
	wait "${pids[@]}"
	for name in "${@:2}"; do
		show_agent "$name-direct"
		show_agent "$name-drover"
		expect "$name completes" \
		    grep -q "$intact" "$work/$name-drover.out"
	done
	echo '== the server without drover'
	cat "$work/mock-11500.log"
	show_requests
	show_trace "$(last_id '.wait_ms > 60000')"
	expect "at most ${retries:-0} requests are given up" \
	    test "$(abandoned)" -le "${retries:-0}"
	expect 'the server is not blamed' server_not_blamed
}
