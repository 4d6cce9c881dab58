#!/bin/bash
# A discovered server of an untrusted user is monitored, but gets no request
# from any router, even if it takes the port of a trusted one.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
[ "$(id -u)" -eq 0 ] || skip "only root can run servers as other users"
time_scale 4
# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
chmod 755 "$work"
cp -r "${mock_program%/*}" "$work/mock"
chmod -R a+rX "$work/mock"

# serve USER PORT MODELS: start an Ollama on a port that discovery probes.
serve() {
	start "server-$2" setpriv --reuid "$1" --regid "$1" --clear-groups \
	    /usr/bin/python3 "$work/mock/serve" ollama "$2" "$3"
	await "the server on port $2" curl -sf "127.0.0.1:$2/mock"
}

# call NODE PATH MODEL: print the response and its status.
call() {
	curl -s -m 30 -w ' %{http_code}' "$(router_of "$1")/api/$2" \
	    -d "{\"model\": \"$3\", \"prompt\": \"PRIVATE\", \"stream\": false}"
}

backend_is() {
	has "$1" backends ".backends | any((.url | endswith(\":$2\")) and
	    .state == \"up\" and .untrusted == \"$3\")"
}

expect_no_request() {
	output_lacks -E 'PRIVATE|pulled' curl -sf "127.0.0.1:$1/mock" ||
	    fail "the stranger on port $1 got a request"
}

# discover [SETTING]
discover() {
	configure n1
	sed -i "s/discover: false/${1:-discover: true}/" "$work/n1/drover.conf"
}

found_cluster
seat=--plain join_node n2
stop_node n1
serve 4000 11434 shared
trusted=$last
serve 4001 8080 shared,theirs
discover 'trusted_users: [4000]'
run_node n1
await "both servers" eval 'backend_is n2 11434 no && backend_is n2 8080 yes'
await "the stranger's models" has n2 models '.models | any(.name == "theirs:latest")'
for node in n1 n2; do
	await "$node to route" output_has ' 200$' call $node generate shared
	await "$node to explain" output_has 'untrusted user.* 403$' \
	    call $node generate theirs
	output_has 'untrusted user' call $node show theirs || fail "no reason"
	output_lacks theirs curl -sf "$(router_of $node)/api/tags" ||
	    fail "$node lists the stranger's model"
	for _ in 1 2 3 4; do
		output_has ' 200$' call $node generate shared || fail "not served"
	done
done
expect_no_request 8080
ctl n1 doctor >"$work/doctor.log" 2>&1 || true
finds backend.trusted_users "$work/doctor.log" || fail "doctor gives no advice"

echo "the router notices a new owner of a port without the core"
core=$(pgrep -P "$(pid_of_node n1)" -x drover-core)
kill -STOP "$core"
kill "$trusted"
await "the trusted server to exit" gone "$trusted"
serve 4002 11434 shared
curl -s -m 1 "$(router_of n1)/api/generate" \
    -d '{"model": "shared", "prompt": "PRIVATE"}' || true
output_lacks ' 200$' call n1 show shared || fail "the new owner responded"
kill -CONT "$core"
await "the core to notice" backend_is n1 11434 yes
await "the refusal" output_has ' 403$' call n1 generate shared
call n1 pull pulled >"$work/pull.log"
expect_no_request 11434
expect_no_request 8080

echo "a setting admits one user"
discover 'trusted_users: [4001]'
ctl n1 config reload
await "the admitted server" output_has ' 200$' call n2 generate theirs
backend_is n1 11434 yes || fail "both users were admitted"

echo "an upgrade keeps the users of running servers, and no others"
stop_node n1
rm "$work/n1/state/trusted-users"
discover
run_node n1
await "the kept users" eval 'backend_is n1 11434 no && backend_is n1 8080 no'
serve 4003 8000 later
await "a later server" backend_is n1 8000 yes
[ "$(sort "$work/n1/state/trusted-users" | xargs)" = '4001 4002' ] ||
    fail "the users were not recorded"
