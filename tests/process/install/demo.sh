#!/bin/bash
# quickstart --demo: a server hangs, the approved plan restarts it, and nothing
# is left behind.  Two demos run side by side.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/demo-library.sh"

# Print the request command that a demo announced.
request() {
	grep -o 'curl .*' "$work/$1.log"
}

responds() {
	request "$1" | sed "s/gemma3/$2/; s/curl/& -m 5 --noproxy '*'/" | sh |
	    finds '"response":"simulated '
}

# The first "a" may only select the plan, or warn that the selection has moved.
# The dialog ignores Enter until it has a preview, and then names its keys.
open_dialog() {
	! screen_has one 'y approve  x reject' || return 0
	terminal send-keys -t one a
	return 1
}

# Without a model server, a plain quickstart suggests the demo.
echo '{backend: {discover: false}, router: {listen: ""}}' >"$work/drover.conf"
DROVER_RUNTIME_DIRECTORY=$work/run output_has 'try ./quickstart --demo' \
    "$tree/quickstart" --once -f "$work/drover.conf" ||
    fail "quickstart does not mention the demo"

# Both demos ask for the same ports, and their first server hangs at once.
open one 7000 0 86400
open two 7000 0 86400
await_within 90 "the label of the first demo" screen_has one DEMO-simulated
await_within 90 "the label of the second demo" screen_has two DEMO-simulated
await "the request on the screen" screen_has one "$(request one)"
[ "$(request one)" != "$(request two)" ] || fail "the demos share a port"

# A hung server cannot exit by itself.
await_within 90 "the plan of the second demo" screen_has two 'needs approval'
kill -KILL "$(terminal display-message -p -t two '#{pane_pid}')"
await "the end of the killed demo" nothing_left "$(runtime two)"

await_within 90 "the plan" screen_has one 'a approve'
await "the outage" screen_has one 'mistral:7b is unavailable'
# Further problems leave space for only the first rows of the list.
await "the GPUs" screen_has one 'n2/0 .* [1-9][0-9]*% .*[4-8][0-9]C'
await "the dialog" open_dialog
terminal send-keys -t one Enter
await "the prompt for a reason" screen_has one '^reason:'
terminal send-keys -t one Enter
await "the recovery on the screen" screen_has one 'backends 5/5 up'
await "the recovery of the only replica" responds one mistral:7b
await "a response to the suggested request" responds one gemma3
no_match 'killed by signal' "$(runtime one)"/../../n?/droverd.log ||
    fail "a process crashed"

terminal send-keys -t one q
await "the end of the demo" nothing_left "$(runtime one)"
