#!/bin/bash
# Two direct clients of a real Ollama have been served, and then get no answers.
# One has lost the /v1 of its base URL, and a firewall blocks the other.
#
# Right outcome: each of them causes an alert with its cause.
#
# Known limits: a wrong path gets only a note, even from a client that has been
# served.  drover does not see dropped packets.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"
export url=http://127.0.0.1:11434
command -v nft >/dev/null || skip 'nft is not installed'

# chat ADDRESS PATH [CURL OPTION...]
chat() {
	post "$1" "$2" '{"model": "tiny", "max_tokens": 8,
	    "messages": [{"role": "user", "content": "a"}]}' \
	    --interface "$1" "${@:3}"
}

# drover can skip a request in the second in which it has started.
is_served() {
	chat "$1" /v1/chat/completions
	within 5 output_has "$1" droverctl -j requests
}

serve ollama
run_drover
await 'the first client' is_served 127.0.0.2
await 'the second client' is_served 127.0.0.3

nft 'add table ip wall
    add chain ip wall in { type filter hook input priority 0; }
    add rule ip wall in ip saddr 127.0.0.3 tcp dport 11434 drop'
# The timeout spaces the attempts, which could otherwise be an SDK's retries.
for _ in 1 2 3; do
	chat 127.0.0.2 /chat/completions
	chat 127.0.0.3 /v1/chat/completions --max-time 3
done
expect 'the wrong path' grep '^127.0.0.2 .* 404' "$work/results"
expect 'a timeout' grep '^127.0.0.3 .* 000' "$work/results"

observe 30 notified .
known_limit 'an alert about the path' notified '[^1]/chat/completions'
known_limit 'an alert about the firewall' notified 'firewall'
reject 'a plan' proposed .
