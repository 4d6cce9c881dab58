#!/bin/bash
# A node's baseline is learned from time series that an earlier version
# recorded.  It survives a restart, and is passed to a machine that replaces the
# node.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

command -v rrdtool >/dev/null || skip "rrdtool is not installed"
# shellcheck disable=SC2034 # for cluster-library.sh
seat=--plain
# knows_from WHERE
knows_from() {
	await "n2 to load the baselines from $1" grep -q \
	    "loaded the baselines from $1" "$work/n2.log"
}

# Create twelve hours of history that end now.
series=$work/n2/state/rrd/n2/node.rrd
now=$(($(date +%s) / 60 * 60))
mkdir -p "${series%/*}"
chmod -R go-w "$work/n2"
rrdtool create "$series" --start $((now - 43260)) --step 60 \
    DS:load1:GAUGE:120:U:U DS:forks:GAUGE:120:U:U RRA:AVERAGE:0.5:1:10080
for ((at = now - 43200; at <= now; at += 60)); do
	echo "$at:1.$((at / 60 * 7 % 10)):$((20 + at / 60 * 5 % 7))"
done | xargs rrdtool update "$series"

found_cluster
join_node n2 'store:' '  series: off'
knows_from 'the recorded history'
await 'n1 to store the baseline of n2' \
    test -s "$work/n1/state/usual/n2.usual"
no_match -q 'loaded the baselines' "$work/n1.log" ||
    fail 'n1 loaded the baseline of n2 as its own'

stop_node n2
rm -r "$work/n2/state/rrd"
run_node n2
knows_from 'the local file'

kill_node n2
await 'n2 to be down' has n1 nodes/n2 '.node.state == "down"'
rm -r "$work/n2" "$work/n2.log"
join_node n2
knows_from n1
