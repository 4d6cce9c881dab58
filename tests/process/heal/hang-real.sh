#!/bin/bash
# A hung real model server is detected whatever its clients do, and a server
# that is processing a long prompt is left alone.
#
# Usage: hang-real.sh PROGRAMS [-s SERVERS] [-f FAULTS] [-c CALLERS] [-n TRIALS]
#	SERVERS	ollama, old-ollama, llama-server
#	FAULTS	stop (stop the server), runner (stop the engine),
#		wait (deadlock), loop (endless loop),
#		prompt (a long prompt, which is not a fault),
#		expiry (a long prompt that outlasts OLLAMA_KEEP_ALIVE)
#	CALLERS	retry, leave (give up after 4 s and retry), none
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
shift
servers='ollama llama-server' faults='stop runner wait loop'
callers='retry' trials=1
while getopts s:f:c:n: option; do
	case $option in
	s)	servers=$OPTARG ;;
	f)	faults=$OPTARG ;;
	c)	callers=$OPTARG ;;
	n)	trials=$OPTARG ;;
	*)	exit 64 ;;
	esac
done
hang=$DROVER_BUILD/tests/real-hang
[ -x "$hang" ] || not_applicable "code that hangs is for x86-64 only"
command -v jq >/dev/null || skip "jq is not installed"
real_install
export DROVER_RUNTIME_DIRECTORY=$work/run
mkdir -m 0700 "$work/run" "$work/state"

cleanup_test() {
	[ -z "${engine:-}" ] || kill -KILL "$engine" 2>/dev/null || true
	# Kill the runners of servers that have exited.
	pkill -KILL -f "$work/ollama-models" || true
}

now_ms() {
	echo $(($(date +%s%N) / 1000000))
}

# ask SECONDS TOKENS [PROMPT]: send a request with that timeout.
ask() {
	printf '{"model":"%s","prompt":"%s","options":{"num_predict":%s}}' \
	    "$model" "${3:-a b c}" "$2" |
	    curl -sSN --noproxy '*' --max-time "$1" "$router/api/generate" \
	    -d @- 2>/dev/null
}

# Send requests until $work/quiet exists.
call() {
	until [ -e "$work/quiet" ]; do
		case $1 in
		retry)	ask 100 5 || true ;;
		leave)	ask 4 5 || true ;;
		esac >/dev/null
	done
}

engine_of() {
	case $1 in
	*ollama)	pgrep -P "$real_pid" -f 'runner --model' | head -n 1 ;;
	*)	echo "$real_pid" ;;
	esac
}

# Print the text of the backend.stuck fault.  This is polled for minutes, so jq
# is started only when there is such a fault.
stuck() {
	local faults
	faults=$("$bin/droverctl" -j faults)
	[[ $faults = *'"backend.stuck"'* ]] && jq -r '.faults[] |
	    select(.class == "backend.stuck" and .state != "cleared") |
	    .text' <<<"$faults" | grep .
}

up() {
	"$bin/droverctl" -j backends | jq -e '.backends[0].state == "up"'
}

# inject FAULT CALLER: inject a fault.  A deadlock or a loop needs a computing
# engine, so a long response is started first.  The caller starts after that
# response, so that the two do not compete for the only slot.
inject() {
	if [ "$1" = wait ] || [ "$1" = loop ]; then
		rm -f "$work/answer.log"
		ask 330 400 >"$work/answer.log" &
		await_within 120 "the server generates tokens" \
		    grep -q response "$work/answer.log"
	fi
	[ "$2" = none ] || start caller call "$2"
	case $1 in
	stop)	kill -STOP "$real_pid" ;;
	runner)	kill -STOP "$engine" ;;
	wait|loop)
		"$hang" "$engine" "$1" >"$work/hang.log" ||
		    fail "cannot make the engine hang" ;;
	esac
}

# The longest time in seconds for which the symptom may have been observed when
# the fault is raised.
limit_of() {
	case $1 in
	# A spinning engine looks like one that processes a prompt, which must
	# not be killed because other processes take its CPU time.  The limit of
	# 60 s therefore stretches, here for a share as low as a quarter.
	# core-health-matrix checks the 60 s on an idle machine.
	loop)	echo 240 ;;
	*)	echo 30 ;;
	esac
}

