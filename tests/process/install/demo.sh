#!/bin/bash
# quickstart --demo: a server hangs, the approved plan restarts it, and nothing
# is left behind.  Two demos run side by side.
. "$(dirname "$0")/../lib/library.sh"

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

# open NAME: start a demo whose first server hangs at once.  Both demos ask for
# the same ports, which are outside the range of other tests.
open() {
	terminal new-session -d -s "$1" -x 80 -y 24 "TMPDIR=$work/tmp \
	    DROVER_DEMO_PORT=7000 DROVER_DEMO_HANG=0 TERM=screen \
	    exec '$tree/quickstart' --demo 2>$work/$1.log"
}

# Print the runtime directory or the request command that a demo announced.
runtime() {
	sed -n 's/.* -d \(.*\) models$/\1/p' "$work/$1.log"
}
request() {
	grep -o 'curl .*' "$work/$1.log"
}

responds() {
	request "$1" | sed "s/gemma3/$2/; s/curl/& -m 5 --noproxy '*'/" | sh |
	    finds '"response":"simulated '
}

# The first "a" may only select the plan, or warn that the selection has moved.
open_dialog() {
	! screen_has one 'Approve plan' || return 0
	terminal send-keys -t one a
	return 1
}

nothing_left() {
	local directory=${1%/n1/run}

	[ ! -e "$directory" ] && ! grep -qszxF \
	    "DROVER_DEMO_DIRECTORY=$directory" /proc/[0-9]*/environ
}

# Without a model server, a plain quickstart suggests the demo.
echo '{backend: {discover: false}, router: {listen: ""}}' >"$work/drover.conf"
DROVER_RUNTIME_DIRECTORY=$work/run output_has 'try ./quickstart --demo' \
    "$tree/quickstart" --once -f "$work/drover.conf" ||
    fail "quickstart does not mention the demo"

open one
open two
await 90 "the label of the first demo" screen_has one DEMO-simulated
await 90 "the label of the second demo" screen_has two DEMO-simulated
await 30 "the request on the screen" screen_has one "$(request one)"
[ "$(request one)" != "$(request two)" ] || fail "the demos share a port"

# A hung server cannot exit by itself.
await 90 "the plan of the second demo" screen_has two 'needs approval'
kill -KILL "$(terminal display-message -p -t two '#{pane_pid}')"
await 30 "the end of the killed demo" nothing_left "$(runtime two)"

await 90 "the plan" screen_has one 'a approve'
await 30 "the outage" screen_has one 'mistral:7b is unavailable'
await 30 "the GPUs" screen_has one 'n3/0 .* [1-9][0-9]*% .*[4-8][0-9]C'
await 30 "the dialog" open_dialog
terminal send-keys -t one Enter
await 30 "the prompt for a reason" screen_has one '^reason:'
terminal send-keys -t one Enter
await 60 "the recovery on the screen" screen_has one 'backends 5/5 up'
await 60 "the recovery of the only replica" responds one mistral:7b
await 30 "a response to the suggested request" responds one gemma3
! grep 'killed by signal' "$(runtime one)"/../../n?/droverd.log ||
    fail "a process crashed"

terminal send-keys -t one q
await 30 "the end of the demo" nothing_left "$(runtime one)"
