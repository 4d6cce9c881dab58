#!/bin/bash
# Use the management API through the router from another host, which is a
# network namespace here.  Account tokens are accepted only over TLS, and
# "router.api: false" disables the API.
. "$(dirname "$0")/../lib/library.sh"

# A private network needs a user namespace or root.
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	if unshare -rn true 2>/dev/null; then
		exec env DROVER_UNSHARED=yes unshare -rn bash "$0" "$@"
	fi
	skip "cannot create a network namespace"
fi
command -v curl >/dev/null || skip "curl is not installed"
command -v jq >/dev/null || skip "jq is not installed"
command -v openssl >/dev/null || skip "openssl is not installed"

unshare -n sleep 1000 &
other=$!
started="$started $other"
there() {
	nsenter --net="/proc/$other/ns/net" "$@"
}
apart() {
	! [ "/proc/$other/ns/net" -ef /proc/self/ns/net ]
}
await "the second network namespace" apart
{ ip link set lo up &&
    ip link add here type veth peer name eth0 netns "$other" &&
    ip address add 10.78.0.1/24 dev here && ip link set here up &&
    there ip address add 10.78.0.2/24 dev eth0 && there ip link set eth0 up
} 2>"$work/network" || skip "cannot create the network: $(cat "$work/network")"

port=$(free_port)
# configure [LINE...]: the LINEs are appended to the "router" section.
configure() {
	printf '%s\n' 'node:' '  name: n1' 'cluster:' '  listen: ""' \
	    'backend:' '  discover: false' 'router:' \
	    "  listen: \"0.0.0.0:$port\"" '  peers: ""' "$@" >"$work/drover.conf"
}
# gives STATUS WORDS PATH [CURL-ARGUMENT...]: send a request with $scheme from
# the host $from, and check the response.
from=there scheme=http
here() {
	"$@"
}
gives() {
	local status
	status=$($from curl -sSk --max-time 20 -o "$work/answer" \
	    -w '%{http_code}' "$scheme://10.78.0.1:$port$3" "${@:4}") || return 1
	[[ "$status $(cat "$work/answer")" =~ ^$1\ .*$2 ]]
}
must_give() {
	gives "$@" || fail "$from, $*: $(cat "$work/answer")"
}
# asks STATUS WORDS: check both ways of presenting an account token.
asks() {
	must_give "$1" "$2" /api/v1/holds -H "Authorization: Bearer $token"
	must_give "$1" "$2" /api/v1/auth/login -H 'Content-Type: application/json' \
	    -d "{\"account\": \"ann\", \"token\": \"$token\"}"
}

configure
start droverd "$bin/droverd" -v -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
droverd=$last
made() {
	"$bin/droverctl" -d "$work/run" account put ann operator >"$work/put" 2>&1
}
await "the account to be created" made
token=$("$bin/droverctl" -d "$work/run" account token ann --expires 1h \
    2>"$work/advice") || fail "cannot create a token: $(cat "$work/advice")"

await "a response to a remote client" gives 200 '"number":1000' \
    /api/v1/version
asks 401 'require TLS; set router.certificate'
must_give 401 'require TLS' /api/v1/holds --http2-prior-knowledge \
    -H "Authorization: Bearer $token"
must_give 401 'require TLS' "/ws?token=$token"
must_give 401 'require TLS' /api/delete -X DELETE -d '{"model": "none"}' \
    -H "Authorization: Bearer $token"
from=here
asks 200 '"number":1000'

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes \
    -days 2 -subj /CN=n1 -keyout "$work/router.key" -out "$work/router.crt" \
    2>"$work/openssl"
configure "  certificate: $work/router.crt" "  key: $work/router.key"
kill -HUP "$droverd"
from=there scheme=https
await "a response over TLS" gives 200 '"number":1000' /api/v1/version
asks 200 '"number":1000'
must_give 200 '"number":1000' /api/v1/holds --http1.1 \
    -H "Authorization: Bearer $token"

configure '  api: false'
kill -HUP "$droverd"
from=here scheme=http
await "the API to end" gives 404 'see router.api' /api/v1/version
asks 404 'see router.api'
must_give 404 'see router.api' "/ws?token=$token"
must_give 200 version /api/version
