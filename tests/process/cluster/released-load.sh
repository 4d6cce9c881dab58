#!/bin/bash
# Upgrade a busy cluster in place, one node at a time, as the packages do.  Each
# model has one replica, and the clients do not retry.  No request may fail, and
# the usage report and the audit log must be complete afterwards.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/ledger-library.sh"
. "$tests/lib/released-library.sh"

# install_programs NODE DIRECTORY: replace the programs that the node runs.
install_programs() {
	mkdir -p "$work/$1-bin"
	cp --remove-destination "$2"/drover* "$work/$1-bin"
}

# Give each node its own programs.  Debug messages would overload the routers.
restart_installed() {
	# shellcheck disable=SC2034 # for cluster-library.sh
	local bin=$work/$1-bin
	stop_node "$1"
	install_programs "$1" "$released/bin"
	sed -i 's/level: debug/level: info/' "$work/$1/drover.conf"
	run_node "$1"
}

# Succeed if the node has no process left that runs a replaced program.
runs_installed() {
	! readlink /proc/[0-9]*/exe | finds "^$work/$1-bin/.* (deleted)$"
}

count_responses() {
	cat "$work"/*.asked | wc -l
}
has_responses() {
	[ "$(count_responses)" -ge "$1" ]
}
# The clients send 80 requests a second.
await_traffic() {
	await "more responses" has_responses $(($(count_responses) + 240))
}

released_cluster n4
for node in $all; do
	restart_installed "$node"
	await "$node responds" has "$node" nodes '.nodes | length == 4'
done
# Every voter has restarted, and a command may time out before the election.
await "all nodes agree on the leader" one_leads
show_everywhere
serve_everywhere
succeed old n1 key put client
secret=$(<"$work/out")
succeed old n1 -j audit --limit 1000
jq -cS . "$work/out" >"$work/old.audit"

accepts_key() {
	curl -sSf -H "X-Api-Key: $secret" "http://$(router_of "$1")/api/tags"
}

for node in $all; do
	await "$node to know the key" accepts_key "$node"
done

# Every router gets requests for the model of every node.
loads=()
for number in 1 2 3 4; do
	router=$(router_of n$number)
	for owner in 1 2 3 4; do
		loads+=("n$number-n$owner")
		# The release's router closes a connection that has been idle
		# for 2 s, even while the client is about to reuse it.
		start_load "${loads[-1]}" -I 1 -r 5 -k 5 -g 30 -m "of-n$owner" \
		    -i $((${#loads[@]} * 100000)) -H "X-Api-Key: $secret" \
		    "${router#*:}"
		await "the ledger" test -e "$work/${loads[-1]}.asked"
	done
done
await_traffic

lead n1
for node in n4 n3 n2 n1; do
	install_programs "$node" "$present"
	kill -USR2 "$(pid_of_node "$node")"
	await "$node to run the new programs" runs_installed "$node"
	# shellcheck disable=SC2034 # for released-library.sh
	version[$node]=new
	say "$node is upgraded"
	show_everywhere
	await_traffic
done

for name in "${loads[@]}"; do
	stop_load "$name"
done
cat "$work"/*.asked >"$work/ledger"
no_match -v ' answered ' "$work/ledger" || fail "requests failed:" \
    "$(grep -h '"status":5' "$work"/n?/state/access.log | tail -n 20)"
say "$(wc -l <"$work/ledger") requests were served"

usage_matches() {
	ask n1 'usage?by=key' | jq '.usage[] | select(.key == "client")' |
	    ledger usage "$work/ledger" >"$work/usage.log" 2>&1
}
await "the usage report to match the ledger" usage_matches
succeed new n1 -j audit --limit 1000
no_match -vxFf <(jq -cS . "$work/out") "$work/old.audit" ||
    fail "audit records are missing"
await_agreement
no_trouble
