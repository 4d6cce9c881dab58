#!/bin/bash
# settle.sh PROGRAMS [random]
#
# A cluster with light traffic goes through events in a random order, and then
# settles.  Apart from history, all that it shows must then agree with a cluster
# that was started fresh in the final configuration.  See docs/dev/testing.md.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
. "$tests/lib/mishap-library.sh"
. "$tests/lib/settle-library.sh"
allow_crash KILL core router effector recorder

# The fresh cluster has the same names and addresses, so a second instance of
# this script runs it on its own network.  Its processes carry the mark of the
# first instance, whose cleanup kills them.
if [ "${2:-}" = fresh ]; then
	export DROVER_TEST_DIRECTORY=$3
	# shellcheck disable=SC1091
	. "$3/wanted"
	build_cluster
	ln -s "$work" "$3/fresh"
	exec sleep infinity
fi

# Each name has a function begin_NAME, which acts on $node.
events=(power restart kill_core kill_router kill_recorder invalid_file
    clock_forward clock_back server_dies server_freezes server_hangs
    server_fails server_slows managed_dies backend rename model receivers
    no_receivers policies limits alias key setting placement host drain hold)
cluster_events=(cut replace)
nightly_events=(blackout kill_effector unconfirmed managed_restart
    managed_sleeps swap peer check telemetry failing_receiver served_host)
nightly_cluster_events=(cut_pair rejoin transfer plain)
overlap_max=4

# pause_max is the largest number of requests between two events.
seed=1 pause_max=2 nodes='n1 n2 n3'
if [ "${2:-}" = random ]; then
	seed=$((${DROVER_TEST_SEED:-$SRANDOM} % 1000000)) pause_max=12
	events+=("${nightly_events[@]}")
	cluster_events+=("${nightly_cluster_events[@]}")
fi
seed=${DROVER_SOAK_SEED:-$seed}
if [ $((seed % 4)) -eq 0 ]; then
	nodes=n1
else
	events+=("${cluster_events[@]}")
fi
generator=$seed next_host=4 endings=() subjects=()

say() {
	echo "$(date +%T) $*" | tee -a "$work/zz-events.log"
}

# draw COUNT: set $drawn to a number below COUNT.  The sequence of $RANDOM would
# depend on the version of bash.
draw() {
	generator=$(((generator * 1103515245 + 12345) % 2147483648))
	drawn=$((generator / 65536 % $1))
}

