# Functions for the tuning tests, which use the shortest possible measurement
# windows.  Source this file after library.sh.
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
# shellcheck disable=SC2034 # for the tests
tuning=('policies:' '  - name: tune' '    class: tune.*' '    stage: auto'
    'fault_tolerance:'
    '  self_healing: {healing_interval: 10s, monitoring_interval: 1s}'
    '  predictive_detection: {prediction_interval: 10s}'
    '  config_adaptation: {interval: 100s}')

# entry NAME PORT COMMAND [KNOBS]: print an entry for the "backends" section.
# $kind selects the type of server.
entry() {
	printf '  - {name: %s, url: "http://127.0.0.1:%s", kind: %s, ' "$1" "$2" \
	    "${kind:-llama-server}"
	printf 'command: "%s", tune: "%s"}' "$3" "${4:-}"
}

# trial FILTER: succeed if the first trial matches the filter, and save it in
# $work/trial.
trial() {
	{ ask n1 plans; ask n1 'plans?ended=yes'; } | jq -se "[.[].plans[] |
	    select(.class == \"tune.trial\")] | min_by(.id) |
	    select(. != null) | select($1)" >"$work/trial"
}

# slots_are PORT COUNT: succeed if the server reports COUNT slots.
slots_are() {
	curl -fsS --noproxy '*' --max-time 30 "http://127.0.0.1:$1/slots" |
	    jq -e "length == $2"
}

# route_is FILTER: succeed if n1's route to the backend "tuned" matches.
route_is() {
	"$bin/droverstat" -d "$work/n1/run" -j -t route | jq -e \
	    ".tables.route[] | select(.backend == \"tuned\") | $1" >/dev/null
}

# mock_trio KNOBS OPTION...: start three mocks with two slots each, outside
# drover's control.  The backend "tuned" belongs to n2, a non-member node.
mock_trio() {
	local knobs=$1 name lines=()
	shift
	for name in tuned peer third; do
		port=$(free_port)
		start "$name" "$DROVER_BUILD/tests/mock-backend" \
		    -k llama-server -s 2 "$@" "$port"
		lines+=("$(entry "$name" "$port" '' "$knobs")")
		knobs=
	done
	found_cluster "${tuning[@]}" 'backends:' "${lines[@]:1}"
	seat=--plain join_node n2 "${tuning[@]}" 'backends:' "${lines[0]}"
	await_keys 2
	await 'all backends to serve' has n1 models \
	    '[.models[] | select(.state == "loaded")] | length == 3'
}

# Send more requests than n1 has slots, and succeed if n2 serves one of them.
reaches_tuned() {
	output_has '^200 n2/tuned' curl -sS --noproxy '*' --max-time 60 \
	    --parallel --parallel-immediate \
	    -w '\n%{http_code} %header{drover-backend}\n' \
	    "http://$(router_of n1)/v1/completions#[1-8]" \
	    -d '{"model": "mock", "prompt": "a", "max_tokens": 8}'
}

# mock_load CLIENTS [GAP_MS]: send requests to n1 until end_mock_load.
mock_load() {
	local router
	router=$(router_of n1)
	# n2 rejects other routers for a moment after it has joined.
	await_within 120 'n1 to reach the backend on n2' reaches_tuned
	start load "$DROVER_BUILD/tests/open-load" -c "$1" -t 600 -T 60 -k 4 \
	    -g "${2:-25}" -p /v1/completions -o "$work/answers" "${router#*:}"
	load=$last
}

# Stop the load and check that no request failed.  The last line of its output
# may be incomplete.
end_mock_load() {
	kill "$load"
	head -n -1 "$work/answers" >"$work/whole"
	[ -s "$work/whole" ] || fail 'no request was logged'
	no_match -v ' answered ' "$work/whole" || fail 'requests were lost'
}

# real_pair KNOBS: let n1 start two llama-servers and tune the one at $port.
# Clients send requests until await_answers.
real_pair() {
	local peer server
	real_install
	port=$(free_port) peer=$(free_port)
	server="$real/bin/llama-server --offline -m $real/tiny.gguf"
	server="$server --alias tiny -c 1024 -np 1 -t 1 --metrics --port"
	found_cluster "${tuning[@]}" 'backends:' \
	    "$(entry tuned "$port" "$server $port" "$1")" \
	    "$(entry peer "$peer" "$server $peer")"
	ask_pair
}

# ollama_pair KNOBS: like real_pair, with two Ollamas that share their models.
ollama_pair() {
	local peer each
	real_install
	port=$(free_port) peer=$(free_port)
	real_command ollama "$port"
	real_command ollama "$peer"
	found_cluster "${tuning[@]}" 'backends:' \
	    "$(kind=ollama entry tuned "$port" "$work/ollama-$port" "$1")" \
	    "$(kind=ollama entry peer "$peer" "$work/ollama-$peer")"
	for each in "$port" "$peer"; do
		real_url=http://127.0.0.1:$each
		await 'Ollama to respond' answers_at "$real_url/api/version"
		real_has tiny || real_models tiny
		real_post /api/generate '{"model": "tiny"}' >/dev/null
	done
	# Make requests queue up.  Use more clients than the router admits to
	# two Ollamas with unknown slot counts, and responses that take longer
	# than starting the next request.
	tokens=64 ask_pair e f g h i j k l
}

# ask_pair [NAME...]: start four clients, and one more for each NAME.
ask_pair() {
	local name
	await 'both backends to serve' has n1 models \
	    '[.models[] | select(.state == "loaded")] | length == 2'
	touch "$work/asking"
	for name in a b c d "$@"; do
		start "$name" ask_on "$name"
		askers="${askers:-} $last"
	done
}

ask_on() {
	while [ -e "$work/asking" ]; do
		curl -sS --noproxy '*' --max-time 100 \
		    -w '\n%{http_code} %header{drover-backend}\n' \
		    "http://$(router_of n1)/v1/completions?[1-10]" -d "{\"model\":
		    \"tiny\", \"prompt\": \"$1 $RANDOM\", \"max_tokens\":
		    ${tokens:-8}}" |
		    grep -E '^[0-9]{3} ' || true
	done >"$work/$1.answers"
}

answers_of_tuned() {
	cat "$work"/?.answers | grep -c '^200 n1/tuned'
}
has_answered_since() {
	[ "$(answers_of_tuned)" -gt $(($1 + 40)) ]
}

# await_answers: wait until the tuned backend serves again, stop the clients,
# and check that no request failed.
await_answers() {
	await 'the tuned backend to serve again' \
	    has_answered_since "$(answers_of_tuned)"
	rm "$work/asking"
	# shellcheck disable=SC2086
	wait $askers
	no_match -qv '^200' "$work"/?.answers ||
	    fail "requests were lost: $(sort "$work"/?.answers | uniq -c)"
}

# command_of NODE BACKEND: print the command line of a backend that drover
# started.
command_of() {
	local pid
	read -r pid _ <"$work/$1/state/effector/children/$2"
	tr '\0' ' ' <"/proc/$pid/cmdline"
}
