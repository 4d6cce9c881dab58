#!/bin/bash
# What the knobs are worth on a real llama-server that is given nothing but its
# model: tuning_LOAD is the goodput, in tokens of whole answers a second, against
# that of its defaults; lower is the lower 95 % bound of the ratio.
#
# For each load the values of knobs.def are walked as the tuner does, a step at a
# time, but by six rounds each, and without droverd.  What that ends with is then
# measured anew beside the defaults, in pairs that take turns in going first; no
# round is left out.  In a round all clients ask at once.
#
# The loads, and why the defaults might serve them badly:
#	chat		short requests, more than there are slots
#	agents		the same with a prompt that all share
#	documents	prompts that are read once
#	crowd		more people than slots, who wait for the first token: only
#			answers within the defaults of routes[].ttft and tpot count
#	conversations	more histories than slots to keep them
#	beside		chat, while other work keeps half of the processors busy
#	confined	chat, with half of the processors, as in a container
#	second		chat, while a second llama-server works without a pause
# A round in which no answer counts is taken for one with a single such answer.
#
# Usage: tuning.sh [--smoke]; the programs are taken from PATH.  TUNING_LOADS are
# those that are run, TUNING_KNOBS those that are walked, TUNING_PAIRS is from 2
# to 10, TUNING_MODEL a GGUF file in the place of one of 17 million random
# weights.  TUNING_GIVEN are options for both sides: on a busy machine several
# threads only wait for each other.  TUNING_SERVER is a llama-server in the place
# of that of the tests, which is built without vector instructions.
set -u
source=$(cd "$(dirname "$0")/../.." && pwd)
# Name, clients; tokens of the prompt that all share, of the history of each, of
# what is new, of an answer; and what else holds.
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

# serve OPTION...: sets port and last; false: it does not start so.
serve() {
	port=$(free_port)
	# shellcheck disable=SC2086
	start "server-$port" "${confine[@]}" "$server" --offline --port "$port" \
	    -m "$model" ${TUNING_GIVEN:-} "$@"
	await 600 'llama-server to serve or to end' is_settled
	! gone "$last" || return 1
	# The first round reads the model, and the prompts that stay.
	answer=1 round "$port" >/dev/null
}

end_server() {
	kill "$1"
	wait "$1" || true
}

letters() {
	tr -dc '[:lower:]' </dev/urandom | head -c "$1"
}

# round PORT: its goodput.  Each letter is a token.  What a server did not spend
# on the tokens of an answer has passed before the first.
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

# score PORT: of a step, the geometric mean of its rounds.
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

# The options for the values that are set.
options() {
	local knob
	for knob in "${!value[@]}"; do
		printf '%s %s ' "$(field_of "$knob" 4)" "${value[$knob]}"
		[ "$knob" != slots ] || printf '%s ' --kv-unified
	done
}

# field_of KNOB N: of its row in knobs.def, cut at the quotes.
field_of() {
	grep -A1 "^KNOB([A-Z]*, \"$1\"" "$source/include/drover/tables/knobs.def" |
	    tr -d '\n' | cut -d '"' -f "$2"
}

# beyond KNOB cat|tac: its values above, or below, the default.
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

# walk KNOB cat|tac: as long as a step gains 2 %; false: none did.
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

# Student's t for 97.5 %, by degrees of freedom, of the logarithms.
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