# pick VARIABLE CHOICE...
pick() {
	draw $(($# - 1))
	printf -v "$1" %s "${@:drawn + 2:1}"
}

# change NAME CHOICE...: give wanted[NAME] a different value.
change() {
	local value
	until pick value "${@:2}"; [ "$value" != "${wanted[$1]:-}" ]; do
		continue
	done
	wanted[$1]=$value
	say "  $1: ${value:-none}"
}

send_traffic() {
	local node number=0 models=(mock mock other mock chat second mock)
	until [ -e "$work/quiet" ]; do
		for node in $(<"$work/nodes"); do
			number=$((number + 1))
			on_host "$node" curl -s -m 3 -o /dev/null -d "{\"model\":
			    \"${models[number % ${#models[@]}]}\",
			    \"prompt\": \"load $number 8 20\"}" \
			    "$(router_of "$node")/api/generate" &
			echo >>"$work/sent"
			sleep 0.25
		done
	done 2>/dev/null
	wait
}

has_sent() {
	[ "$(wc -l <"$work/sent")" -ge "$1" ]
}

# pass_requests COUNT: let the present situation last for that many requests.
pass_requests() {
	await_within 120 "$1 requests" has_sent $(($(wc -l <"$work/sent") + $1))
}

# finish INDEX: end a lasting event.
finish() {
	local command=${endings[$1]}
	unset "endings[$1]" "subjects[$1]"
	endings=("${endings[@]}") subjects=("${subjects[@]}")
	say "end: $command"
	$command
}

# claim SUBJECT...: end the events that conflict with the one that begins.  Each
# subject is a pattern for the words that lasting events have claimed.
claim() {
	local i word pattern
	for ((i = ${#endings[@]} - 1; i >= 0; i--)); do
		for word in ${subjects[i]}; do
			for pattern; do
				# shellcheck disable=SC2053
				[[ $word = $pattern ]] || continue
				finish $i
				continue 3
			done
		done
	done
}

# lasts SUBJECTS COMMAND...: register the command that ends the present event.
lasts() {
	subjects+=("$1")
	endings+=("${*:2}")
}

is_ready() {
	has "$1" health '.state == "alive"'
}

# reload NODE...: a node that is off reads the file when it starts.
reload() {
	local node
	for node; do
		write_configuration "$node"
		[ -e "$work/$node/place" ] || continue
		await_within 120 "a reload of $node" try_reload "$node"
	done
}
try_reload() {
	if [ -n "${wanted[$1/invalid]:-}" ]; then
		output_has 'drover.conf:' ctl "$1" config reload
	else
		ctl "$1" config reload
	fi
}

# The other nodes must keep a majority, so that they accept commands.  A node
# that is drained or plain does not vote.
prepare_absence() {
	claim absent "!($node)/drain" "!($node)/role"
	# Between the promotions from one voter to three, no voter may be lost.
	[[ $nodes = "$node" || ${subjects[*]} = *"$node"/@(drain|role)* ]] ||
	    await_within 120 "three voters" has "$node" nodes \
	    '[.nodes[] | select(.role == "voter")] | length == 3'
	[ "$nodes" = "$node" ] || await_within 120 "a majority without $node" \
	    has "$node" nodes "[.nodes[] | select(.role == \"voter\").name] |
	    2 * (. - [\"$node\"] | length) > length"
}

# A single node must return at once.
make_absent() {
	absent=$node
	lasts "absent $node/running" "$@"
	if [ "$nodes" = "$node" ]; then
		pass_requests 4
		claim absent
	elif [ "$1" != restore_pair ]; then
		await_within 120 "$node to be down" is_seen_down
	fi
}
is_seen_down() {
	local other
	for other in $nodes; do
		! has "$other" nodes "any(.nodes[]; .name == \"$node\" and
		    .state == \"down\")" || return 0
	done
	return 1
}

begin_power() {
	prepare_absence
	claim "$node/file" "$node/server/*"
	power_off "$node"
	make_absent boot "$node"
}
boot() {
	power_on "$1"
	start_servers "$1"
	start_node "$1"
	absent=
	await_within 120 "$1 to start" is_ready "$1"
}

begin_cut() {
	prepare_absence
	cut_link "$node"
	make_absent restore_host "$node"
}
restore_host() {
	restore_link "$1"
	absent=
}

begin_cut_pair() {
	local other
	prepare_absence
	# shellcheck disable=SC2086
	pick other ${nodes/$node/}
	cut_link "$node" "$other"
	make_absent restore_pair "$node" "$other"
}
restore_pair() {
	restore_link "$1" "$2"
	absent=
}

begin_blackout() {
	local each
	claim absent '*/file' '*/server/*'
	for each in $nodes; do
		power_off "$each"
	done
	for each in $nodes; do
		boot "$each"
		pass_requests 8
	done
}

# replace_node NEW: $node is lost for good, and a new machine takes its place.
replace_node() {
	local other
	prepare_absence
	claim "$node/*"
	for other in ${nodes/$node/}; do
		await_within 120 "$other to have the key of the CA" \
		    test -e "$work/$other/state/cluster/ca.key"
	done
	power_off "$node"
	absent=$node
	await_within 120 "$node to be down" is_seen_down
	operate cluster remove "$node" --force "$node"
	# shellcheck disable=SC2034 # for settle-library.sh
	absent=
	nodes=$(xargs <<<"${nodes/$node/}")
	rm -r "${work:?}/$node"
	say "  $1 replaces $node"
	wanted[$1/backend/$ollama_port]='name: new'
	prepare_host "$1"
	admit_node "$1"
	nodes+=" $1"
	echo "$nodes" >"$work/nodes"
	await_within 120 "$1 to be up" is_up "${nodes%% *}" "$1"
}
begin_replace() {
	replace_node n$((next_host++))
}
begin_rejoin() {
	replace_node "$node"
}

# The cluster may have no other voter at the moment.
begin_transfer() {
	accepts cluster transfer || true
}

begin_plain() {
	claim absent
	operate cluster role "$node" plain
	lasts "$node/role" operate cluster role "$node" auto
}

begin_restart() {
	claim "$node/running" "$node/file"
	stop_node "$node"
	change "$node/node" '' 'zone: east' 'labels: gpu'
	write_configuration "$node"
	start_node "$node"
	await_within 120 "$node to start" is_ready "$node"
}

kill_child() {
	local pid
	claim "$node/running"
	await_within 120 "the $1 of $node" child_of "$node" "$1"
	pid=$(child_of "$node" "$1") || return 0
	kill -KILL "$pid" || return 0
	await_within 120 "a new $1 on $node" is_replaced "$1" "$pid"
}
is_replaced() {
	has "$node" processes "any(.processes[]; .node == \"$node\" and
	    .name == \"$1\" and .state == \"up\" and .pid != $2)"
}
begin_kill_core() {
	kill_child core
}
begin_kill_router() {
	kill_child router
}
begin_kill_recorder() {
	kill_child recorder
}
begin_kill_effector() {
	kill_child effector
}

# A reload is not confirmed, and the operator then restores the file.
begin_unconfirmed() {
	local name=$node/backend/$ollama_port
	claim "$node/running" "$node/file"
	local before=${wanted[$name]}
	wanted[$name]='name: trial'
	write_configuration "$node"
	await_within 120 "a reload of $node" \
	    ctl "$node" config reload --confirm-within 2s
	# Another reload is refused until the rollback.
	wanted[$name]=$before
	reload "$node"
}

begin_invalid_file() {
	claim "$node/running" "$node/file"
	wanted[$node/invalid]='colour: blue'
	reload "$node"
	lasts "$node/file" correct_file "$node"
}
correct_file() {
	wanted[$1/invalid]=
	reload "$1"
}

step_clock() {
	local units
	claim "$node/clock"
	pick units 1 6 120
	say "  $1$((units * 10)) minutes"
	set_clock "$node" "$1$units"
	pass_requests 3
	lasts "$node/clock" set_clock "$node" 0
}
begin_clock_forward() {
	step_clock +
}
begin_clock_back() {
	step_clock -
}

# pick_server: set $port to a server of $node that the test runs.
pick_server() {
	pick port $ollama_port $ollama_port $llama_port
	claim "$node/running" "$node/server/$port"
	say "  port $port"
}

begin_server_dies() {
	pick_server
	stop_server "$node" "$port"
	lasts "$node/server/$port" start_server "$node" "$port"
}

begin_server_freezes() {
	pick_server
	kill -STOP "${server_pid[$node/$port]}"
	lasts "$node/server/$port" kill -CONT "${server_pid[$node/$port]}"
}

set_manner() {
	on_host "$1" curl -sf -m 60 -o /dev/null "127.0.0.1:$2/mock/$3"
}
misbehave() {
	pick_server
	set_manner "$node" "$port" "$1"
	lasts "$node/server/$port" set_manner "$node" "$port" good
}
# A canary that stayed unanswered would keep a fault open after the event.
begin_server_hangs() {
	misbehave stall
}
begin_server_fails() {
	misbehave fail
}
begin_server_slows() {
	misbehave slow
}

# droverd runs a server until the operator removes it from the file.
add_managed() {
	claim "$node/running" "$node/file" "$node/server/managed"
	# A server that has crashed is not started again unless it was removed.
	await_within 120 "droverd to forget the managed server" \
	    test ! -e "$work/$node/state/effector/children/managed"
	wanted[$node/backend/$managed_port]='name: managed'
	reload "$node"
	await_within 120 "the managed server" \
	    set_manner "$node" $managed_port good
	pass_requests 4
	lasts "$node/server/managed" remove_managed "$node"
}
begin_managed_dies() {
	add_managed
	set_manner "$node" $managed_port crash || true
}
# A guard may refuse the restart.
begin_managed_restart() {
	add_managed
	accepts restart "$node/managed" -r test || true
}
begin_managed_sleeps() {
	add_managed
	wanted[$node/backend/$managed_port]='name: managed, idle_stop: 1m'
	reload "$node"
}
remove_managed() {
	wanted[$1/backend/$managed_port]=
	reload "$1"
}

begin_backend() {
	change "$node/backend/$llama_port" '' '' 'name: llama' \
	    'name: llama, slots: 2'
	reload "$node"
}

begin_rename() {
	change "$node/backend/$ollama_port" 'name: ollama' 'name: first' \
	    'name: main, slots: 1'
	reload "$node"
}

# Two backends exchange their names.
begin_swap() {
	local first=$node/backend/$ollama_port second=$node/backend/$llama_port
	local before=${wanted[$first]} after=${wanted[$second]:-}
	wanted[$first]='name: llama' wanted[$second]=$before
	reload "$node"
	pass_requests 8
	wanted[$first]=$before wanted[$second]=$after
	reload "$node"
}

# add_section TEXT: add a section to the file of $node for a while.
add_section() {
	claim "$node/section"
	wanted[$node/section]=$1
	reload "$node"
	lasts "$node/section" remove_section "$node"
}
remove_section() {
	wanted[$1/section]=
	reload "$1"
}
begin_peer() {
	pick port $ollama_port $closed_port
	add_section "peers: [{name: far, url: 'http://127.0.0.1:$port'}]"
}
begin_telemetry() {
	add_section "telemetry: {endpoint: 'http://127.0.0.1:$closed_port'}"
}
begin_check() {
	install -D /dev/stdin "$work/checks/fan" <<-END
	#!/bin/sh
	echo the fan is slow
	exit 1
	END
	add_section "checks: {directory: $work/checks, interval: 1s}"
}

begin_model() {
	pick_server
	change "$node/model/$port" '' other:latest second:latest
	stop_server "$node" "$port"
	start_server "$node" "$port"
}

# change_files SECTION CHOICE...
change_files() {
	change "file/$1" "${@:2}"
	# shellcheck disable=SC2086
	reload $nodes
}

begin_receivers() {
	local fields='command: SCRIPT, delay: 0s'
	claim receivers
	change_files notify "{name: file, $fields}" "{name: log, $fields}" \
	    "{name: pager, $fields, severity: minor}, {name: file, $fields}"
}

# The removal of the last receiver is reported for a day, so it must not last.
begin_no_receivers() {
	claim receivers
	change_files notify ''
	lasts receivers begin_receivers
}

begin_failing_receiver() {
	claim receivers
	change_files notify '{name: file, command: "false", delay: 0s}'
	accepts notify test || true
	lasts receivers begin_receivers
}

begin_policies() {
	change_files policies '' '{name: all, stage: observe}' \
	    '{name: servers, class: "backend.*", stage: auto, auto_below: 59}'
}

begin_limits() {
	change "$node/router" '' 'workers: 1' 'queue_time: 2s'
	change_files routes '' '{model: "mock*", ttft: 5s, cache: true}' \
	    '{model: "other*", copies: 1}'
}

# share NAME REMOVAL COMMAND...: create or change a shared object with one of
# the commands, or else remove it.
share() {
	if [ -n "${wanted[shared/$1]:-}" ]; then
		change "shared/$1" '' '' "${@:3}"
	else
		change "shared/$1" "${@:3}"
	fi
	# shellcheck disable=SC2086 # the words of a command
	operate ${wanted[shared/$1]:-$2}
}

begin_alias() {
	share alias 'alias remove chat' 'alias set chat mock' \
	    'alias set chat other mock'
}

begin_key() {
	share key 'key revoke shop' 'key put shop --requests 60' \
	    'key put shop --requests 600'
}

begin_setting() {
	local name=recovery.max_retries
	share setting "config unset $name" "config set $name 2" \
	    "config set $name 3"
}

# The cluster has too few servers for these replicas, or none with the model.
begin_placement() {
	claim placement
	accepts model want mock 9 -r test ||
	    say "  refused: $(cat "$work/command.log")"
	lasts placement operate model unmanage mock -r test
}

# No machine has this address.
begin_host() {
	claim host
	operate host add spare 10.77.0.200
	lasts host operate host remove spare
}

# This host has a server, but no droverd.
begin_served_host() {
	claim host
	if [ ! -e "$work/n99" ]; then
		add_host n99
		mock_on n99 host 11434 -n mock -a
	fi
	operate host add spare "$(ip_of n99)"
	lasts host operate host remove spare
}

begin_drain() {
	claim "$node/drain"
	operate drain "$node" --force "$node" -r test
	lasts "$node/drain" operate undrain "$node" -r test
}

# The hold ends by itself.
begin_hold() {
	local kind
	pick kind pause maintenance silence veto
	say "  $kind"
	operate hold "$node" --kind "$kind" --for 5s -r test
}

# A restart hides what an earlier event has left in memory.  A nightly run
# therefore omits about half of the kinds, and has the others twice.
thin_events() {
	local event all=("${events[@]}")
	events=()
	for event in "${all[@]}"; do
		draw 2
		[ "$drawn" -eq 0 ] || events+=("$event" "$event")
	done
}

run_events() {
	local event node port remaining=("${events[@]}")
	while [ ${#remaining[@]} -gt 0 ]; do
		pick event "${remaining[@]}"
		remaining=("${remaining[@]:0:drawn}" "${remaining[@]:drawn + 1}")
		# shellcheck disable=SC2086
		pick node $nodes
		say "begin: $event $node"
		"begin_$event"
		draw "$pause_max"
		pass_requests $((drawn + 1))
		draw $((2 * overlap_max))
		if [ ${#endings[@]} -gt "$drawn" ] ||
		    [ ${#endings[@]} -gt $overlap_max ]; then
			finish_any
		fi
	done
}
finish_any() {
	draw ${#endings[@]}
	finish "$drawn"
}

# A policy may approve a quarantine, but only an operator ends it.
end_quarantines() {
	local plan
	for plan in $(ask "${nodes%% *}" 'plans?ended=yes' | jq '.plans[] |
	    select(.strategy == "quarantine" and .state == "succeeded").id'); do
		say "rollback of quarantine $plan"
		accepts rollback "$plan" -r test ||
		    say "  refused: $(cat "$work/command.log")"
	done
}

# A leader that cannot record a change repeats its entry without end.
log_is_idle() {
	local index
	index=$(ask "${nodes%% *}" cluster/status | jq -r .state.applied_index)
	sleep 1
	has "${nodes%% *}" cluster/status ".state.applied_index == $index"
}

# A summary of the tests shows only the first five lines that contain "FAIL".
fail_with_differences() {
	local result=$work/zz-result.log
	echo "FAIL: the clusters differ with seed $seed: $(head -n 1 "$result")"
	tail -n +2 "$result" | tr -s ' ' | paste -sd ';' | fold -w 390 |
	    sed -n '1,4s/^/FAIL: /p'
	exit 1
} >&2

say "seed $seed; set DROVER_SOAK_SEED to repeat it"
[ "${2:-}" != random ] || thin_events
[ -z "${DROVER_SOAK_MISHAPS:-}" ] || read -ra events <<<"$DROVER_SOAK_MISHAPS"
for node in $nodes; do
	wanted[$node/backend/$ollama_port]='name: ollama'
	wanted[$node/backend/$llama_port]='name: llama'
	wanted[$node/model/$llama_port]=other:latest
	wanted[$node/node]='zone: east'
	wanted[$node/router]='workers: 3'
done
wanted[file/routes]='{model: "mock*", ttft: 5s, cache: true}'
wanted[file/notify]='{name: file, command: SCRIPT, delay: 0s}'
wanted[shared/alias]='alias set chat mock'
wanted[shared/key]='key put shop --requests 60'
build_cluster

echo "$nodes" >"$work/nodes"
: >"$work/sent"
start traffic send_traffic
traffic=$last
run_events
while [ ${#endings[@]} -gt 0 ]; do
	finish_any
done
# drover may have seen a request that controls a server as a direct client.  Make
# sure of one, so that its traces are compared in every run.
on_host "${nodes%% *}" curl -s -m 60 -o /dev/null \
    "127.0.0.1:$ollama_port/api/generate" \
    -d '{"model": "mock", "prompt": "load 1 2 1500"}'
: >"$work/quiet"

say "the cluster settles"
declare -p nodes wanted >"$work/wanted"
start fresh env TMPDIR="$work" unshare --net bash "$0" "$bin" fresh "$work"
await_within 300 "the fresh cluster" test -e "$work/fresh"
wait "$traffic"
end_quarantines
# shellcheck disable=SC2086
python3 "$tests/helpers/settle.py" "$bin" "$work" "$work/fresh" $nodes \
    >"$work/zz-result.log" 2>&1 || fail_with_differences

await "the log to be idle" log_is_idle
# The routers' knowledge of remote backends is in no table.
for node in $nodes; do
	for model in $(ask "$node" models | jq -r '.models[].name'); do
		await "$node to serve $model" infer "$node" "$model"
	done
done
say "the clusters agree"
