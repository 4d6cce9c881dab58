#!/bin/bash
# While the only Ollama that has a model hangs, requests of Ollama clients are
# translated for a healthy llama-server.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/router-library.sh"

mock b001 $((port_base + 1)) -s 8
ollama=$last
mock b002 $((port_base + 2)) -s 8 -k llama-server
router_run backends: \
    '  - name: ollama' "    url: http://127.0.0.1:$((port_base + 1))" \
    '  - name: llama' "    url: http://127.0.0.1:$((port_base + 2))"

# served_by BACKEND: that backend serves an Ollama chat.
served_by() {
	curl -sSf --max-time 5 -D - "$router/api/chat" -d '{"model": "mock",
	    "messages": [{"role": "user", "content": "load 1 1 0"}]}' |
	    finds "^Drover-Backend: n1/$1"
}

await "a response from Ollama" served_by ollama
kill -STOP "$ollama"
await_within 120 "a translated response" served_by llama
kill -CONT "$ollama"
await_within 200 "Ollama to return" served_by ollama
