#!/bin/bash
# One client sends invalid requests to a real Ollama and a real llama-server,
# most of which get a 5xx status, while another client sends valid ones.  All
# valid requests succeed, and no backend is blamed or restarted, although the
# policy would allow it.  DROVER_SECONDS sets the duration (default 12).
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
command -v jq >/dev/null || skip "jq is not installed"
real_install
take_ports
llama=$port_base
# Servers that drover started outlive it.
cleanup_test() {
	local pid
	for pid in $(pgrep -x ollama); do
		! grep -qs "OLLAMA_MODELS=$work/" "/proc/$pid/environ" ||
		    kill -KILL "$pid"
	done
	pkill -KILL -f -- "--port $llama " || true
}
ctl=$bin/droverctl
export DROVER_RUNTIME_DIRECTORY=$work/run
seconds=${DROVER_SECONDS:-12}

# Let drover start both servers, so that it could restart them.
real_start ollama $((port_base + 1))
real_models tiny vectors
kill "$real_pid"
await "the server exits" gone "$real_pid"
ollama=$real_port
real_command llama-server "$llama"
sed -i "s/--alias tiny/--alias small/" "$work/llama-server-$llama"
router=$((port_base + 2))
cat >"$work/drover.conf" <<END
node:
  name: n1
cluster:
  listen: ""
backend:
  discover: false
  probe_interval: 500ms
backends:
  - name: ollama
    url: http://127.0.0.1:$ollama
    command: $work/ollama-$ollama
  - name: llama
    url: http://127.0.0.1:$llama
    command: $work/llama-server-$llama
router:
  peers: ""
  listen: 127.0.0.1:$router
policies:
  - name: by-itself
    stage: auto
    allow: backend.restart model.unload
END
mkdir -m 0700 "$work/run" "$work/state"
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
droverd=$last

# post PATH JSON: print the status, and save the response in a per-process file.
post() {
	curl -sS --noproxy '*' --max-time 60 -o "$work/answer.$BASHPID" \
	    -w '%{http_code}\n' "http://127.0.0.1:$router$1" -d "$2"
}
good() {
	post /api/generate '{"model": "tiny", "prompt": "a",
	    "options": {"num_predict": 2}}'
	post /v1/chat/completions '{"model": "small", "max_tokens": 2,
	    "stream": true, "messages": [{"role": "user", "content": "a"}]}'
}
both_answer() {
	[ "$(good | sort -u)" = 200 ]
}
await "both backends to respond" both_answer

picture='data:image/png;base64,iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=='
words=$(printf 'word %.0s' $(seq 9000))
cat >"$work/wrong" <<END
/api/generate	{"model":"tiny","prompt":"a","options":{"num_predict":"four"}}
/v1/embeddings	{"model":"small","input":"a"}
/api/chat	{"model":"tiny","messages":[{"role":"user","content":"a"}],"format":"xml"}
/v1/chat/completions	{"model":"small","messages":[{"role":"user","content":[{"type":"image_url","image_url":{"url":"$picture"}}]}]}
/api/generate	{"model":"tiny","prompt":"a","template":"{{ .Nope"}
/v1/completions	{"model":"small","prompt":"$words"}
/api/embed	{"model":"vectors","truncate":false,"input":"$words"}
/api/generate	{"model":"tiny","prompt":"a","images":["!!"]}
/v1/embeddings	{"model":"tiny","input":{"a":1}}
END
# Send two invalid requests per second, and abandon a stream after every tenth.
# The stream does not go to Ollama, because 0.24 may hang after a disconnect
# even without a router.
wrong() {
	local path body i=0
	while read -r path body; do
		post "$path" "$body" >>"$work/wrong.status" &
		sleep 0.5
		i=$((i + 1))
		[ $((i % 10)) -ne 0 ] || curl -s --noproxy '*' --max-time 0.2 \
		    "http://127.0.0.1:$router/v1/completions" -d '{
		    "model": "small", "prompt": "a", "stream": true,
		    "max_tokens": 2000}' >/dev/null || true
	done
	wait
}
for _ in $(seq $((seconds / 4 + 1))); do
	cat "$work/wrong"
done | head -n $((2 * seconds)) >"$work/all"
wrong <"$work/all" &
until gone $!; do
	good >>"$work/good.status" ||
	    fail "a valid request failed: $("$ctl" requests | tail -n 40)
$("$bin/droverstat" -t route) $("$bin/droverstat" -t queue)"
	sleep 1
done
wait $!

[ "$(sort -u "$work/good.status")" = 200 ] ||
    fail \
    "wrong statuses for valid requests: $(sort "$work/good.status" | uniq -c)"
[ "$(grep -c '^5' "$work/wrong.status")" -ge "$seconds" ] ||
    fail "invalid requests: $(sort "$work/wrong.status" | uniq -c)"
"$bin/droverstat" -j -t route | jq -e '.tables.route | length >= 2 and
    all(.failures == 0 and .breaker == "closed")' >/dev/null ||
    fail "a backend is blamed: $("$bin/droverstat" -t route)"
# has_none faults|plans: ignore those that concern the test machine itself.
has_none() {
	"$ctl" -j "$1" | jq -e --arg rows "$1" '.[$rows] | all(.class |
	    test("^(node|disk|net|gpu|predicted)[.]"))' >/dev/null
}
has_none faults || fail "unexpected fault: $("$ctl" faults)"
has_none plans || fail "unexpected plan: $("$ctl" plans)"
await "the server's error to be in the access log" grep -q \
    'on n1: option .*must be of type integer' "$work/state/access.log"
echo "$(wc -l <"$work/good.status") good, $(sort "$work/wrong.status" |
    uniq -c | tr -s ' \n' ' ') wrong"
kill -TERM "$droverd"
await "droverd exits" gone "$droverd"
