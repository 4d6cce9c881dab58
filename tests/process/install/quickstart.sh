#!/bin/bash
# quickstart leaves nothing behind, however it exits, and a second quickstart
# opens another console on the running droverd.  The test uses a copy of the
# tree, because quickstart builds in it.
. "$(dirname "$0")/../lib/library.sh"

command -v tmux >/dev/null || skip "tmux is not installed"
"$DROVER_SOURCE/tools/install-packages" -n build >/dev/null ||
    skip "packages are missing"
export XDG_RUNTIME_DIR=$work/run
export TERM=screen-256color
unset DROVER_RUNTIME_DIRECTORY
mkdir -m 0700 "$XDG_RUNTIME_DIR"
tree=$work/tree
mkdir "$tree"
(cd "$DROVER_SOURCE" && tests/lint/files | tar -cf - -T -) |
    tar -xf - -C "$tree"
socket=$work/tmux

cleanup_test() {
	tmux -S "$socket" kill-server 2>/dev/null || :
	for pid in $(ours); do
		kill -KILL "$pid" 2>/dev/null || :
	done
}

# Print the ids of the processes that run a program from the copied tree.
ours() {
	for link in /proc/[0-9]*/exe; do
		case $(readlink "$link" 2>/dev/null) in
		"$tree"/*)	echo "$link" | cut -d/ -f3 ;;
		esac
	done
}

none_runs() {
	[ -z "$(ours)" ]
}

nothing_left() {
	none_runs && [ ! -e "$XDG_RUNTIME_DIR/drover" ]
}

# tmux exits after quickstart, which exits after its processes.  Wait for tmux,
# or the next session could find its name in use or its server exiting.
await_no_tmux() {
	await "tmux to exit" output_has \
	    'no server running\|error connecting' tmux -S "$socket" has-session
}

screen_has() {
	tmux -S "$socket" capture-pane -p -t "${2:-one}" 2>/dev/null |
	    grep -q -- "$1"
}

# begin NAME [OPTION...]: start quickstart in a tmux session.
begin() {
	local name=$1
	shift
	[ "$name" = two ] || await_no_tmux
	tmux -S "$socket" -f /dev/null new-session -d -s "$name" -x 80 -y 24 \
	    "exec $tree/quickstart $* 2>$work/$name.log"
}

# open NAME: start quickstart and wait until its console shows the node.
open() {
	begin "$1"
	await "the console shows this node" \
	    screen_has "$(hostname | cut -c1-8)" "$1"
}

script_pid() {
	tmux -S "$socket" display-message -p -t "$1" '#{pane_pid}'
}

# The first run builds the tree.  Without a terminal, it prints one screen.
"$tree/quickstart" --once >"$work/once" 2>"$work/once.log" </dev/null ||
    fail "quickstart --once: exit $?"
grep -q "$(hostname | cut -c1-8)" "$work/once" ||
    fail "quickstart --once does not show this node"
no_match -q "$(printf '\033')" "$work/once" ||
    fail "quickstart --once prints escape sequences"
nothing_left || fail "left behind by --once: $(ours)"

open one
tmux -S "$socket" send-keys -t one q
await "q stops everything" nothing_left

open one
tmux -S "$socket" send-keys -t one C-c
await "Ctrl-C stops everything" nothing_left

open one
kill -TERM "$(script_pid one)"
await "SIGTERM stops everything" nothing_left

open one
tmux -S "$socket" kill-server
await "a vanished terminal stops everything" nothing_left

open one
kill -KILL "$(script_pid one)"
await "a killed quickstart leaves no process" none_runs
rm -rf "$XDG_RUNTIME_DIR/drover"

# Ctrl-Z returns to the shell, and fg returns to the console.
await_no_tmux
tmux -S "$socket" -f /dev/null new-session -d -s shell -x 80 -y 24 \
    "bash --norc -i"
tmux -S "$socket" send-keys -t shell "$tree/quickstart" Enter
await "the console shows this node" screen_has ' LIVE' shell
tmux -S "$socket" send-keys -t shell C-z
shell_is_back() {
	! screen_has ' LIVE' shell
}
await "the shell is back" shell_is_back
tmux -S "$socket" send-keys -t shell "clear; jobs; fg" Enter
await "the console is back" screen_has ' LIVE' shell
tmux -S "$socket" send-keys -t shell q
await "q stops everything" nothing_left
tmux -S "$socket" kill-session -t shell

open one
open two
grep -q 'another console' "$work/two.log" ||
    fail "a second quickstart does not say that one runs"
grep -aq 'droverd .* on ' "$tree/build/droverd.log" ||
    fail "a second quickstart erased the log of the first"
tmux -S "$socket" send-keys -t two q
one_is_left() {
	[ "$(tmux -S "$socket" list-sessions -F '#{session_name}')" = one ]
}
await "the second quickstart exits" one_is_left
[ -n "$(ours)" ] || fail "the second quickstart stopped the first"
tmux -S "$socket" send-keys -t one q
await "the first stops everything" nothing_left

# --cluster runs several local nodes for as long as the console is open.
"$tree/quickstart" --cluster 3 --once >"$work/three" 2>"$work/three.log" \
    </dev/null || fail "quickstart --cluster 3: exit $?"
grep -q '3 nodes: 3 up ' "$work/three" ||
    fail "expected three nodes: $(cat "$work/three")"
for node in n1 n2 n3; do
	grep -q "[│|] ${node}[ /]" "$work/three" ||
	    fail "$node is not shown: $(cat "$work/three")"
done
nothing_left || fail "left behind by --cluster: $(ours)"
begin three --cluster 3
await_within 90 "the console shows three nodes" \
    screen_has '3 nodes: 3 up ' three
await "droverctl finds the nodes" output_has '^n3 ' \
    "$tree/build/release/bin/droverctl" nodes
tmux -S "$socket" send-keys -t three q
await "q stops all three" nothing_left
for wrong in "--cluster 1" "--cluster" "--cluster 3 -f /dev/null"; do
	status=0
	# shellcheck disable=SC2086
	"$tree/quickstart" $wrong >"$work/refused" 2>&1 || status=$?
	[ "$status" -eq 64 ] || fail "$wrong: exit $status"
done

# An unusable runtime directory is refused with a message.
mkdir "$XDG_RUNTIME_DIR/drover"
chmod 0777 "$XDG_RUNTIME_DIR/drover"
! "$tree/quickstart" --once >"$work/refused" 2>&1 </dev/null ||
    fail "a world-writable directory was used"
grep -q "$XDG_RUNTIME_DIR/drover" "$work/refused" ||
    fail "the error does not name the directory: $(cat "$work/refused")"
[ -z "$(ours)" ] || fail "left behind: $(ours)"
