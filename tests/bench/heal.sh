#!/bin/bash
# Measure how long a model server is unusable after a fault, until it generates
# valid output again.  The modes are no healing, a naive watchdog that restarts
# the server after three failed probes one second apart, and drover in automatic
# mode, with requests through its router.  The mode "approved" measures from the
# operator's approval.  The lower bound is an immediate restart.  A long prompt
# is not a fault and must not cause a restart.
#
#	kill	the server is killed
#	stop	the server is stopped, so it accepts but does not respond
#	runner	Ollama's runner is stopped
#	babble	the server generates garbage
#	prompt	the server computes for 25 s without responding
#
# The first three use the real Ollama and llama-server.  The others use the
# stand-in, because a real server cannot be made to produce them.
#
# Usage: heal.sh [--smoke].  The programs are taken from PATH.  HEAL_TRIALS,
# HEAL_FAULTS, HEAL_MODES and HEAL_SERVERS select what is run.  HEAL_MODEL is
# tiny or large, which takes seconds to load.
set -euo pipefail
trials=${HEAL_TRIALS:-10}
faults=${HEAL_FAULTS:-kill stop runner babble prompt}
modes=${HEAL_MODES:-off naive drover}
servers=${HEAL_SERVERS:-llama-server ollama old-ollama stand-in}
# Skip the mode "off", which takes a minute.
[ "${1:-}" != --smoke ] ||
    { trials=1; faults="kill"; modes="naive drover"; servers="ollama"; }
model=${HEAL_MODEL:-tiny}
cap_ms=60000
real=$("$DROVER_SOURCE/tests/real/install" servers) ||
    { echo "SKIP: $real"; exit 77; }
stand_in=$("$DROVER_SOURCE/tests/real/install") ||
    { echo "SKIP: $stand_in"; exit 77; }
directory=$(mktemp -d)
export DROVER_RUNTIME_DIRECTORY=$directory/run
port=$((20000 + $$ % 20000))
direct=http://127.0.0.1:$port
router=http://127.0.0.1:$((port + 1))
healer=
finish() {
	kill ${healer:+"$healer"} 2>/dev/null || true
	end_backend
	wait 2>/dev/null || true
	rm -rf "$directory"
}
trap finish EXIT

now_ms() {
	echo $(($(date +%s%N) / 1000000))
}
# Print the id of the process that listens on the server's port.
pid() {
	ss -Hltnp "sport = :$port" | sed -n 's/.*pid=\([0-9]*\).*/\1/p' |
	    head -n 1
}
runners="runner .*--model $directory/models"
end_backend() {
	local server
	server=$(pid)
	[ -z "$server" ] || kill -KILL "$server" 2>/dev/null || true
	pkill -KILL -f "$runners" || true
}
inject() {
	case $1 in
	kill)	kill -KILL "$(pid)" ;;
	stop)	kill -STOP "$(pid)" ;;
	runner)	pkill -STOP -f "$runners" ;;
	babble)	kill -USR2 "$(pid)" ;;
	prompt)	kill -WINCH "$(pid)" ;;
	esac
}
has_fault() {
	case $1.$2 in
	stand-in.babble | stand-in.prompt)	true ;;
	stand-in.* | *.babble | *.prompt | llama-server.runner) false ;;
	esac
}

# Succeed if the server generates eight tokens that are not garbage.
sense() {
	curl -fs --noproxy '*' -m "$patience" "$base/v1/completions" -d \
	    "{\"model\":\"$model\",\"prompt\":\"1 2 3\",\"max_tokens\":8}" \
	    2>/dev/null |
	    jq -e '.choices[0].text | length > 0 and (test("^@*$") | not)' \
	    >/dev/null 2>&1
}
answers() {
	curl -fs --noproxy '*' -m 1 "$direct/v1/models" >/dev/null 2>&1
}
# until_ms COMMAND...: print the time until COMMAND succeeds, at most cap_ms.
until_ms() {
	local begin
	begin=$(now_ms)
	until "$@" >/dev/null 2>&1; do
		[ $(($(now_ms) - begin)) -lt "$cap_ms" ] || break
		sleep 0.05
	done
	echo $(($(now_ms) - begin))
}
# Print the mean outage in seconds and the number of recoveries.
report() {
	awk -v name="$1" -v sum="$2" -v limit="$3" -v back="$4" \
	    -v trials="$trials" -v most="$5" 'BEGIN {
		printf "{\"name\":\"heal %s, %d of %d came back, the last " \
		    "after %.1f s\",\"value\":" \
		    "%.2f,\"unit\":\"s\",\"peer\":\"restart at once\"," \
		    "\"ratio\":%.2f}\n", name, back, trials, most / 1000,
		    sum / trials / 1000, sum / limit }'
}

