# Runs quickstart --demo in tmux.  Source this file after library.sh.

command -v tmux >/dev/null || skip "tmux is not installed"
"$DROVER_SOURCE/tools/install-packages" -n build demo >/dev/null ||
    skip "packages are missing"
[ -z "${DROVER_SANITIZE:-}" ] || not_applicable "this is not a release build"

# Give quickstart the programs under test, so that it does not build any.
tree="$work/a tree"
mkdir -p "$tree/build" "$tree/tests" "$work/tmp"
cp -r "$DROVER_SOURCE/quickstart" "$DROVER_SOURCE/tools" "$tree"
cp -r "$DROVER_SOURCE/tests/mock" "$tree/tests"
ln -s "$bin/.." "$tree/build/release"
echo '#!/bin/sh' >"$tree/tools/build"
export XDG_STATE_HOME=$work XDG_CONFIG_HOME=$work

terminal() {
	tmux -S "$work/tmux" -f /dev/null "$@"
}

# The last screen is printed with the other logs if the test fails.
screen_has() {
	terminal capture-pane -p -t "$1" >"$work/screen.log" &&
	    finds -- "$2" "$work/screen.log"
}

# open NAME PORT HANG CHANGE [CROWD [LEAK]]: start a demo, with the delays of
# its faults in seconds.  The port must be outside the range of other tests.
# The demo starts with its cluster, unless $part is set; empty means both parts.
open() {
	terminal new-session -d -s "$1" -x 80 -y 24 "TMPDIR=$work/tmp \
	    DROVER_DEMO_PORT=$2 DROVER_DEMO_HANG=$3 DROVER_DEMO_CHANGE=$4 \
	    DROVER_DEMO_CROWD=${5:-86400} DROVER_DEMO_LEAK=${6:-86400} \
	    DROVER_DEMO_PART=${part-cluster} DROVER_DEMO_UNLOAD=0 \
	    TERM=screen exec '$tree/quickstart' --demo 2>$work/$1.log"
}

# Print the runtime directory that a demo announced.
runtime() {
	sed -n 's/.* -d \(.*\) models$/\1/p' "$work/$1.log" | tail -n 1
}

nothing_left() {
	local directory=${1%/*/run}

	[ ! -e "$directory" ] && ! grep -qszxF \
	    "DROVER_DEMO_DIRECTORY=$directory" /proc/[0-9]*/environ
}
