#!/bin/bash
# A wrong api.listen address locks clients out only until the confirmation
# timeout, even if droverd is killed meanwhile.
. "$(dirname "$0")/../lib/library.sh"
command -v curl >/dev/null || skip "curl is not installed"
command -v jq >/dev/null || skip "jq is not installed"
command -v python3 >/dev/null || skip "python3 is not installed"

# These ports stay unused for seconds, so they must not be ephemeral ports.
take_ports
right=$port_base wrong=$((port_base + 1)) taken=$((port_base + 2))
configure() {
	printf 'api:\n  listen: "127.0.0.1:%s"\n' "$@" >"$work/drover.conf"
}
launch() {
	start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
	    -f "$work/drover.conf"
	droverd=$last
	await "the API responds over TLS" answers "$right"
	await "the shared state is available" ctl nodes
}
answers() {
	curl -sS --max-time 10 --cacert "$work/state/api.crt" \
	    "https://localhost:$1/api/v1/health"
}
silent() {
	! answers "$1" >/dev/null 2>&1
}
ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}
# ends STATUS PATTERN ARGUMENTS...: require that exit status and output from
# droverctl.
ends() {
	local wanted=$1 pattern=$2 status=0
	shift 2
	ctl "$@" >"$work/out" 2>&1 || status=$?
	[ "$status" = "$wanted" ] ||
	    fail "droverctl $*: $status: $(cat "$work/out")"
	grep -q -- "$pattern" "$work/out" ||
	    fail "droverctl $*: no $pattern: $(cat "$work/out")"
}
told() {
	ctl events 2>/dev/null | grep "$1" | grep -q -- "$2"
}

mkdir -m 0700 "$work/run" "$work/state"
configure "$right"
launch

# An unconfirmed change is rolled back automatically.
configure "$wrong"
ends 0 'rolled back at' config reload --confirm-within 1s
await "the API listens on the new address" \
    grep -q "API listening on 127.0.0.1:$wrong" \
    "$work/droverd.log"
await_within 10 "the old address responds again" answers "$right"
silent "$wrong" || fail "the new address still responds"
await "the event is reported" told config.unconfirmed 'rolled back'

# It is also rolled back if droverd is killed before the confirmation.
ends 0 'rolled back at' config reload --confirm-within 10m
ends 0 '^# in force until .* unless it is confirmed' config
silent "$right" || fail "the old address still responds"
answers "$wrong" >/dev/null || fail "the new address does not respond"
kill -KILL "$droverd"
await "droverd has exited" gone "$droverd"
launch
silent "$wrong" || fail "droverd started with an unconfirmed change"
told config.unconfirmed 'was not confirmed' ||
    fail "the unconfirmed change is not reported at startup"

# An unusable address is refused, and nothing changes.
start holder python3 -c 'import signal, socket, sys
s = socket.socket()
s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
s.bind(("127.0.0.1", int(sys.argv[1])))
s.listen()
print("held", flush=True)
signal.pause()' "$taken"
await "another program holds the port" grep -q held "$work/holder.log"
configure "$taken"
ends 4 "api.listen: 127.0.0.1:$taken: Address already in use" config reload
answers "$right" >/dev/null || fail "the API no longer listens"
told config.refused 'already in use' || fail "the refusal is not reported"
configure "somewhere"
ends 4 'drover.conf:2:11: api.listen: .*allowed: ADDRESS:PORT' config reload
answers "$right" >/dev/null || fail "the API no longer listens"
ends 3 'specific to a node' config set api.listen 127.0.0.1:1

# A confirmed change survives a restart.
configure "$wrong"
ends 0 'rolled back at' config reload --confirm-within 10m
ends 0 '' config confirm
kill -KILL "$droverd"
await "droverd has exited" gone "$droverd"
right=$wrong
launch
# Without an address, the API does not listen on TCP.
printf 'log:\n  level: debug\n' >"$work/drover.conf"
kill -HUP "$droverd"
await "the API stops listening" silent "$right"