begin() {
	rm -f "$work/quiet" "$work"/state/* 2>/dev/null || true
	rm -rf "$work/state" "$work/run"
	mkdir -m 0700 "$work/run" "$work/state"
	model=large
	case $1 in
	llama-server)
		real_start llama-server 0 -m "$real/large.gguf" \
		    --alias large -c 16000 -np 1 ;;
	old-ollama)
		real_ollama=$real/bin/old-ollama real_start ollama 0
		real_has large || real_models large ;;
	*)	real_start ollama 0
		real_has large || real_models large ;;
	esac
	router_run 'backends:' '  - name: one' "    url: $real_url"
	await_within 120 "a response" eval 'ask 100 2 | grep -q "\"done\":true"'
	engine=$(engine_of "$1")
}

end() {
	touch "$work/quiet"
	kill -TERM "$droverd"
	kill -KILL "$engine" "$real_pid" 2>/dev/null || true
	wait 2>/dev/null || true
}

# Print a request for one thread, whose prompt repeats four tokens $1 times.
print_slow_request() {
	printf '{"model":"large","options":{"num_predict":1,'
	printf '"num_ctx":16000,"num_thread":1},"prompt":"'
	printf 'a b c d %.0s' $(seq "$1")
	printf '"}'
}

has_expired() {
	local expiry
	expiry=$(curl -fsS --noproxy '*' "$real_url/api/ps" |
	    jq -er '.models[0].expires_at') &&
	    [ "$(date -d "$expiry" +%s)" -lt "$(date +%s)" ]
}

# The server processes 4,000 prompt tokens on one thread, which takes minutes.
# It must respond, and no fault may be raised meanwhile.
long_prompt() {
	local begun
	begin "$1"
	# New options start a new runner, which cannot expire before it has
	# finished a request.
	if [ "$2" = expiry ]; then
		print_slow_request 1 | curl -fsS --noproxy '*' --max-time 120 \
		    "$router/api/generate" -d @- >/dev/null
	fi
	begun=$(now_ms)
	print_slow_request 1000 >"$work/long.json"
	start long curl -sSN --noproxy '*' --max-time 3000 \
	    "$router/api/generate" -d "@$work/long.json"
	[ "$2" != expiry ] || await "the model expires" has_expired
	until gone "$last"; do
		! stuck >/dev/null ||
		    fail "$1: a long prompt was reported as a hang: $(stuck)"
		sleep 0.5
	done
	grep -q '"done":true' "$work/long.log" || fail "$1: no response"
	echo "$1, a long prompt: left alone for $(($(now_ms) - begun)) ms"
	# The request has replaced the runner, which would outlive its server.
	engine=$(engine_of "$1")
	end
}

# An undetected hang is hard to reproduce, so print the detector's inputs.
report_miss() {
	local table
	for table in backends requests route; do
		"$bin/droverctl" -j $table || true
	done
	ps -L -o tid,stat,time,rss,wchan -p "$engine" || true
	ss -tnp "( sport = ${real_url##*:} or dport = ${real_url##*:} )" || true
	exit 1
}

trial() {
	local server=$1 fault=$2 caller=$3 timeout=100 begun took text
	if [ "$fault" = prompt ] || [ "$fault" = expiry ]; then
		long_prompt "$server" "$fault"
		return
	fi
	begin "$server"
	inject "$fault" "$caller"
	begun=$(now_ms)
	[ "$fault" != loop ] || timeout=300
	(await_within "$timeout" "$server, $fault, $caller: backend.stuck" \
	    stuck) ||
	    report_miss
	took=$(($(now_ms) - begun))
	text=$(stuck)
	echo "$server, $fault, $caller: found after $took ms: $text"
	# The detector's own count shows that no slower rule raised the fault.
	[[ $text =~ \ for\ ([0-9]+)(\.[0-9]+)?\ s(\;|$) ]] &&
	    [ "${BASH_REMATCH[1]}" -le "$(limit_of "$fault")" ] ||
	    fail "$server, $fault, $caller: found too late: $text"
	end
}

for server in $servers; do
	for fault in $faults; do
		[ "$server $fault" != 'llama-server runner' ] || continue
		for caller in $callers; do
			for _ in $(seq "$trials"); do
				trial "$server" "$fault" "$caller"
			done
		done
	done
done
