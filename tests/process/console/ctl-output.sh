#!/bin/bash
# droverctl writes through a FIFO or a symbolic link instead of replacing it.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

configure n1
run_node n1
await "n1 to start" has n1 cluster/status '.state.nodes == 1'
mkfifo "$work/fifo"
ln -s file "$work/link"
for verb in image backup; do
	: >"$work/file"
	! ctl n1 $verb "$work/link" >"$work/out" 2>&1 &&
	    grep -q 'use --overwrite' "$work/out" && [ ! -s "$work/file" ] ||
	    fail "$verb replaced a file: $(cat "$work/out")"
	ctl n1 $verb --overwrite "$work/link" >"$work/out"
	[ -L "$work/link" ] && [ -s "$work/file" ] ||
	    fail "$verb replaced a symbolic link"
	start reader cp "$work/fifo" "$work/copy"
	ctl n1 $verb "$work/fifo" >"$work/out"
	[ -p "$work/fifo" ] || fail "$verb replaced a FIFO"
	wait "$last"
	cmp -n 8 "$work/copy" "$work/file" || fail "$verb wrote other data"
done
mkdir "$work/try"
ctl n1 restore "$work/copy" --state-directory "$work/try" -y >"$work/out" ||
    fail "the backup from the FIFO is invalid"
status=0
(cd "$work" && ctl n1 backup - >out 2>&1) || status=$?
[ "$status" -eq 64 ] && [ ! -e "$work/-" ] ||
    fail "a backup to standard output: $(cat "$work/out")"
