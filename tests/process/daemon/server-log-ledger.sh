#!/bin/bash
# Direct clients send mixed requests, with swaps, cancellations and tool calls,
# to an imitation of Ollama 0.33 whose runners are real llama-servers.  No
# model, result or unmarked figure differs from the clients' ledger, and most
# tasks have their model; see tests/load/records.py.  Running requests show
# their phases, and the router of llama-server has its children's models.
#
# The optional arguments select a single run:
#	mock|ollama log|capture CLIENTS REQUESTS [late]
#	router
# "ollama" is the real one, and must be 0.33 or later.  "late" delays the
# standard error by 1 s.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
. "$tests/lib/capture-library.sh"
export DROVER_RUNTIME_DIRECTORY=$work/run

server=${2:-} late=${6:-} batch=500
records=(python3 -B "$DROVER_SOURCE/tests/load/records.py")
# pace.c gives the model a real one's speed, without using the CPU.
settings=("LD_PRELOAD=$DROVER_BUILD/tests/real-pace.so" "PACE=$work/pace"
    "PACE_REACHED=$work/pace-reached")

create_models() {
	local model
	for model in first second third; do
		# Models with the same weights would share a runner.
		truncate -s -4 "$work/model/agent.gguf"
		printf %.3s\\0 $model >>"$work/model/agent.gguf"
		HOME=$work OLLAMA_HOST=$real_url "$real/bin/ollama" create \
		    $model -f "$work/model/Modelfile" >"$work/create.log" 2>&1
	done
}

start_server() {
	local command
	real_port=$(free_port)
	real_url=http://127.0.0.1:$real_port log=$work/server-$real_port.log
	if [ "$server" = mock ]; then
		command=(env "${settings[@]}"
		    "OLLAMA_HOST=127.0.0.1:$real_port" python3 -B "$work/ollama"
		    serve 'first,second,third' max_loaded=2 slots=2
		    "llama_server=$real/bin/llama-server"
		    "weights=$work/model/agent.gguf")
	else
		real_command ollama "$real_port" "${settings[@]}" \
		    OLLAMA_MAX_LOADED_MODELS=2 OLLAMA_NUM_PARALLEL=2 \
		    OLLAMA_CONTEXT_LENGTH=4096 OLLAMA_FLASH_ATTENTION=0
		command=("$work/ollama-$real_port")
	fi
	if [ -n "$late" ]; then
		"${command[@]}" >>"$log" \
		    2> >("$tests/helpers/delay-lines" 1 >>"$log") &
	else
		"${command[@]}" >>"$log" 2>&1 &
	fi
	await 'Ollama to respond' answers_at "$real_url/api/version"
	[ "$server" = mock ] || create_models
}

# lists FILTER [JQ OPTION...]: the filter holds for the list of requests.
lists() {
	"$bin/droverctl" -j requests --since 1d --limit 0 >"$work/page" &&
	    jq -e "${@:2}" ".requests | $1" "$work/page"
}

# lists_probe MODEL: send a request, and succeed once any is listed.
lists_probe() {
	real_post /v1/chat/completions '{"model": "'"$1"'", "max_tokens": 1,
	    "messages": [{"role": "user", "content": "Hi"}]}'
	lists 'length > 0'
}

# start_node log|capture MODEL
start_node() {
	router_run 'backends:' '  - name: one' "    url: $real_url" \
	    "    log: $log"
	[ "$1" = log ] || await_capture one
	await 'the log to be followed' lists_probe "$2"
}

# send_batch CLIENTS FIRST COUNT: one page of the list holds a batch.
send_batch() {
	"${records[@]}" send "${DROVER_TEST_SEED:-1}" "$real_port" "$@" \
	    >"$work/batch"
	# Ollama never logs a request whose client leaves before it is scheduled.
	grep -ao ' 10\.0\.[0-9.]* |' "$log" | tr -d ' |' | jq -R . >"$work/logged"
	jq -c --slurpfile logged "$work/logged" '.may_lack_line = (.state ==
	    "cancelled" and (.key | IN($logged[]) | not))' "$work/batch" |
	    tee -a "$work/ledger" >"$work/sent"
	await 'the records' lists 'all(.state != "running") and [$sent[] |
	    select(.may_lack_line | not).key] - map(.key) == []' \
	    --slurpfile sent "$work/sent"
	jq -c '.requests[]' "$work/page" >>"$work/rows"
}

