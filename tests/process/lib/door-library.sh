# Functions for the tests of state changes on a single node.  Source this file
# after library.sh.  They run a droverd in $run and $state, send commands to its
# socket, and kill it in various ways.

command -v curl >/dev/null || skip "curl is not installed"
command -v jq >/dev/null || skip "jq is not installed"

run=$work/run
state=$work/state
conf=$work/drover.conf
export LC_ALL=C.UTF-8
. "$tests/lib/acts-library.sh"
printf 'collect:\n  interval: 100ms\nlog:\n  level: info\n' >"$conf"
printf 'backend:\n  probe_interval: 200ms\n' >>"$conf"

# Extra options for droverd.  Its output is appended to droverd.log.
options=
start_droverd() {
	# shellcheck disable=SC2086
	"$bin/droverd" -r "$run" -s "$state" -f "$conf" $options \
	    >>"$work/droverd.log" 2>&1 &
	droverd=$!
	started="$started $droverd"
}

# ask PATH [CURL OPTION...]: print the response, or fail if there is none.
ask() {
	local path=$1
	shift
	if [ $# -eq 0 ]; then
		api_request "$run/core.sock" 70 GET "$path"
		return
	fi
	curl -sS --max-time 70 --unix-socket "$run/core.sock" "$@" \
	    "http://drover/api/v1/$path"
}

# act METHOD PATH BODY
act() {
	api_request "$run/core.sock" 70 "$@"
}

# replies NUMBER METHOD PATH BODY: succeed if the reply code is NUMBER.  The
# response is left in $answer.
replies() {
	local wanted=$1
	shift
	answer=$(act "$@" 2>&1) || return 1
	[ "$(number_of "$answer")" = "$wanted" ]
}

# must NUMBER METHOD PATH BODY
must() {
	replies "$@" || fail "$2 $3 $4: expected $1, got $answer"
}

# has PATH FILTER: succeed if the jq filter is true for the response.
has() {
	local shown
	shown=$(ask "$1") && jq -e "$2" >/dev/null <<<"$shown"
}

ready() {
	has cluster/status '.state != null'
}

# Succeed once the first node is registered.
registered() {
	has cluster/status '.state.nodes == 1'
}

pid_of() {
	"$bin/droverstat" -d "$run" -j | jq -r --arg name "$1" \
	    '.tables.process[] | select(.name == $name) | .pid'
}

# Print the process ids of droverd and its children.
family() {
	echo "$droverd"
	cat "/proc/$droverd/task/$droverd/children" 2>/dev/null || true
}

kill_core() {
	local core
	core=$(pgrep -P "$droverd" -x drover-core) || return 0
	allow_crash KILL core
	kill -KILL "$core"
	await "the core is gone" ended "$core"
}

# Kill only the parent.  Its children must exit by themselves.
kill_parent() {
	local pid left
	left=$(family)
	kill -KILL "$droverd"
	for pid in $left; do
		await "$pid is gone with its parent" ended "$pid"
	done
	start_droverd
}

kill_everything() {
	local pid left
	left=$(family)
	# shellcheck disable=SC2086
	kill -KILL $left 2>/dev/null || true
	for pid in $left; do
		await "$pid is gone" ended "$pid"
	done
	start_droverd
}

stop_droverd() {
	kill -TERM "$droverd"
	await "droverd exits" ended "$droverd"
}

restart_in_order() {
	stop_droverd
	start_droverd
}

# events KIND: print the number of stored events of that kind.
events() {
	ask 'events?limit=1000' |
	    jq --arg kind "$1" '[.events[] | select(.kind == $kind)] | length'
}
has_event() {
	[ "$(events "$1")" -gt 0 ]
}

# Make a backup, verify it, and write its audit log to the given file.
take_audit() {
	ask backup -o "$work/backup.db"
	"$DROVER_BUILD/tests/state-audit" "$work/backup.db" >"$1" ||
	    fail "the backup is invalid"
	rm -f "$work/backup.db"*
}

# check_acknowledged FILE: check that each command in FILE appears in the audit
# log exactly once, at its index, and that resending it has no effect.
check_acknowledged() {
	take_audit "$work/audit.tsv"
	awk -F '\t' '
		FNR == NR { if ($4 == 1000 && $7 != "") {
			at[$7] = $1; times[$7]++ } next }
		{ split($0, given, " ")
		if (times[given[1]] != 1 || at[given[1]] != given[2]) {
			print given[1], "acknowledged at", given[2],
			    "stands", times[given[1]] + 0, "times, at",
			    at[given[1]]
			bad = 1 } }
		END { exit bad }' "$work/audit.tsv" "$1" ||
	    fail "the audit log lacks acknowledged actions"
	ask_again "$1"
}
