# Functions for tests of faults and plans with a real droverd and real backends.
# Source this file after library.sh.  $work contains run, state, ledger and
# drover.conf.
. "$tests/lib/real.sh"
set -o pipefail
command -v jq >/dev/null || skip "jq is not installed"
stand_in_install
ctl=$bin/droverctl
export DROVER_RUNTIME_DIRECTORY=$work/run
export DROVER_EFFECT_LEDGER=$work/ledger
mkdir -m 0700 "$work/run" "$work/state"

launch() {
	start droverd "$bin/droverd" -f "$work/drover.conf" \
	    -r "$work/run" -s "$work/state"
	droverd=$last
}

finish() {
	kill -TERM "$droverd"
	await "droverd exits" gone "$droverd"
}

# backend NAME: write the script $work/NAME, which starts a real llama-server on
# the free port $port_NAME.  While broken-NAME exists, the script exits at once
# or, if that file is a FIFO, after reading a line from it.
backend() {
	local port
	[ -n "${real:-}" ] || real_install
	port=$(free_port)
	eval "port_$1=$port"
	real_command llama-server "$port"
	cat >"$work/$1" <<-END
	#!/bin/sh
	[ -p "$work/broken-$1" ] && read -r line <"$work/broken-$1"
	[ -e "$work/broken-$1" ] && exit 1
	exec "$work/llama-server-$port"
	END
	chmod +x "$work/$1"
}

# signal_backend SIGNAL NAME
signal_backend() {
	local port
	eval "port=\$port_$2"
	pkill "-$1" -f "bin/llama-server .*--port $port "
}

crash() {
	signal_backend KILL "$1"
}

# backend_is STATE [NAME]: check the state of the named or the first backend.
backend_is() {
	"$ctl" -j backends | jq -e --arg state "$1" --arg name "${2:-}" \
	    '[.backends[] | select($name == "" or .name == $name)][0] |
	    .state == $state' >/dev/null
}

# fault CLASS FILTER [TARGET]: succeed if there is exactly one such fault and it
# matches the filter.
fault() {
	"$ctl" -j faults | jq -e --arg class "$1" --arg target "${3:-}" \
	    "[.faults[] | select(.class == \$class and (\$target == \"\" or
	    .target == \$target))] | length == 1 and (.[0] | $2)" >/dev/null
}

# has_started NAME: succeed if the backend is up and has no active crash fault.
# With scaled timers, a slow start can count as a crash.
has_started() {
	backend_is up "$1" && "$ctl" -j faults | jq -e --arg target "n1/$1" '
	    all(.faults[]; .class != "backend.crash" or .target != $target or
	    .state == "cleared" or .state == "resolved")' >/dev/null
}

# plan FILTER [CLASS [TARGET]]: succeed if the newest such plan, including
# finished ones, matches the filter.
plan() {
	"$ctl" -j plans --ended | jq -e --arg class "${2:-}" \
	    --arg target "${3:-}" \
	    "[.plans[] | select((\$class == \"\" or .class == \$class) and
	    (\$target == \"\" or .target == \$target))][-1] | $1" >/dev/null
}

newest() {
	"$ctl" -j plans --ended | jq '.plans[-1].id'
}

# check ...: verify the invariants with drovercheck.
check() {
	"$DROVER_SOURCE/tests/check/drovercheck" "$work/state/state.db" \
	    "$work/ledger" "$@" >"$work/check.log" ||
	    fail "$(cat "$work/check.log")"
}
