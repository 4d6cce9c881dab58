# The barrier.  library.sh sources this file.
#
# A library whose tests have several nodes defines locate_node NODE.  It sets
# these variables for the barrier:
#
#	host	  the command prefix that runs a program on the node's host
#	control	  the droverctl command for the node
#	parent	  the process ID of its droverd, as seen with that prefix
#	url	  the URL of its router
#	peers	  the address that its router opens in a cluster, if any

# barrier [NODE]: wait until the core has finished a restart that is under way,
# the router that will stay is the only one, and that router has read everything
# that the core has published so far.  Without a NODE, use droverd of
# router-library.sh.  The barrier creates an API key, and so needs a leader.
barrier() {
	local host=() control=("$bin/droverctl" -d "$work/run") key
	local parent=${droverd:-} url=${router:-} peers=
	[ $# -eq 0 ] || locate_node "$1"
	# A core that is about to restart leaves commands to its successor.
	await "the core${1:+ of $1} to create a key" create_barrier_key
	await "the final router${1:+ of $1}" has_final_router
	# The router reads all tables at once, and rejects an unknown key.
	await "the router${1:+ of $1} to read its tables" "${host[@]}" \
	    curl -fsS --max-time 20 -H "X-Api-Key: $key" "$url/api/tags"
}

create_barrier_key() {
	key=$("${control[@]}" key put "barrier$SRANDOM") && [ -n "$key" ]
}

# droverd replaces the router to open the port for other routers.
has_final_router() {
	[ -z "$peers" ] ||
	    output_has LISTEN "${host[@]}" ss -Hltn "src $peers" || return
	[ "$("${host[@]}" pgrep -c -P "$parent" -x drover-router)" = 1 ]
}
