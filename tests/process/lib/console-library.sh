# Functions for the console tests.  Source this file after library.sh.  The
# console runs in a private tmux and displays the segment of console-writer.

command -v tmux >/dev/null || skip "tmux is not installed"
drover=$bin/drover
segments=$work/segments
place="-d $segments"
export LC_ALL=C.UTF-8 XDG_STATE_HOME=$work/state
export DROVER_MAN_PATH=$DROVER_BUILD/man
mkdir -m 700 "$segments"

mux() {
	tmux -S "$work/tmux" -f /dev/null "$@"
}

cleanup_test() {
	mux kill-server 2>/dev/null || true
}

start_writer() {
	start writer "$DROVER_BUILD/tests/console-writer" "$segments"
	writer=$last
	await "a segment" test -e "$segments/core.seg"
}

# open_console WIDTH HEIGHT [ARGUMENT...]: start the console from a shell that
# prints its exit status afterwards.  $place holds the options that select the
# data source.  It opens on the Nodes screen, unless an ARGUMENT selects another.
open_console() {
	local size="-x $1 -y $2"
	shift 2
	# shellcheck disable=SC2086
	mux new-session -d $size "env PS1='shell> ' bash --norc --noprofile"
	await "a shell" output_has '^shell>' screen
	keys "'$drover' $place -s nodes $*; echo ended: \$?" Enter
}

# The last screen is printed with the other logs if the test fails.
screen() {
	mux capture-pane -p | tee "$work/screen.log"
}

keys() {
	mux send-keys "$@"
}

# see PATTERN: wait until PATTERN appears on the screen.
see() {
	await "on the screen: $1" output_has "$1" screen
}

# Print the console's process id.  It is the only child of the shell.
console_pid() {
	pgrep -P "$(mux display-message -p '#{pane_pid}')" -x drover
}
