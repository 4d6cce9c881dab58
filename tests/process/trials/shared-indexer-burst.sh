#!/bin/bash
# An indexer sends 900 embedding requests at once to an Ollama that has not
# loaded the model, and whose queue is shorter.  A person chats meanwhile.
# Users report "server busy" and failed indexing.  The queue is scaled down from
# 512, because the small model can load before that many requests have arrived.
# Source: github.com/ollama/ollama, issues 4124 and 4545;
# github.com/RooCodeInc/Roo-Code, issue 5733.
# Right outcome: every embedding succeeds, and the chat takes at most 2 s longer
# than directly.  The server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

# burst URL FILE: Print the count of each status.  FILE is created when all
# requests have been sent.
burst() {
	python3 - "$@" <<'END'
import collections, http.client, json, sys, time

start = time.monotonic()
connections = [http.client.HTTPConnection(sys.argv[1][7:], timeout=120)
               for _ in range(900)]
for number, connection in enumerate(connections):
    connection.request("POST", "/api/embeddings", json.dumps({
        "model": "vectors", "prompt": f"part {number} of the book " * 4}),
        {"User-Agent": "indexer/1"})
open(sys.argv[2], "w").close()
counts = collections.Counter()
for connection in connections:
    try:
        counts[connection.getresponse().status] += 1
    except (OSError, http.client.HTTPException):
        counts["broken"] += 1
print(dict(counts), f"in {time.monotonic() - start:.1f} s")
END
}

# index NAME URL: Set $delay to the duration of the chat.
index() {
	local pid since
	chat "$2" "load-$1" Hello
	burst "$2" "$work/sent-$1" >"$work/burst-$1" &
	pid=$!
	await 'the burst' test -e "$work/sent-$1"
	since=$(now_ms)
	chat "$2" "chat-$1" 'Good morning' || echo "== $1: the chat failed"
	delay=$(($(now_ms) - since))
	wait "$pid"
	echo "== $1: $(cat "$work/burst-$1"); the chat took $delay ms"
}

agent_server ollama 11434 OLLAMA_MAX_QUEUE=64
real_models vectors
index direct "$ollama"
direct=$delay
grep -q '503:' "$work/burst-direct" || fail 'the queue did not overflow'
agent_reset
agent_server ollama 11434 OLLAMA_MAX_QUEUE=64
agent_node
index drover "$router"
# Give drover time to open a false fault.
sleep 5
show_trace chat-drover
show route vectors
expect 'every embedding succeeds' grep -qF '{200: 900}' "$work/burst-drover"
expect 'the chat completes' grep -q '"done":true' "$work/chat-drover.out"
expect 'the chat is not delayed' test "$delay" -le $((direct + 2000))
expect 'the server is not blamed' server_not_blamed
conclude
