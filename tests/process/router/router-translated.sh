#!/bin/bash
# A prompt of many megabytes in the API of Ollama, for a model that only a
# llama-server has: while it is translated, others are answered at once, and
# their backend is not taken for one that fails.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

mock b001 $((port_base + 1)) -s 64
mock b002 $((port_base + 2)) -s 64 -k llama-server -m large
cat >"$work/drover.conf" <<END
cluster:
  listen: ""
backend:
  discover: false
backends:
  - name: b001
    url: http://127.0.0.1:$((port_base + 1))
    kind: ollama
  - name: b002
    url: http://127.0.0.1:$((port_base + 2))
    kind: llama-server
router:
  peers: ""
  listen: 127.0.0.1:$router_port
  workers: 1
END
start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
await 30 "the router answers" answers "$router_port"

# ask_large FILE: its status.
ask_large() {
	curl -sS --max-time 60 -o "$work/large.answer" -w '%{http_code}' \
	    -H 'Content-Type: application/json' --data-binary "@$1" \
	    "http://127.0.0.1:$router_port/api/chat"
}
echo '{"model": "large", "messages": [{"role": "user", "content": "a"}]}' \
    >"$work/small.json"
small_answers() {
	[ "$(ask_large "$work/small.json")" = 200 ]
}
await 30 "the llama-server to be known" small_answers

python3 - "$work/large.json" <<'END'
import json
import sys
messages = [{"role": "user", "content": "how are you"}] * 600000
with open(sys.argv[1], "w", encoding="ascii") as body:
    json.dump({"model": "large", "messages": messages}, body)
END
load others -i 1000 -r 100 -t 6 -1 "$router_port" &
others=$!
started="$started $others"
await_load b001
status=$(ask_large "$work/large.json")
[ "$status" = 200 ] || fail "status $status: $(head -c 300 "$work/large.answer")"
wait $others || fail 'the load ended'
cat "$work/others.json"
expect others '.answered == .asked'
expect others '.first_p99 < 500000'
"$bin/droverstat" -d "$work/run" -j -t route | jq -e '[.tables.route[] |
    select(.breaker != "closed" or .failures > 0)] | length == 0' \
    >/dev/null || fail 'a sound backend is taken for one that fails'
