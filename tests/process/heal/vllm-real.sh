#!/bin/bash
# A real vLLM with a trained model.  Its start is not a fault, it agrees with
# its mock, and every API gives its text.  Then each of its processes is frozen
# and killed: drover must report that, move requests to a llama-server, and
# repair it.  Optional arguments select cases, such as "output KILL:worker".
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/healing-library.sh"
real_install
trained_install

port=$(free_port) spare=$(free_port)
url=http://127.0.0.1:$port router=http://127.0.0.1:$(free_port)
vllm_command smol "$port" --max-model-len 4096
cat >"$work/drover.conf" <<END
node: {name: n1}
router: {listen: "${router#http://}", peers: ""}
cluster: {listen: ""}
routes: [{model: smol, policy: round-robin}]
backends:
  - {name: vllm, url: "$url", command: $work/vllm-$port, user: $(id -un)}
END
ln -s state/backends/vllm.log "$work/vllm.log"

# pid_of api|engine|worker
pid_of() {
	case $1 in
	api)	cut -d ' ' -f 1 "$work/state/effector/children/vllm" ;;
	engine)	pgrep -s "$(pid_of api)" VLLM::Engine ;;
	worker)	pgrep -s "$(pid_of api)" VLLM::Worker ;;
	esac
}

# The engine and the worker overwrite their environment, so kill_marked does not
# find them.
cleanup_test() {
	pkill -KILL -s "$(pid_of api)"
}

# Print the backend that completes a streaming request.
serve() {
	curl -fsS --noproxy '*' -m 300 -o "$work/response.log" \
	    -w '%header{drover-backend}' "$router/v1/completions" --json '{
	    "model": "smol", "prompt": "Monday, Tuesday, Wednesday,",
	    "temperature": 0, "max_tokens": 1, "stream": true}' &&
	    grep -q Thursday "$work/response.log"
}
is_served_by() {
	local backend
	backend=$(serve) && [ "$backend" = "n1/$1" ]
}

# Print the classes of the open faults that say that vLLM does not work.
failures() {
	"$ctl" -j faults | jq -r '.faults[] | select(.target == "n1/vllm" and
	    .end_ms == 0 and .state != "suspected").class |
	    select(test("crash|stuck"))'
}

approve_restart() {
	id=$("$ctl" -j plans | jq -e '[.plans[] | select(.state == "proposed" and
	    .target == "n1/vllm" and (.class | test("crash|stuck")))][-1].id') &&
	    "$ctl" approve "$id" >>"$work/approve.log" 2>&1
}
plan_has() {
	"$ctl" -j plans --ended | jq -e ".plans[] | select(.id == $id) | $1"
}

check_output() {
	mock_server mock vllm 0 smol
	python3 "$DROVER_SOURCE/tests/real/protocol.py" smol "$url" \
	    "$mock_url" || fail "the mock differs from vLLM"
	trained_check text "$router" "$url" "$work/state/access.log"
}

add_spare() {
	trained_start llama-server "$spare"
	echo "  - {name: spare, url: \"$real_url\"}" >>"$work/drover.conf"
}

# disrupt SIGNAL PROCESS
disrupt() {
	local began old
	grep -q spare "$work/drover.conf" || add_spare
	# Forget earlier repairs, whose number in an hour is limited.
	finish
	rm -r "$work"/state/{state.db*,cluster,effector/journal}
	launch
	await_within 120 "the spare to serve" is_served_by spare
	await_within 120 "vLLM to serve" is_served_by vllm
	old=$(pid_of api) began=$SECONDS

	kill "-$1" "$(pid_of "$2")"
	for _ in 1 2 3 4; do
		is_served_by spare || fail "$*: a request was lost"
	done
	echo "$*: four requests were served after $((SECONDS - began)) s"
	await_within 300 "$*: a fault" output_has backend failures
	echo "$*: $(failures | xargs) after $((SECONDS - began)) s"
	await_within 300 "$*: a restart to approve" approve_restart
	await_within 1500 "$*: the plan to end" plan_has '.end_ms > 0'
	plan_has '.state == "succeeded"' >/dev/null ||
	    fail "$*: $("$ctl" plan "$id")"
	await_within 120 "$*: vLLM to serve again" is_served_by vllm
	echo "$*: repaired after $((SECONDS - began)) s"
	! pgrep -a -r D,R,S,T -s "$old" || fail "$*: processes are left over"
}

launch
await "vLLM to be starting" backend_is loading
await_within 1500 "the start to end" eval '! backend_is loading'
await_within 120 "the first response" is_served_by vllm
output_lacks -E 'fault.opened.*backend.(crash|stuck)' "$ctl" events ||
    fail "the start counted as a failure"
echo "started after $SECONDS s"

shift
[ $# -gt 0 ] || set -- output {STOP,KILL}:{worker,engine,api}
for case; do
	if [ "$case" = output ]; then
		check_output
	else
		disrupt "${case%:*}" "${case#*:}"
	fi
done
