# What the tests of the router share: a droverd of one node, and its router at
# $router.  Sourced after library.sh, and after real.sh for a model server.

unset XDG_RUNTIME_DIR DROVER_RUNTIME_DIRECTORY XDG_CONFIG_HOME \
    XDG_STATE_HOME NOTIFY_SOCKET JOURNAL_STREAM
export HOME="${HOME:-/}"

# router_run [LINE...]: a droverd; the lines go on in the section router.
router_run() {
	router_port=$(free_port)
	router=http://127.0.0.1:$router_port
	printf '%s\n' 'node:' '  name: n1' 'cluster:' '  listen: ""' \
	    'backend:' '  discover: false' 'router:' \
	    "  listen: \"127.0.0.1:$router_port\"" '  peers: ""' "$@" \
	    >"$work/drover.conf"
	start droverd "$bin/droverd" -v -f "$work/drover.conf" \
	    -r "$work/run" -s "$work/state"
	droverd=$last
}

# router_start KIND [ARGUMENT...]: a real backend of that kind, with what
# real_start takes, and a droverd that has it.
router_start() {
	local kind=$1
	shift
	real_start "$kind" 0 "$@"
	router_run 'backends:' '  - name: tiny' "    url: $real_url"
	await 30 "the router to answer for the backend" model_answers
}

model_answers() {
	generate 1 | grep -q '"done":true'
}

# generate TOKENS [CURL OPTION...]: an answer in lines.
generate() {
	local tokens=$1
	shift
	curl -sSN --max-time 300 "$@" "$router/api/generate" -d "{
	    \"model\": \"tiny\", \"prompt\": \"on we go\",
	    \"options\": {\"num_predict\": $tokens}}"
}

# pid_of NAME: of the process that runs now.
pid_of() {
	grep -o "$1: up, process [0-9]*" "$work/droverd.log" |
	    tail -n 1 | grep -o '[0-9]*$'
}

runs_anew() {
	[ "$(pid_of "$1")" != "$2" ] && kill -0 "$(pid_of "$1")"
}