write_backend() {
	local command
	patience=3
	case $1 in
	stand-in)
		command="cd '$stand_in' && exec ./node \
		    '$DROVER_SOURCE/tests/real/server.mjs' tiny.gguf \
		    llama-server $port" ;;
	llama-server)
		command="exec '$real/bin/llama-server' --offline \
		    --host 127.0.0.1 --port $port -m '$real/$model.gguf' \
		    --alias $model -c 8192 -np 2" ;;
	*)
		# Ollama restarts a load if its client disconnects.
		[ "$model" = tiny ] || patience=30
		command="HOME='$directory' OLLAMA_MODELS='$directory/models' \
		    OLLAMA_HOST=127.0.0.1:$port OLLAMA_NO_CLOUD=1 \
		    exec '$real/bin/$1' serve" ;;
	esac
	printf '#!/bin/sh\n%s\n' "$command" >"$directory/backend"
	chmod +x "$directory/backend"
}
make_model() {
	printf 'FROM %s\n' "$real/$model.gguf" >"$directory/Modelfile"
	HOME="$directory" OLLAMA_HOST=127.0.0.1:$port "$real/bin/ollama" \
	    create "$model" -f "$directory/Modelfile" >/dev/null 2>&1
	touch "$directory/models/$server"
}
run_backend() {
	"$directory/backend" >"$directory/log" 2>&1 &
}
start_backend() {
	end_backend
	run_backend
	until_ms answers >/dev/null
	case $server in
	*ollama) [ -e "$directory/models/$server" ] || make_model ;;
	esac
	base=$direct until_ms sense >/dev/null
}
# configure STAGE
configure() {
	cat >"$directory/drover.conf" <<-END
	node:
	  name: n1
	router:
	  listen: 127.0.0.1:$((port + 1))
	backend:
	  canary_interval: 10s
	backends:
	  - name: server
	    url: $direct
	    command: $directory/backend
	policies:
	  - name: by-itself
	    class: "backend.*"
	    stage: $1
	    allow: backend.restart model.unload
	END
}

healer_off() {
	:
}
# The naive watchdog probes once per second, even if the server is busy.
healer_naive() {
	(
		misses=0
		while sleep 1; do
			if answers; then
				misses=0
				continue
			fi
			misses=$((misses + 1))
			[ "$misses" -ge 3 ] || continue
			end_backend
			run_backend
			misses=-5
		done
	) &
	healer=$!
}
# Each trial gets a fresh state, because drover tries only three repairs per
# hour.
up() {
	droverctl -j backends | jq -e '.backends[0].state == "up"'
}
healer_drover() {
	configure "${1:-auto}"
	rm -rf "$directory/run" "$directory/state"
	droverd -f "$directory/drover.conf" -r "$directory/run" \
	    -s "$directory/state" 2>"$directory/droverd.log" &
	healer=$!
	base=$router
	until_ms up >/dev/null
}
healer_approved() {
	healer_drover propose
}
proposed() {
	droverctl -j plans | jq -e '.plans[-1].state == "proposed"'
}
approve() {
	until_ms proposed >/dev/null
	droverctl approve "$(droverctl -j plans | jq '.plans[-1].id')" \
	    -r measured >/dev/null
}
# Print the total duration of the last plan's steps.
step_ms() {
	droverctl -j plan "$(droverctl -j plans --ended | jq '.plans[-1].id')" |
	    jq '[.steps[] | select(.end_ms > .begin_ms) |
	    .end_ms - .begin_ms] | add // 0'
}
known() {
	droverctl -j plans --ended | jq -e '.plans[-1].state == "succeeded"'
}

trial() {
	local mode=$1 fault=$2 before begin took

	start_backend
	base=$direct
	"healer_$mode"
	until_ms sense >/dev/null
	before=$(pid)
	inject "$fault"
	[ "$mode" != approved ] || approve
	begin=$(now_ms)
	took=$(until_ms sense)
	away=$((away + took))
	[ "$took" -le "$most" ] || most=$took
	if [ "$took" -lt "$cap_ms" ]; then
		back=$((back + 1))
	elif [ -n "${HEAL_KEEP:-}" ]; then
		cp "$directory/droverd.log" "$HEAL_KEEP/$server-$fault.log"
	fi
	if [ "$mode" = approved ]; then
		took=$((took - $(step_ms)))
		beside=$((beside + took))
		[ "$took" -le "$beside_most" ] || beside_most=$took
	fi
	[ "$mode $fault" = "drover prompt" ] || [ "$mode" != drover ] || {
		until_ms known >/dev/null
		known_ms=$((known_ms + $(now_ms) - begin))
	}
	[ "$(pid)" = "$before" ] || restarted=$((restarted + 1))
	if [ -n "$healer" ]; then
		kill "$healer" 2>/dev/null || true
		wait "$healer" 2>/dev/null || true
	fi
	healer=
}
measure() {
	local mode=$1 fault=$2 away=0 back=0 known_ms=0 restarted=0 most=0 \
	    beside=0 beside_most=0
	for _ in $(seq "$trials"); do
		trial "$mode" "$fault"
	done
	report "$server $fault, $mode, $restarted restarted" "$away" \
	    "$limit" "$back" "$most"
	[ "$mode" != approved ] || report \
	    "$server $fault, approved, beside the restart" "$beside" \
	    "$limit" "$back" "$beside_most"
	[ "$known_ms" -eq 0 ] || report \
	    "$server $fault, $mode, until it is known" "$known_ms" \
	    "$limit" "$back" "$most"
}

for server in $servers; do
	write_backend "$server"
	start_backend
	base=$direct
	limit=0
	for _ in $(seq "$trials"); do
		end_backend
		run_backend
		limit=$((limit + $(until_ms sense)))
	done
	report "$server at once" "$limit" "$limit" "$trials" 0
	for fault in $faults; do
		has_fault "$server" "$fault" || continue
		for mode in $modes; do
			measure "$mode" "$fault"
		done
	done
done
