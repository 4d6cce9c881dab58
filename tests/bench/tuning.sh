#!/bin/bash
# Measure the benefit of tuning on a real llama-server with default options.
# tuning_LOAD is the goodput, in tokens of complete responses per second,
# relative to the defaults.  "lower" is the lower 95% confidence bound of the
# ratio.
#
# For each load, the values in knobs.def are tried one step at a time as the
# tuner does, but with six rounds per step and without droverd.  The result is
# then measured again next to the defaults, in pairs of alternating order, and
# no round is discarded.  In a round, all clients send a request at once.
#
# The loads are:
#	chat	       short requests, more than there are slots
#	agents	       the same with a shared prompt
#	documents      long prompts that are used once
#	crowd	       more clients than slots; only responses within the
#		       default routes[].ttft and tpot count
#	conversations  more chat histories than slots to cache them
#	beside	       chat, while other work uses half of the CPUs
#	confined       chat on half of the CPUs, as in a container
#	second	       chat, while a second llama-server is busy
#
# A round in which no response counts is scored as if one did.
#
# Usage: tuning.sh [--smoke].  The programs are taken from PATH.  TUNING_LOADS
# and TUNING_KNOBS select the loads and parameters, and TUNING_PAIRS is from 2
# to 10.  TUNING_MODEL is a GGUF file to use instead of a model with 17 million
# random weights.  TUNING_GIVEN adds options to both sides, for example one
# thread on a busy machine.  TUNING_SERVER replaces the tests' llama-server,
# which is built without vector instructions.
set -u
source=$(cd "$(dirname "$0")/../.." && pwd)
# Each load has a name, the number of clients, the token counts of the shared
# prompt, the history, the new input and the response, and an optional
# condition.
loads=('chat 16 0 0 4 12' 'agents 12 128 0 4 8' 'documents 4 0 0 64 4'
    'crowd 12 0 0 8 64 objective' 'conversations 8 0 192 4 8'
    'beside 4 0 0 4 12 neighbours' 'confined 4 0 0 4 12 confined'
    'second 4 0 0 4 12 second')
ttft_ms=1000 tpot_ms=60 rounds=6 half=$((($(nproc) + 1) / 2))
knobs=${TUNING_KNOBS:-slots threads batch kv} pairs=${TUNING_PAIRS:-10}
[ "${1:-}" != --smoke ] || loads=('smoke 2 0 2 4 2 objective') knobs=threads \
    pairs=2 rounds=1
set -- "$(dirname "$(command -v droverd)")"
. "$source/tests/process/lib/library.sh"
export DROVER_SOURCE=$source
. "$source/tests/process/lib/real.sh"
real_install
server=${TUNING_SERVER:-$real/bin/llama-server}
model=${TUNING_MODEL:-$work/small.gguf}
if [ -z "${TUNING_MODEL:-}" ]; then
	sed 's/large: \[.*\]/large: [512, 2048, 4, 8]/' \
	    "$source/tests/real/model.mjs" >"$work/model.mjs"
	"$real/node" "$work/model.mjs" "$model" large
fi

is_settled() {
	gone "$last" || answers_at "http://127.0.0.1:$port/health"
}

# serve OPTION...: start a server and set port and last.  Fails if it exits.
serve() {
	port=$(free_port)
	# shellcheck disable=SC2086
	start "server-$port" "${confine[@]}" "$server" --offline --port "$port" \
	    -m "$model" ${TUNING_GIVEN:-} "$@"
	await_within 600 'llama-server to serve or to end' is_settled
	! gone "$last" || return 1
	# The first round loads the model and caches the shared prompts.
	answer=1 round "$port" >/dev/null
}

end_server() {
	kill "$1"
	wait "$1" || true
}

letters() {
	tr -dc '[:lower:]' </dev/urandom | head -c "$1"
}

# round PORT: run one round and print its goodput.  Each letter is one token.
# The time to first token is the total time minus the generation time.
round() {
	local asks=() begin end i took
	rm -f "$work"/answer.*
	for i in $(seq "$clients"); do
		asks+=(--next --noproxy '*' -o "$work/answer.$i"
		    -w "$i %{time_total}\n" -d "{\"prompt\":
		    \"$common${histories[i]}$(letters "$own")\",
		    \"n_predict\": $answer}" "http://127.0.0.1:$1/completion")
	done
	begin=$EPOCHREALTIME
	curl --no-progress-meter --parallel --parallel-immediate "${asks[@]:1}" \
	    >"$work/times"
	end=$EPOCHREALTIME
	while read -r i took; do
		echo "[$took, $(<"$work/answer.$i")]"
	done <"$work/times" | jq -s --arg besides "$besides" "map(select(
	    .[1].tokens_predicted == $answer and (\$besides != \"objective\" or
	    (1000 * .[0] - .[1].timings.predicted_ms <= $ttft_ms and
	    .[1].timings.predicted_per_token_ms <= $tpot_ms)))) |
	    ([length, 1] | max) * $answer / (${end/,/.} - ${begin/,/.})"
}