agrees_with_ledger() {
	"${records[@]}" judge "$1" "$2" "$work"/{ledger,rows,usage.log} \
	    >"$work/result.log" 2>&1
}

# With capture, the report omits the requests for an absent model.
counts_all() {
	"$bin/droverctl" -j usage --since 1d --by model >"$work/usage.log" &&
	    jq -e --slurpfile rows "$work/rows" '.total.requests -
	    .total.client_errors >= ($rows | map(select(.state != "refused")) |
	    unique_by(.id) | length)' "$work/usage.log"
}

# compare log|capture CLIENTS REQUESTS
compare() {
	local first
	for ((first = 0; first < $3; first += batch)); do
		send_batch "$2" $first $(($3 - first < batch ? $3 - first : batch))
	done
	await 'the usage report' counts_all
	agrees_with_ledger "$1" "$2" ||
	    fail "the records differ from the ledger: $(cat "$work/result.log")"
	cat "$work/result.log"
}

# ramble NAME PATH MODEL: start a request that lasts until its client is killed.
ramble() {
	start "$1" curl -sSN --noproxy '*' -o /dev/null "$real_url$2" \
	    -H "X-Forwarded-For: 10.1.0.$1" -d '{"model": "'"$3"'",
	    "messages": [{"role": "user", "content": "RAMBLE!!"}]}'
}

# runs FILTER: the filter holds for the running requests.
runs() {
	"$bin/droverstat" -1 -j -t request,request_progress >"$work/tables" &&
	    jq '.tables | INDEX(.request[]; .id) as $rows | .request_progress |
	    map($rows[.id] + . | .model |= rtrimstr(":latest"))' \
	    "$work/tables" >"$work/running.log" && jq -e "$1" "$work/running.log"
}

# check_phases log|capture
check_phases() {
	truncate -s 20 "$work/pace"
	ramble 1 /api/chat second
	await 'the first request to write' runs \
	    'map([.model, .phase]) == [["second", "writing"]]'
	ramble 2 /api/chat second
	await 'both requests to write' runs \
	    'map([.model, .phase]) == [range(2) | ["second", "writing"]]'
	[ "$1" = capture ] || return 0
	ramble 3 /api/chat second
	await 'the third request to wait behind the first' runs '
	    INDEX(.key) | .["10.1.0.3"] as $third | $third.phase == "waiting" and
	    $third.ahead == 2 and $third.behind == .["10.1.0.1"].id'
}

# run log|capture CLIENTS REQUESTS
run() {
	truncate -s 1 "$work/pace"
	start_server
	start_node "$1" absent
	compare "$@"
	[ "$2" -eq 1 ] || check_phases "$1"
}

check_router() {
	local model count=3
	mkdir "$work/children"
	ln "$work/model/agent.gguf" "$work/children/left.gguf"
	ln "$work/model/agent.gguf" "$work/children/right.gguf"
	real_several "$work/children"
	log=$work/server-$real_port.log
	start_node log left
	for model in left right left right; do
		real_post /v1/chat/completions '{"model": "'$model'", "messages":
		    [{"role": "user", "content": "RAMBLE!!"}],
		    "max_tokens": '$((++count))'}' >"$work/response.log"
	done
	await "the children's tasks" lists 'map(select(.state == "done" and
	    .tokens > 1)) | length == 4'
	lists 'map(select(.tokens > 1) | [.tokens, .model]) | sort == [[4, "left"],
	    [5, "right"], [6, "left"], [7, "right"]]' >/dev/null ||
	    fail "a task lacks its child's model: $(cat "$work/page")"
}

# The runs mostly wait, so they share the time.
run_all() {
	local each pids=() status=0
	for each in 'mock log 1 60' 'mock log 4 60' 'mock capture 4 40' router; do
		# shellcheck disable=SC2086 # a list of words
		bash "$0" "$bin" $each &
		pids+=($!)
	done
	for each in "${pids[@]}"; do
		wait "$each" || status=1
	done
	exit $status
}

real_install
[ $# -gt 1 ] || run_all
mkdir "$work/model"
python3 "$DROVER_SOURCE/tests/real/agent_model.py" "$work/model"
ln -s "$mock_program" "$work/ollama"
if [ "$server" = router ]; then
	check_router
else
	[ "$3" = log ] || start_capture
	run "${@:3:3}"
fi
