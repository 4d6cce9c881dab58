#!/bin/bash
# Measure the resource use of an idle droverd with all its processes, alone and
# as the most expensive node of a cluster of five.  rest.py explains the method.
#
# Usage: daemon.sh [--smoke] [-v] [alone|five].  -v gives details by process and
# file.  The programs are taken from PATH.
set -u
command -v python3 >/dev/null || { echo "SKIP: no python3"; exit 77; }
source=$(cd "$(dirname "$0")/../.." && pwd)
settle=15 seconds=60 verbose='' parts='alone five'
for word; do
	case $word in
	--smoke) settle=0 seconds=1 ;;
	-v) verbose=-v ;;
	alone | five) parts=$word ;;
	*) echo "usage: daemon.sh [--smoke] [-v] [alone|five]" >&2; exit 64 ;;
	esac
done
set -- "$(dirname "$(command -v droverd)")"
. "$source/tests/process/lib/library.sh"
. "$tests/lib/cluster-library.sh"

# measure NAME MIB PERCENT PID...
measure() {
	local name=$1
	shift
	sleep "$settle"	# let the startup work finish
	"$source/tests/bench/rest.py" $verbose "$name" "$seconds" "$@"
}

# Use the default intervals and a router, but do not discover any model servers
# that run on this machine.
configure() {
	mkdir -p "$work/$1"
	cat >"$work/$1/drover.conf" <<-END
	node:
	  name: $1
	  address: 127.0.0.1
	backend:
	  discover: false
	router:
	  listen: "$(router_of "$1" 5)"
	  peers: "$(router_of "$1" 10)"
	cluster:
	  listen: "$(address_of "$1")"
	END
}

alone() {
	configure n0
	run_node n0
	await "droverd shows itself" "$bin/droverstat" -1 -d "$work/n0/run"
	measure daemon 14 0.15 "$(pid_of_node n0)"
	stop_node n0
	rm "$work/n0/pid"
}

five() {
	local node
	found_cluster 2>"$work/found.log"
	for node in n2 n3 n4 n5; do
		join_node "$node"
	done
	await_keys 5
	# shellcheck disable=SC2046
	measure daemon_of_five 0 0.5 $(cat "$work"/n?/pid)
	for node in n5 n4 n3 n2 n1; do
		stop_node "$node"
	done
}

for part in $parts; do
	"$part"
done
