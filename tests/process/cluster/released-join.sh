#!/bin/bash
# Nodes join a cluster whose leader runs the other version, receive its state
# and become voters.  A leader of either version can heal a backend on a node of
# the other.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/released-library.sh"

policy="  election_timeout: $election_timeout
policies:
  - name: crashes
    class: backend.crash
    allow: backend.restart"

# with_command NODE: print the configuration of a backend that drover starts.
with_command() {
	local port
	port=$(free_port)
	cat >"$work/$1.backend" <<-END
	#!/bin/sh
	echo \$\$ >"$work/$1.backend.pid"
	exec "$load_tools/mock-backend" -n b00${1#n} $port
	END
	chmod +x "$work/$1.backend"
	printf '%s\n' backends: '  - name: own' \
	    "    url: http://127.0.0.1:$port" "    command: $work/$1.backend"
}

# enter NODE VERSION
enter() {
	version[$1]=$2
	all="$all $1"
	"$2" join_node "$1" "$policy" "$(with_command "$1")"
	await "$1 has a snapshot" has n1 cluster/status \
	    "any(.members[]; .name == \"$1\" and .snapshot_index > 0)"
}

# plan NODE FILTER: check the newest plan for the crash of NODE's backend.
plan() {
	old ctl n1 -j plans --ended | jq -e "[.plans[] |
	    select(.target == \"$1/own\" and .strategy == \"backend.restart\")
	    ][-1] | $2"
}
heal() {
	await "the backend of $1 is up" has n1 backends \
	    ".backends[] | select(.node == \"$1\") | .state == \"up\""
	kill -KILL "$(cat "$work/$1.backend.pid")"
	await "a plan for $1" plan "$1" '.state == "proposed"'
	succeed old n1 approve "$(plan "$1" .id)" -r "seen the log"
	await_within 120 "$1 is healed" plan "$1" \
	    '.state == "succeeded" and .verdict == "helped"'
	await_agreement
}

# shellcheck disable=SC2034 # for released-library.sh
version[n1]=old all=n1 nodes=n1
old found_cluster "$policy"
enter n2 new
enter n3 old
nodes='n1 n2 n3'
await "three voters" members n1 voter 3
say "the released version leads"
lead n1
heal n2

say "this version leads"
lead n2
enter n4 old
nodes+=' n4'
heal n3
show_everywhere
no_trouble
