# Functions for tests with several nodes.  Source this file after library.sh.
# The nodes n1, n2 and so on each run a droverd on loopback, in a subdirectory
# of $work.

command -v curl >/dev/null || skip "curl is not installed"
command -v jq >/dev/null || skip "jq is not installed"
export LC_ALL=C.UTF-8
. "$tests/lib/acts-library.sh"

# Reserve the ports of the nodes.
take_ports

# address_of NODE prints a node's address, and place_of NODE prints the command
# prefix that runs a program on its host.  All nodes use loopback unless the
# test sources network-library.sh.
address_of() {
	echo "127.0.0.1:$((port_base + ${1#n}))"
}
place_of() {
	[ ! -e "$work/$1/place" ] ||
	    echo "nsenter --net=/proc/$(cat "$work/$1/place")/ns/net"
}

# configure NODE [LINE...]: write a node's configuration file.  The LINEs are
# appended to the last section, "cluster", and may start other sections.
# $router_lines, $node_lines and $collect_lines are added to the sections with
# those names, and $collect_interval sets collect.interval.
configure() {
	local node=$1 address listen='' peers=''
	address=$(address_of "$1")
	if [ "${routers:-no}" != no ]; then
		listen=$(router_of "$node")
		peers=$(router_of "$node" 8)
	fi
	shift
	mkdir -p "$work/$node"
	cat >"$work/$node/drover.conf" <<-END
	node:
	  name: $node
	  address: ${address%:*}
	${node_lines:-}
	log:
	  level: debug
	collect:
	  interval: ${collect_interval:-200ms}
	${collect_lines:-}
	backend:
	  discover: false
	router:
	  listen: "$listen"
	  peers: "$peers"
	${router_lines:-}
	cluster:
	  listen: "$address"
	END
	[ $# -eq 0 ] || printf '%s\n' "$@" >>"$work/$node/drover.conf"
}

# router_of NODE [PLACE]: print the address of a node's router.  There are ports
# for four nodes.  Routers are enabled only if the test sets routers=yes.
router_of() {
	echo "127.0.0.1:$((port_base + ${2:-4} + ${1#n}))"
}

# run_node NODE: start a node's droverd and append its output to NODE.log.
run_node() {
	# shellcheck disable=SC2046
	$(place_of "$1") "$bin/droverd" -r "$work/$1/run" -s "$work/$1/state" \
	    -f "$work/$1/drover.conf" >>"$work/$1.log" 2>&1 &
	last=$!
	started="$started $last"
	echo "$last" >"$work/$1/pid"
}

# Print the highest feature level of this tree.
newest_level() {
	sed -n 's/^#define FEATURE_NEWEST\t*//p' \
	    "$DROVER_SOURCE/lib/rules/cluster_state.h"
}

pid_of_node() {
	cat "$work/$1/pid"
}

# ctl NODE VERB...
ctl() {
	local node=$1
	shift
	"$bin/droverctl" -d "$work/$node/run" "$@"
}

# ask NODE PATH [CURL OPTION...]
ask() {
	local node=$1 path=$2
	shift 2
	if [ $# -eq 0 ]; then
		api_request "$work/$node/run/core.sock" 30 GET "$path"
		return
	fi
	curl -sS --max-time 30 --unix-socket "$work/$node/run/core.sock" \
	    "$@" "http://drover/api/v1/$path"
}

# act METHOD PATH BODY: send a request to one of $nodes, with a timeout of
# $patience seconds.  Each retry goes to the next node.
patience=10
act() {
	local all
	read -ra all <<<"$nodes"
	api_request "$work/${all[${tries:-0} % ${#all[@]}]}/run/core.sock" \
	    $patience "$@"
}

# has NODE PATH FILTER: succeed if the jq filter is true for the response.
has() {
	local shown
	# Tests poll with this, and a call of ask() would cost one more fork.
	shown=$(exec "$api_client" "$work/$1/run/core.sock" 30 GET "$2") &&
	    jq -e "$3" >/dev/null <<<"$shown"
}

# Kill all processes of a node at once, like a power failure.
kill_node() {
	local pid family
	pid=$(pid_of_node "$1")
	family="$pid $(cat "/proc/$pid/task/$pid/children" 2>/dev/null)"
	# Stop them all first.  Otherwise a child could notice that its parent
	# has died, and shut down cleanly before it is killed.
	# shellcheck disable=SC2086
	kill -STOP $family 2>/dev/null || true
	# shellcheck disable=SC2086
	kill -KILL $family 2>/dev/null || true
	for pid in $family; do
		await "$pid is gone" ended "$pid"
	done
}

# kill_core NODE: kill a node's core.  droverd restarts it.
kill_core() {
	local core
	core=$(pgrep -P "$(pid_of_node "$1")" -x drover-core) || return 0
	allow_crash KILL core
	# The core may have just exited.
	kill -KILL "$core" 2>/dev/null || true
	await "the core of $1 is gone" ended "$core"
}

stop_node() {
	kill -TERM "$(pid_of_node "$1")"
	await "$1 exits" ended "$(pid_of_node "$1")"
}

# locate_node NODE: see barrier-library.sh.
locate_node() {
	read -ra host <<<"$(place_of "$1")"
	runtime=$work/$1/run
	parent=$(pid_of_node "$1")
	[ ! -e "$work/$1/state/cluster/node.pem" ] || peers=$(router_of "$1" 8)
}

# await_nodes NODE...: a barrier, which includes the routers if they are enabled.
await_nodes() {
	[ "${routers:-no}" != no ] || set -- --cores "$@"
	barrier "$@"
}

# Print the leader according to NODE.  A stalled former leader is still listed
# as a leader, so pick the one with the highest term.
leader() {
	ask "$1" cluster/status | jq -r \
	    '[.members[] | select(.role == "leader")] | max_by(.term).name // ""'
}

# await_leader NODE: wait until NODE knows the leader, and set $leading.
see_leader() {
	leading=$(leader "$1")
	[ -n "$leading" ]
}
await_leader() {
	await "$1 knows the leader" see_leader "$1"
}

# found_cluster: start n1 and create the cluster "test".
found_cluster() {
	configure n1 "$@"
	run_node n1
	await "n1 is ready" has n1 cluster/status \
	    '.state.nodes == 1 and .state.feature_level >= 5'
	ctl n1 cluster init test >"$work/init.out" ||
	    fail "cluster init failed: $(cat "$work/init.out")"
	await "n1 has its certificate" has n1 cluster/status \
	    '.members[0].certificate > 0'
	await_nodes n1
}

# three_voters [LINE...]: form a cluster of n1, n2 and n3, and wait until each
# of them sees three voters.
three_voters() {
	local node
	found_cluster "$@"
	join_node n2 "$@"
	join_node n3 "$@"
	nodes='n1 n2 n3'
	for node in $nodes; do
		await "$node sees three voters" members "$node" voter 3
	done
	await_nodes n1 n2 n3
}

# invite NODE [OPTION...]: print a join token issued by NODE.
invite() {
	local node=$1
	shift
	ctl "$node" cluster token "$@" 2>"$work/invite.err" |
	    grep -o 'drover1\.[A-Za-z0-9_-]*' | head -n 1
}

# join NODE TOKEN: run "droverd join" with its output in join.out.
join() {
	# shellcheck disable=SC2046
	$(place_of "$1") "$bin/droverd" join -s "$work/$1/state" -f "$work/$1/drover.conf" \
	    "$2" >"$work/join.out" 2>&1
}

# join_node NODE [LINE...]: join with a token from n1 and start the node.  With
# seat=--plain it does not become a Raft member, which avoids a restart of its
# core.
join_node() {
	local node=$1
	shift
	configure "$node" "$@"
	# shellcheck disable=SC2086
	join "$node" "$(invite n1 ${seat:-})" || fail "$node cannot join: \
$(cat "$work/invite.err" "$work/join.out")"
	run_node "$node"
	await "n1 sees $node" is_up n1 "$node"
}

# is_up NODE OTHER: succeed if NODE sees OTHER as up.
is_up() {
	has "$1" nodes ".nodes[] | select(.name == \"$2\") | .state == \"up\""
}

# await_keys COUNT: wait until COUNT nodes have registered their keys.
known_by_keys() {
	has n1 nodes ".nodes | length == $1 and all(.key != \"\")"
}
await_keys() {
	await "the nodes' keys are pinned" known_by_keys "$1"
}

# recertify NODE DIRECTORY SECONDS: give a stopped node a new certificate from
# the CA in DIRECTORY, valid for SECONDS.  A negative value gives a certificate
# that expired that long ago.
recertify() {
	"$DROVER_BUILD/tests/recertify" "$work/$1/state/cluster" "$2" "$3" ||
	    fail "no certificate for $1"
}
# is_good_for NODE SECONDS: succeed if the node's certificate stays valid for
# more than SECONDS.
is_good_for() {
	local end
	end=$(openssl x509 -noout -enddate \
	    -in "$work/$1/state/cluster/node.pem" | cut -d= -f2)
	[ "$(date -d "$end" +%s)" -gt $(($(date +%s) + $2)) ]
}

# fault_text NODE CLASS: print the texts of the open faults of a class, or fail
# if there are none.
fault_text() {
	ask "$1" faults | jq -er ".faults[] | select(.class == \"$2\" and
	    (.state == \"open\" or .state == \"escalated\")) | .text"
}
fault_is_over() {
	has "$1" faults "[.faults[] | select(.class == \"$2\" and
	    .state != \"cleared\" and .state != \"resolved\")] == []"
}

# members NODE ROLE COUNT
members() {
	has "$1" cluster/status \
	    "[.members[] | select(.kind == \"$2\")] | length == $3"
}

# start_client NAME: send commands through all of $nodes in the background, and
# record the acknowledgements in NAME.acked.
start_client() {
	client "$work/$1.acked" "$1" 2>"$work/$1.log" &
	clients="${clients:-} $!"
	started="$started $!"
}

# more_acked COUNT: succeed if COUNT more commands have been acknowledged since
# $before was set.
more_acked() {
	[ "$(cat "$work"/*.acked 2>/dev/null | wc -l)" -ge \
	    $((before + $1)) ]
}

# acts_go_on [SECONDS]: wait until 20 more commands are acknowledged.
acts_go_on() {
	before=$(cat "$work"/*.acked 2>/dev/null | wc -l)
	await_within "${1:-$await_limit}" "actions are acknowledged" \
	    more_acked 20
}

stop_clients() {
	local pid
	touch "$work/stop"
	for pid in $clients; do
		wait "$pid" || fail "a client was refused: $(cat "$work"/?.log)"
	done
	cat "$work"/?.acked >"$work/acked"
}

# check_members NODE...: check that the members have identical logs that contain
# every acknowledged command.  A member that was offline is given time to catch
# up.
check_members() {
	local node directories=
	for node; do
		directories="$directories $work/$node/state"
	done
	# shellcheck disable=SC2086
	(await_within 20 "the members have the same state" \
	    check $directories) ||
	    fail "$(cat "$work/check.out")"
	cat "$work/check.out"
}

check() {
	"$DROVER_SOURCE/tests/check/drovercheck" --nodes "$@" \
	    --acked "$work/acked" >"$work/check.out"
}
