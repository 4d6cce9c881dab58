#!/bin/bash
# Three real llama-servers serve chats and completions under load, and are
# killed in turn.  Each client gets the same text as without the kill, each
# token once, and the token counts of the whole response.  DROVER_RESUME_KILLS
# sets the number of kills; 50 suits a nightly run.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

command -v jq >/dev/null || skip "jq is not installed"
real_install
kills=${DROVER_RESUME_KILLS:-3}
clients=4

# The template of a real model ends with a separate token.
end='--chat-template "{% for m in messages %}{{ m.content }}
{% endfor %}"'
backends=('backends:')
for i in 0 1 2; do
	real_start llama-server 0 "$end"
	ports[i]=$real_port
	pids[i]=$real_pid
	backends+=("  - name: b$i" "    url: $real_url")
done
router_run "${backends[@]}"

# rules I: print sampling options that make the output deterministic.  A random
# model's output depends on rounding, which depends on the other requests in the
# batch.  So each client has its own ranking of the letters, as tokens with a
# leading space, and gets the first that is not among the last 25 tokens.
rules() {
	jq -nc --argjson step $((2 * $1 + 1)) '{stream: true, temperature: 0,
	    ignore_eos: true, presence_penalty: 100000, repeat_last_n: 25,
	    stream_options: {include_usage: true}, logit_bias:
	    [range(26) | [260 + 2 * ., 1000 + 50 * (. * $step % 26)]]}'
}
for i in $(seq "$clients"); do
	client_rules[i]=$(rules "$i")
done

# ask URL I TOKENS: print the response for client I.
ask() {
	local same=${client_rules[$2]:1:-1}
	if [ $(($2 % 2)) = 0 ]; then
		curl -sSN --noproxy '*' --max-time 60 \
		    "$1/v1/chat/completions" -d "{\"model\": \"tiny\", $same,
		    \"max_tokens\": $3, \"messages\": [
		    {\"role\": \"user\", \"content\": \"on we go, $2\"}]}"
	else
		curl -sSN --noproxy '*' --max-time 60 "$1/v1/completions" \
		    -d "{\"model\": \"tiny\", $same, \"max_tokens\": $3,
		    \"prompt\": \"on we go, $2\"}"
	fi
}
# Print each token, the finish reason and the token counts, one per line.
tokens() {
	grep -v '^data: \[DONE\]' "$1" | sed -n 's/^data: //p' | jq -c '
	    (.choices[0] | (.delta.content // .text // empty), .finish_reason //
	    empty), (.usage // empty | del(.prompt_tokens_details))'
}
is_whole() {
	tail -n 2 "$1" | grep -q '^data: \[DONE\]' && tokens "$1" |
	    cmp - "$2"
}

length=300
for i in $(seq "$clients"); do
	ask "$real_url" "$i" "$length" >"$work/first"
	tokens "$work/first" >"$work/expected$i"
done
await 'the router to respond' output_has DONE ask "$router" 1 1

# Send requests until $work/quiet exists.
client() {
	local n=0
	until [ -e "$work/quiet" ]; do
		n=$((n + 1))
		ask "$router" "$1" "$length" >"$work/answer$1" ||
		    echo "client $1, answer $n: curl ended with $?"
		is_whole "$work/answer$1" "$work/expected$1" || {
			echo "client $1, answer $n is another"
		}
		echo "$n" >"$work/next$1"
		mv "$work/next$1" "$work/count$1"
	done >>"$work/complaints" 2>&1
}
for i in $(seq "$clients"); do
	start "client$i" client "$i"
	under="${under:-} $last"
done

# A response is resumed only once, so let every client finish one before the
# next backend is killed.
has_more() {
	[ "$(cat "$work/count$1")" -gt "$2" ]
}
all_have_more() {
	local i count
	for i in $(seq "$clients"); do
		count=$(cat "$work/count$i" 2>/dev/null || echo 0)
		await "another response for client $i" has_more "$i" "$count"
	done
}
has_work() {
	curl -fsS --noproxy '*' "http://127.0.0.1:$1/slots" |
	    jq -e 'any(.[]; .is_processing)'
}
resumed() {
	grep -c '"resumed":' "$work/state/access.log"
}
are_hashed() {
	"$bin/droverstat" -1 -d "$work/run" -j -t fingerprint |
	    jq -e '.tables.fingerprint | length == 3 and all(.weights != "")'
}
await 'the model files to be hashed' are_hashed
# A backend can resume a response only if the router is already using it.
for one in 0 1 2; do
	await "a request on b$one" has_work "${ports[one]}"
done
# A response may end before the kill, so allow a few extra kills.
killed=0
while [ $killed -lt "$kills" ] ||
    { [ "$(resumed)" = 0 ] && [ $killed -lt $((kills + 6)) ]; }; do
	killed=$((killed + 1))
	one=$((killed % 3))
	await "a request on b$one" has_work "${ports[one]}"
	kill -KILL "${pids[one]}"
	wait "${pids[one]}" 2>/dev/null || true
	"$work/llama-server-${ports[one]}" >>"$work/again-$one" 2>&1 &
	pids[one]=$!
	started="$started ${pids[one]}"
	await "b$one to be back" answers_at \
	    "http://127.0.0.1:${ports[one]}/health"
	await "b$one to be in use again" has_work "${ports[one]}"
	all_have_more
done
touch "$work/quiet"
# shellcheck disable=SC2086
wait $under
[ ! -s "$work/complaints" ] || fail "$(head "$work/complaints")"
await 'a resumed response in the log' resumed
echo "$killed kills, $(cat "$work"/count* | paste -sd+ | bc) answers," \
    "$(resumed) of them of several backends"
