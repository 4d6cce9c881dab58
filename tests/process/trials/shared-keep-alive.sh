#!/bin/bash
# A user preloads a model with keep_alive -1, uses it with "ollama run" and an
# OpenAI client, and frees the memory with "ollama stop" or keep_alive 0.  After
# each step, the user checks "ollama ps".  Users report that these have no
# effect.
# Source: github.com/ollama/ollama, issues 1600, 1782, 3009 and 5272, and pull
# request 2601.
# Right outcome: each step succeeds, and leaves the model loaded for as long as
# it does directly.  "ollama ps" shows that state through drover within 2 s.  No
# request is logged as failed, and the server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

# run_ollama URL ARGUMENT...
run_ollama() {
	HOME=$work OLLAMA_HOST=$1 timeout 20 "$real/bin/ollama" "${@:2}" \
	    </dev/null
}

# post_model URL FIELDS
post_model() {
	curl -fsS --max-time 20 -A script/1 "$1" \
	    -H 'Content-Type: application/json' \
	    -d "{\"model\": \"qwen3-coder\", $2}"
}

# model_state URL: Print for how long the model stays loaded.
model_state() {
	local list
	list=$(run_ollama "$1" ps 2>&1) || list="qwen3-coder: $list"
	case $list in
	*qwen3-coder*Forever*)			echo forever ;;
	*qwen3-coder*5[0-9]' minutes'*)		echo 'an hour' ;;
	*qwen3-coder*'an hour'*)		echo 'an hour' ;;
	*qwen3-coder*)				echo "other: ${list##*$'\n'}" ;;
	*)					echo unloaded ;;
	esac
}

# reaches_state MILLISECONDS URL STATE
reaches_state() {
	local state stop_at=$(($(now_ms) + $1))
	until state=$(model_state "$2") && [ "$state" = "$3" ]; do
		if [ "$(now_ms)" -ge "$stop_at" ]; then
			echo "== $2 shows $state" >&2
			return 1
		fi
		sleep 0.1
	done
}

is_accepted() {
	"$@" >"$work/step.out" 2>&1 && return
	tail -c 300 "$work/step.out" >&2
	return 1
}

# run_step DESCRIPTION STATE COMMAND...: Uses $url.
run_step() {
	expect "$1 succeeds" is_accepted "${@:3}"
	expect "after $1, the state is $2" reaches_state 4000 "$ollama" "$2"
	expect "after $1, ps shows $2" reaches_state 2000 "$url" "$2"
}

# run_steps URL
run_steps() {
	local url=$1 hello='"messages": [{"role": "user", "content": "Hello"}]'
	echo "== the steps with $url"
	run_step 'the preload' forever \
	    post_model "$url/api/generate" '"keep_alive": -1'
	run_step 'ollama run' forever run_ollama "$url" run qwen3-coder Hello
	run_step 'an OpenAI chat' forever \
	    post_model "$url/v1/chat/completions" "$hello"
	run_step 'ollama stop' unloaded run_ollama "$url" stop qwen3-coder
	run_step 'ollama run --keepalive' 'an hour' \
	    run_ollama "$url" run --keepalive 1h qwen3-coder Hello
	run_step 'a chat with keep_alive 0' unloaded \
	    post_model "$url/api/chat" "$hello"', "keep_alive": 0'
}

agent_server ollama
run_steps "$ollama"
[ "$missed" -eq 0 ] || fail 'a step failed directly'
# shellcheck disable=SC2119
agent_node
run_steps "$router"
show_requests
expect 'no request is logged as failed' \
    test "$(last_id '.method == "POST" and (.status != 200 or .outcome)')" \
    = null
expect 'the server is not blamed' server_not_blamed
conclude
