# The cluster of cluster/settle.sh.  Source this file after mishap-library.sh.
#
# The variable "nodes" and the array "wanted" describe the whole configuration,
# so that the same functions can build a second cluster from them.
#
#	wanted[NODE/backend/PORT]	the backend's fields, if it is configured
#	wanted[NODE/model/PORT]		the model that the server has
#	wanted[NODE/node], .../router	a line of that section
#	wanted[NODE/section]		a further section
#	wanted[NODE/invalid]		text that makes the file invalid
#	wanted[file/SECTION]		a list that is the same in all files
#	wanted[shared/NAME]		the command that creates a shared object

# The test runs the servers on the first two ports, and droverd the third.
ollama_port=9001 llama_port=9002 managed_port=9003 closed_port=9004
# shellcheck disable=SC2034 # for cluster-library.sh
collect_interval=500ms
declare -A wanted server_pid

time_scale 20

# The hosts share the disks and memory of a busy machine, so their trends would
# raise predictions.
write_configuration() {
	local node=$1 port section list backends=() lines=()
	local script=$work/notify
	for port in $ollama_port $llama_port $managed_port; do
		[ -n "${wanted[$node/backend/$port]:-}" ] || continue
		backends+=("  - url: http://127.0.0.1:$port"
		    "    ${wanted[$node/backend/$port]//, /$'\n    '}")
		[ "$port" != $managed_port ] ||
		    backends+=("    command: $DROVER_BUILD/tests/mock-backend $port")
	done
	[ ${#backends[@]} -eq 0 ] || lines=(backends: "${backends[@]}")
	for section in notify policies routes; do
		list=${wanted[file/$section]:-}
		[ -z "$list" ] || lines+=("$section: [${list//SCRIPT/$script}]")
	done
	# A process may read the file at any time, so replace it atomically.
	mkdir -p "$work/draft/$node"
	cp "$work/$node/address" "$work/draft/$node"
	node_lines="  ${wanted[$node/node]:-}" \
	    router_lines="  ${wanted[$node/router]:-}" work=$work/draft \
	    configure "$node" "${lines[@]}" "${wanted[$node/section]:-}" \
	    "${wanted[$node/invalid]:-}" \
	    'fault_tolerance: {predictive_detection: {enabled: false}}'
	sed -i 's/level: debug/level: info/' "$work/draft/$node/drover.conf"
	mv "$work/draft/$node/drover.conf" "$work/$node"
}

start_server() {
	local kind=ollama
	[ "$2" != $llama_port ] || kind=llama-server
	mock_on "$1" "$1-$2" "$2" -n mock -k $kind -s 4 \
	    -m "${wanted[$1/model/$2]:-mock:latest}"
	server_pid[$1/$2]=$last
	disown "$last"
}

stop_server() {
	kill -KILL "${server_pid[$1/$2]}"
	await "the server $1/$2 to exit" ended "${server_pid[$1/$2]}"
}

start_servers() {
	start_server "$1" $ollama_port
	start_server "$1" $llama_port
}

# set_clock NODE UNITS: set the offset of a node's clock; see step-clock.c.
set_clock() {
	printf %b "\\0$(printf %o $(($2 & 255)))" 1<>"$work/$1/clock"
}

start_node() {
	LD_PRELOAD=$DROVER_BUILD/tests/programs/libstep-clock.so \
	    STEP_CLOCK_FILE=$work/$1/clock run_node "$1"
	disown "$last"
}

# An earlier attempt may have succeeded although its response was lost.
accepts() {
	local node
	for node in $nodes; do
		[ "$node" != "${absent:-}" ] || continue
		! ctl "$node" "$@" >"$work/command.log" 2>&1 || return 0
		no_match -qE ' NO_(NODE|INVITATION|SETTING|KEY|PLACEMENT|ALIAS|HOST)\)' \
		    "$work/command.log" || return 0
	done
	return 1
}

# operate VERB...: repeat a command until the cluster accepts it.  The node in
# $absent is not used.
operate() {
	await_within 120 "droverctl $*" accepts "$@"
}

prepare_host() {
	add_host "$1"
	set_clock "$1" 0
	start_servers "$1"
	write_configuration "$1"
}

# admit_node NODE: let a node join the cluster of $nodes, and start it.
admit_node() {
	local id
	await_within 120 "$1 to join" try_to_join "$1"
	start_node "$1"
	# Each failed attempt has left an invitation.
	operate -j cluster tokens
	for id in $(jq -r '.invitations[].id' "$work/command.log"); do
		operate cluster revoke "$id"
	done
}
try_to_join() {
	accepts cluster token &&
	    join "$1" "$(grep -om 1 'drover1\.[A-Za-z0-9_-]*' "$work/command.log")"
}

await_voters() {
	local node all
	read -ra all <<<"$nodes"
	for node in $nodes; do
		await_within 120 "$node to see ${#all[@]} voters" \
		    members "$node" voter ${#all[@]}
	done
}

# A single node stays without a named cluster, as most installations do.
build_cluster() {
	local node name first=${nodes%% *}
	for node in $nodes; do
		prepare_host "$node"
	done
	start_node "$first"
	await_within 120 "$first to start" has "$first" cluster/status \
	    '.state.nodes == 1 and .state.feature_level >= 5'
	if [ "$first" != "$nodes" ]; then
		nodes=$first operate cluster init test
		for node in ${nodes#* }; do
			nodes=$first admit_node "$node"
		done
	fi
	await_voters
	for name in "${!wanted[@]}"; do
		# shellcheck disable=SC2086 # the words of a command
		[[ $name != shared/* || -z ${wanted[$name]} ]] ||
		    operate ${wanted[$name]}
	done
}
