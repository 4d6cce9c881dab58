#!/bin/bash
# A chat and Codex CLI send a screenshot to a llama-server whose model reads
# only text.  The server responds with status 500, so they retry.  The user then
# starts a session without the image.  Users report sessions that keep failing.
# Source: github.com/llamastash/llamastash, issue 13;
# github.com/anomalyco/opencode, issue 1741; github.com/mozilla-ai/llamafile,
# issue 298; github.com/sipeed/picoclaw, pull request 2525.
# Right outcome: every attempt of the chat gets the server's reason, and so does
# Codex if it does directly.  The new session runs its tool call.  Together they
# take at most 25% plus 5 s longer than directly.  The trace gives the reason,
# and no fault says that the server or the model is broken.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

message='image input is not supported'
# The instructions shorten the prompt, and five rounds of retries would take
# half a minute.
options=(-c analytics.enabled=false -c check_for_update_on_startup=false
    -c "model_instructions_file=\"$work/instructions\""
    -c model_providers.drover.stream_max_retries=1)

write_png() {
	python3 - "$1" <<'END'
import struct, sys, zlib


def chunk(data):
    return (struct.pack(">I", len(data) - 4) + data +
            struct.pack(">I", zlib.crc32(data)))


with open(sys.argv[1], "wb") as file:
    file.write(b"\x89PNG\r\n\x1a\n" +
               chunk(b"IHDR" + struct.pack(">II5B", 64, 64, 8, 0, 0, 0, 0)) +
               chunk(b"IDAT" + zlib.compress((b"\0" + bytes(range(64))) * 64)) +
               chunk(b"IEND"))
END
}

# send_screenshot URL ID
send_screenshot() {
	jq -n --arg data "$(base64 -w 0 "$work/screen.png")" '{
	    model: "qwen3-coder", stream: true, max_tokens: 16,
	    messages: [{role: "user", content: [
	    {type: "text", text: "Describe this window."}, {type: "image_url",
	    image_url: {url: ("data:image/png;base64," + $data)}}]}]}' |
	    curl -sSN --max-time 10 -A chat/1 -H "X-Request-Id: $2" \
	    -H 'Content-Type: application/json' "$1/v1/chat/completions" \
	    --data-binary @- 2>&1 || true
	echo
}

# run_clients NAME URL: Set $elapsed, and $reasons to the number of attempts of
# the chat that got the server's reason.
run_clients() {
	# shellcheck disable=SC2034 # for agent-library.sh
	local agent_seconds=30 attempt since
	since=$(now_ms)
	run_agent "stuck-$1" codex "$2" 'Fix this layout.' "${options[@]}" \
	    -i "$work/screen.png"
	for attempt in 1 2 3; do
		send_screenshot "$2" "chat-$1-$attempt"
	done >"$work/chats-$1"
	run_agent "new-$1" codex "$2" 'What do the notes say?' "${options[@]}"
	elapsed=$(($(now_ms) - since))
	reasons=$(grep -c "$message" "$work/chats-$1" || true)
	show_agent "stuck-$1"
	show_agent "new-$1"
	echo "== $1: $elapsed ms; the chat got"
	uniq -c "$work/chats-$1" | cut -c -300
}

# no_worse SESSION PATTERN
no_worse() {
	no_match -q "$2" "$work/$1-direct.out" ||
	    grep -q "$2" "$work/$1-drover.out"
}

# Some requests do fail, so requests.failing would be true.
server_not_broken() {
	local faults classes='backend\.(down|crash|stuck|badoutput)'
	faults=$(droverctl -j faults --closed) &&
	    ! finds -E "\"($classes|model\.(failing|unavailable))\"" \
	    <<<"$faults"
}

echo 'You are a coding agent.' >"$work/instructions"
write_png "$work/screen.png"
agent_server llama-server
run_clients direct "$real_url"
direct=$elapsed
[ "$reasons" -eq 3 ] || fail 'the server did not reject the image'
grep -q "$intact" "$work/new-direct.out" || fail 'Codex failed directly'
agent_reset
agent_server llama-server
# shellcheck disable=SC2119
agent_node
run_clients drover "$router"
show_requests
show_trace chat-drover-3
expect 'the chat gets the reason' test "$reasons" -eq 3
expect 'Codex shows the reason no worse' no_worse stuck "$message"
expect 'Codex exits no worse' no_worse stuck '^status 0 '
expect 'the new session completes' grep -q "$intact" "$work/new-drover.out"
expect 'the clients are not delayed' \
    test "$elapsed" -le $((direct * 5 / 4 + 5000))
expect 'the trace gives the reason' \
    output_has 'image\|vision\|mmproj' droverctl trace chat-drover-3
expect 'the server is not called broken' server_not_broken
conclude
