#!/bin/bash
# Eight nodes lose a zone, suffer a bad change, and lose power.  With default
# settings, each incident gives at most three notifications and needs at most
# one approval, after which the clients are served by every node again.
# shellcheck disable=SC2034 # The libraries read the variables.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
. "$tests/lib/mishap-library.sh"
. "$tests/lib/ledger-library.sh"
time_scale 4
collect_interval=1s
all=(n1 n2 n3 n4 n5 n6 n7 n8)
zones=(c a b)

# A server exits while the file "broken" exists, and does not listen while its
# gate does.  It appends its number to "starts".
install /dev/stdin "$work/serve" <<END
#!/bin/sh
echo \$1 >>"$work/starts"
[ ! -e "$work/broken" ] || exit 1
echo \$\$ >"$work/n\$1/server"
while [ -e "$work/n\$1/gate" ]; do sleep 0.2; done
exec "$DROVER_BUILD/tests/mock-backend" -n b00\$1 11434
END

add_node() {
	local number=${1#n} start=join_node node=$1 receiver=
	add_host "$1"
	[ "$1" != n1 ] || start=found_cluster node=
	# The script would work even on a node that is cut off, unlike a pager.
	# The time scale does not apply to the delay, so halve its default.
	[ "$number" -gt 2 ] ||
	    receiver="{name: file, command: $work/notify, delay: 5s}"
	# shellcheck disable=SC2086 # found_cluster takes no name.
	node_lines="  zone: ${zones[number % 3]}" $start $node \
	    '  election_timeout: 2s' 'store: {series: off}' \
	    "notify: [$receiver]" backends: \
	    "  - {name: mock, kind: ollama, url: 'http://127.0.0.1:11434'," \
	    "     command: $work/serve $number}"
}

# is_served_by COUNT: succeed if no client fails, and that many nodes serve.
is_served_by() {
	on_host n1 "$DROVER_BUILD/tests/open-load" -c 16 -n 64 -k 4 -g 20 \
	    -o "$work/ledger" 11435 &&
	    ledger summary "$work/ledger" | jq -e '.failed == 0' &&
	    [ "$(cut -d ' ' -f 4 "$work/ledger" | sort -u | wc -l)" = "$1" ]
}

has_starts() {
	[ "$(wc -l <"$work/starts")" = "$1" ]
}

# has_plans COUNT FILTER
has_plans() {
	has n1 plans "[.plans[] | select($2)] | length == $1"
}

# A busy machine causes other faults, such as node.mem and backend.slow.
notifications() {
	grep -E "^[^ ]+ [^ ]+ ($outage_classes|leader.none|quorum.lost) " \
	    "$work/notified.log"
}

is_notified() {
	notifications | tail -n 1 | cut -d ' ' -f 2 | finds -x "$1"
}

is_quiet() {
	is_clear n1 "$outage_classes" && has_plans 0 true
}

# end_incident NAME: check the recovery and the number of notifications.
end_incident() {
	await_within 180 "every node to serve after $1" is_served_by 8
	await_within 180 "the faults and plans of $1 to end" is_quiet
	await_within 120 "the end of $1 to be notified" is_notified over
	[ "$(notifications | wc -l)" -le 3 ] ||
	    fail "$1 gave more than three notifications"
	echo "$1, over at $SECONDS s:"
	notifications
	: >"$work/notified.log"
}

lose_zone() {
	cut_link n3
	cut_link n6
	await_within 120 "the lost zone to be notified" notifications
	await_within 120 "the other zones to serve" is_served_by 6
	restore_link n3
	restore_link n6
	end_incident "a lost zone"
}

make_bad_change() {
	local node group
	touch "$work/broken"
	for node in "${all[@]}"; do
		touch "$work/$node/gate"
		kill -KILL "$(<"$work/$node/server")"
	done
	await_within 120 "eight plans" has_plans 8 '.state == "proposed"'
	await_within 120 "the bad change to be notified" notifications
	! is_served_by 8 >/dev/null || fail "dead servers served the clients"

	rm "$work/broken"
	: >"$work/starts"
	group=$(open_faults n1 backend.crash | head -n 1)
	await "the approval" ctl n1 approve "G$group"
	await "seven plans to wait" has_plans 7 '.blocked_by == "batch"'
	await "one server to start" has_starts 1
	rm "$work/n$(<"$work/starts")/gate"
	# None of these can finish, so they must start together.
	await "the other servers to start" has_starts 8
	rm "$work"/n?/gate
	end_incident "a bad change"
	has_starts 8 || fail "a server was started twice"
}

cut_power() {
	local node
	for node in "${all[@]}"; do
		cut_link "$node"
	done
	for node in "${all[@]}"; do
		power_off "$node"
		touch "$work/$node/gate"
		restore_link "$node"
	done
	# The voters return first, and find the other machines down.  All servers
	# are slow to open their ports.
	for node in "${all[@]}"; do
		[ "$node" != n4 ] ||
		    await_within 120 "the power cut to be notified" \
		    is_reported n1 node.down
		power_on "$node"
		run_node "$node"
	done
	await_within 120 "eight servers to be starting" has n1 backends \
	    '[.backends[] | select(.state == "loading")] | length == 8'
	has_plans 0 '.strategy == "backend.restart"' ||
	    fail "a starting server is to be restarted: $(ctl n1 plans)"
	rm "$work"/n?/gate
	await_within 120 "each outage to be recorded" \
	    has n1 report '[.faults[] |
	    select(.class == "node.crash" and .end_ms > 0)] | length == 8'
	end_incident "a power cut"
}

for node in n1 n2 n3; do
	add_node $node
done
for node in "${all[@]:3}"; do
	seat=--plain add_node "$node"
done
await "three voters" members n1 voter 3
await_within 120 "every node to serve" is_served_by 8
await_within 120 "a quiet cluster" is_quiet
# On a busy machine, a joining node can count as down.
! notifications || await_within 120 "the end of that fault" is_notified over
: >"$work/notified.log"

echo "started at $SECONDS s"
lose_zone
make_bad_change
cut_power