# score PORT: print the geometric mean of the rounds of one step.
score() {
	for _ in $(seq "$rounds"); do
		round "$1"
	done | jq -s 'map(log) | add / length | exp'
}

start_neighbours() {
	local i
	for i in $(seq "$half"); do
		start "neighbour-$i" sha256sum /dev/zero
		neighbours+=("$last")
	done
}

start_second() {
	serve || fail 'llama-server does not start'
	neighbours+=("$last")
	start second-client curl --no-progress-meter --noproxy '*' -o /dev/null \
	    -d '{"prompt": "a", "n_predict": 64}' \
	    "http://127.0.0.1:$port/completion?[1-1000000]"
	neighbours=("$last" "${neighbours[@]}")
}

# Print the server options for the current values.
options() {
	local knob
	for knob in "${!value[@]}"; do
		printf '%s %s ' "$(field_of "$knob" 4)" "${value[$knob]}"
		[ "$knob" != slots ] || printf '%s ' --kv-unified
	done
}

# field_of KNOB N: print field N of the row in knobs.def, split at quotes.
field_of() {
	grep -A1 "^KNOB([A-Z]*, \"$1\"" "$source/include/drover/tables/knobs.def" |
	    tr -d '\n' | cut -d '"' -f "$2"
}

# beyond KNOB cat|tac: print the values above (cat) or below (tac) the default.
beyond() {
	local usual
	case $1 in
	slots)		usual=$slots ;;
	threads)	usual=$(nproc) ;;
	*)		usual=$(field_of "$1" 10) ;;
	esac
	{ field_of "$1" 12 | tr ' ' '\n'; echo "$usual"; } |
	    if [ "$1" = kv ]; then uniq; else sort -nu; fi | "$2" |
	    sed "0,/^$usual\$/d"
}

# walk KNOB cat|tac: keep stepping while each step gains 2%.  Fails if none did.
walk() {
	local next kept='' got
	for next in $(beyond "$1" "$2"); do
		[ "$1" != threads ] || [ "$next" -le "$(nproc)" ] || break
		[ "$1" != slots ] || [ "$next" -le "$clients" ] || break
		value[$1]=$next
		# shellcheck disable=SC2046
		serve $(options) || break
		got=$(score "$port")
		end_server "$last"
		echo "$name: $1=$next: $got" >&2
		awk "BEGIN { exit !($got > 1.02 * $best) }" || break
		best=$got kept=$next
	done
	value[$1]=$kept
	[ -n "$kept" ] || { unset "value[$1]"; return 1; }
}

measure() {
	local i
	for i in $(seq "$pairs"); do
		if [ $((i % 2)) -eq 0 ]; then
			tuned=$(round "$port") usual=$(round "$usual_port")
		else
			usual=$(round "$usual_port") tuned=$(round "$port")
		fi
		echo "[$tuned, $usual]"
	done
}

# The bound uses Student's t distribution (97.5%) on the log ratios.
report() {
	jq -sc --arg name "tuning_$name" --arg options "$(options)" '
	    def mean: add / length; def short: . * 100 | round / 100;
	    map(.[0] / .[1] | log) as $logs | ($logs | mean) as $mean |
	    ($logs | map(pow(. - $mean; 2)) | add / (length - 1) / length |
	    sqrt) as $error |
	    [12.71, 4.30, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26][length - 2]
	    as $t | {$name, value: (map(.[0]) | mean | short), unit: "tokens/s",
	    peer: (map(.[1]) | mean | short), ratio: ($mean | exp | short),
	    lower: ($mean - $t * $error | exp | short), $options}'
}

declare -A value
for load in "${loads[@]}"; do
	read -r name clients shared past own answer besides <<<"$load"
	[[ " ${TUNING_LOADS:-$name} " = *" $name "* ]] || continue
	common=$(letters "$shared") value=() histories=() neighbours=() confine=()
	for client in $(seq "$clients"); do
		histories[client]=$(letters "$past")
	done
	case $besides in
	neighbours)	start_neighbours ;;
	second)		start_second ;;
	confined)	confine=(taskset -c "0-$((half - 1))") ;;
	esac
	serve || fail 'llama-server does not start'
	usual_port=$port usual_pid=$last
	slots=$(curl -sS --noproxy '*' "http://127.0.0.1:$port/slots" | jq length)
	best=$(score "$port")
	echo "$name: defaults: $best" >&2
	for knob in $knobs; do
		walk "$knob" cat || walk "$knob" tac || true
	done
	# shellcheck disable=SC2046
	serve $(options) || fail "llama-server does not start with $(options)"
	measure >"$work/pairs"
	cat "$work/pairs" >&2
	report <"$work/pairs"
	for pid in "$last" "$usual_pid" "${neighbours[@]}"; do
		end_server "$pid"
	done
done
