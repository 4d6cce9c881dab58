# Functions for the history tests.  Source this file after library.sh, and set
# $run and $state to the directories.

# history_conf [LINE...]: configure a node that samples quickly and has no
# backend, and append the LINEs.
history_conf() {
	cat >"$work/drover.conf" <<-END
	node:
	  name: here
	  runtime_directory: $run
	  state_directory: $state
	collect:
	  interval: 100ms
	backend:
	  discover: false
	END
	printf '%s\n' "$@" >>"$work/drover.conf"
}
# Print one line for each recorded step.
steps() {
	"$DROVER_BUILD/tests/flight-steps" "$state/flight"
}
# has_steps COUNT: succeed if at least COUNT steps are recorded.
has_steps() {
	[ "$(steps | wc -l)" -ge "$1" ]
}
version() {
	"$bin/droverstat" -d "$run" -j | jq .segment.version
}
# shown_on VERSION COUNT: succeed if the segment is at least COUNT versions past
# VERSION.
shown_on() {
	[ "$(version)" -ge $(($1 + $2)) ]
}
