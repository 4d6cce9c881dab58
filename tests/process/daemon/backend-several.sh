#!/bin/bash
# A real llama-server has several models and loads one at a time.  drover shows
# which one is loaded, loads none by probing, and routes requests for each.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"
real_install

mkdir "$work/models"
for model in one two 'three of a kind'; do
	ln -s "$real/tiny.gguf" "$work/models/$model.gguf"
done
port=$(free_port)
start server "$real/bin/llama-server" --offline --host 127.0.0.1 \
    --port "$port" --models-dir "$work/models" --models-max 1 -c 2048 -np 2 \
    -t 1 --metrics
real_url=http://127.0.0.1:$port
await "llama-server to be ready" answers_at "$real_url/health"

# shows TABLE CONDITION: succeed if a row of the table matches.
shows() {
	"$bin/droverstat" -1 -d "$work/run" -j -t "$1" | jq -e \
	    ".tables.$1[] | select($2)" | grep -q .
}
# Print the models that the server itself reports as loaded.
loaded() {
	curl -sS --noproxy '*' "$real_url/v1/models" | jq -r '.data[] |
	    select(.status.value == "loaded") | .id'
}
complete() {
	curl -sS --noproxy '*' --max-time 120 "$router/v1/completions" \
	    -H 'Content-Type: application/json' -d "{\"model\": \"$1\",
	    \"prompt\": \"on we go\", \"max_tokens\": $2}"
}
answers() {
	complete "$1" 4 | grep -q '"finish_reason"'
}

router_run 'backends:' '  - name: many' "    url: $real_url"
await "its models" shows backend '.models_stored == 3 and
    .models_loaded == 0 and .state == "up" and .kind == "llama-server"'
shows model '.name == "one" and .state == "stored"' ||
    fail "model one is not shown as stored"
[ -z "$(loaded)" ] || fail "$(loaded) was loaded without a request"

for model in one 'three of a kind' two; do
	await "a response from $model" answers "$model"
	[ "$(loaded)" = "$model" ] || fail "$(loaded) is loaded, not $model"
	# Keep the server busy until that is noticed.
	rm -f "$work/seen"
	while [ ! -e "$work/seen" ]; do
		complete "$model" 250 >"$work/long.log"
		grep -q '"completion_tokens":250' "$work/long.log" || exit 1
	done &
	long=$!
	await "$model to be loaded and busy" shows backend \
	    '.models_loaded == 1 and .slots_busy == 1 and .slots_total == 2
	    and .tokens > 0'
	await "$model loaded" shows model \
	    ".name == \"$model\" and .state == \"loaded\" and .context > 0"
	touch "$work/seen"
	wait "$long" || fail "$model was cut off: $(cat "$work/long.log")"
done
