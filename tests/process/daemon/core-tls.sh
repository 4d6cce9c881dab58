#!/bin/bash
# Test the API of a real droverd over TLS, with curl and a remote droverctl.
. "$(dirname "$0")/../lib/library.sh"
command -v curl >/dev/null || skip "curl is not installed"
command -v jq >/dev/null || skip "jq is not installed"
command -v openssl >/dev/null || skip "openssl is not installed"

take_ports
port=$port_base
local_ask() {
	local path=$1
	shift
	curl -sS --max-time 30 --unix-socket "$work/run/core.sock" "$@" \
	    "http://drover/api/v1/$path"
}
# ask TOKEN PATH CURL-ARGUMENTS...
ask() {
	local token=$1 path=$2
	shift 2
	curl -sS --max-time 30 --cacert "$ca" \
	    ${token:+-H "Authorization: Bearer $token"} "$@" \
	    "https://localhost:$port/api/v1/$path"
}
number() {
	ask "$@" | jq -r .reply.number
}
json='Content-Type: application/json'
# token ACCOUNT SECONDS: print a new token for the account.
token() {
	local_ask "accounts/$1/tokens" -X POST -H "$json" -d \
	    '{"reason":"the test needs it","expires_seconds":'"$2"'}' |
	    jq -re .token
}
is() {
	local wanted=$1
	shift
	[ "$("$@" 2>/dev/null)" = "$wanted" ]
}
configure() {
	printf 'api:\n  listen: "127.0.0.1:%s"\n%s' "$port" "$1" \
	    >"$work/drover.conf"
	printf '\n%s\n' 'notify:' '  - {name: post, mail: MARK@example.invalid,' \
	    '     from: MARK@example.invalid, smtp: "smtps://127.0.0.1:9",' \
	    "     login: MARK, password_file: $work/MARK," \
	    '     class: disk.full}' >>"$work/drover.conf"
}
echo password >"$work/MARK"

mkdir -m 0700 "$work/run" "$work/state"
configure ""
start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
droverd=$last
ca=$work/state/api.crt
await "the API responds over TLS" is 1000 number "" health
[ "$(stat -c %a "$work/state/api.key")" = 600 ] ||
    fail "other users can read the key"
await "the shared state is available" \
    bash -c "curl -sS --unix-socket $work/run/core.sock \
	http://d/api/v1/cluster/status | jq -e '.state.nodes == 1'"

# The certificate covers the machine's host name and all its addresses.
for address in $(hostname -I); do
	openssl x509 -in "$ca" -noout -checkip "$address" |
	    grep -q 'does match' || fail "the certificate lacks $address"
done
openssl x509 -in "$ca" -noout -checkhost "$(hostname)" |
    grep -q 'does match' ||
    fail "no $(hostname) in its certificate"

# Without a token, only public resources are available.
[ "$(number "" version)" = 1000 ] || fail "version needs a token"
[ "$(number "" nodes)" = 4040 ] || fail "nodes does not need a token"
[ "$(number drover-none-none nodes)" = 4041 ] ||
    fail "an invented token was not refused"
# curl exits with 60 for an untrusted certificate, and with 28 for a timeout.
status=0
curl -s --max-time 30 "https://localhost:$port/api/v1/health" || status=$?
[ "$status" -eq 60 ] || fail "a stranger's certificate is trusted: $status"
status=0
curl -s --max-time 30 "http://localhost:$port/api/v1/health" || status=$?
[ "$status" -ne 0 ] || fail "the API responds without TLS"
[ "$status" -ne 28 ] || fail "a connection without TLS is not closed"

for role in viewer operator admin; do
	local_ask "accounts/$role-one" -X PUT -H "$json" -d \
	    '{"role":"'$role'","reason":"the test needs it"}' |
	    jq -e '.reply.number < 2000' >/dev/null ||
	    fail "cannot create an account with the role $role"
done
viewer=$(token viewer-one 3600)
operator=$(token operator-one 3600)
admin=$(token admin-one 3600)
short=$(token viewer-one 1)
name=$(ask "$viewer" nodes | jq -re '.nodes[0].name')

# Each role has only its own rights, and commands are audited under the account.
drain='{"reason":"a look at its fans","preview":true}'
[ "$(number "$viewer" "nodes/$name/drain" -X POST -H "$json" \
    -d "$drain")" = 4043 ] || fail "a viewer can drain"
[ "$(number "$operator" "nodes/$name/drain" -X POST -H "$json" \
    -d "$drain")" = 1003 ] || fail "an operator cannot preview a drain"
for path in accounts cluster/invitations; do
	[ "$(number "$viewer" "$path")" = 1000 ] ||
	    fail "a viewer cannot read $path"
done
[ "$(number "$operator" backup)" = 4043 ] ||
    fail "an operator can download a backup"
ask "$operator" holds -X POST -H "$json" -d '{"kind":"maintenance",
    "scope":"'"$name"'","for_seconds":600,"reason":"cables"}' |
    jq -e '.reply.number == 1000' >/dev/null ||
    fail "cannot create a hold over TLS"
# drover may have recorded a fault since then.
ask "$viewer" "audit?limit=100" | jq -e '.audit |
    map(select(.verb == "hold.put"))[0] | .actor ==
    "operator-one" and .via == "token" and .origin == "127.0.0.1" and
    .note == "cables"' >/dev/null ||
    fail "unexpected audit log: $(ask "$viewer" \
    "audit?limit=5")"
output_lacks "${admin##*-}" ask "$admin" accounts || fail "a secret is shown"

# Only the node's own users see the addresses and the login of a receiver.
local_ask config | grep -q 'login: MARK' || fail "a local user lacks the login"
ask "$admin" config >"$work/config.log"
grep -q 'name: post' "$work/config.log" &&
    no_match -o MARK "$work/config.log" ||
    fail "a token reveals the receiver's addresses"
"$bin/droverctl" -d "$work/run" doctor --state-directory "$work/state" \
    --bundle "$work/bundle.gz" >"$work/doctor.log" 2>&1 || true
gzip -dc "$work/bundle.gz" >"$work/bundle"
grep -aq 'name: post' "$work/bundle" && no_match -a MARK "$work/bundle" ||
    fail "the bundle reveals the receiver's addresses"

# Expiry, revocation and role changes take effect at once.
await_within 10 "a token expires" is 4042 number "$short" nodes
id=$(echo "$viewer" | cut -d- -f2)
ask "$admin" "tokens/$id" -X DELETE -H "$json" \
    -d '{"reason":"it was lost"}' | jq -e '.reply.number == 1000' \
    >/dev/null || fail "the token is not revoked"
[ "$(number "$viewer" nodes)" = 4041 ] || fail "a revoked token was not refused"
ask "$admin" "accounts/operator-one" -X PUT -H "$json" -d \
    '{"role":"viewer","reason":"moved on"}' >/dev/null
[ "$(number "$operator" "nodes/$name/drain" -X POST -H "$json" \
    -d "$drain")" = 4043 ] || fail "a removed role still applies"

# droverctl works with a token file.
(umask 077 && echo "$admin" >"$work/token")
"$bin/droverctl" --connect "localhost:$port" --ca "$ca" \
    --token-file "$work/token" nodes >"$work/out" ||
    fail "droverctl failed over TLS"
grep -q "$name" "$work/out" || fail "no $name in: $(cat "$work/out")"

# Repeated invalid tokens raise an event.
for i in 1 2 3 4 5 6; do
	[ "$(number "drover-x-$i" nodes)" = 4041 ] ||
	    fail "guess $i was not refused"
done
await "the failed attempts are reported" bash -c "curl -sS --unix-socket \
    $work/run/core.sock http://d/api/v1/events?limit=1000 |
    jq -e '.events[] | select(.kind == \"api.guesses\")'"

# New connections get a replaced certificate.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
    -days 2 -subj /CN=replaced -addext subjectAltName=DNS:localhost \
    -keyout "$work/new.key" -out "$work/new.crt" 2>"$work/openssl.log"
configure "  certificate: $work/new.crt
  key: $work/new.key
"
kill -HUP "$droverd"
shown() {
	openssl s_client -connect "localhost:$port" </dev/null 2>/dev/null |
	    openssl x509 -noout -subject
}
await_within 10 "the new certificate" output_has replaced shown
ca=$work/new.crt
[ "$(number "$admin" nodes)" = 1000 ] ||
    fail "a request failed with the new certificate"
# An invalid certificate is reported and not used.
echo broken >"$work/new.crt.broken"
configure "  certificate: $work/new.crt.broken
  key: $work/new.key
"
kill -HUP "$droverd"
await_within 10 "the broken certificate is reported" \
    bash -c "curl -sS --unix-socket \
    $work/run/core.sock http://d/api/v1/events?limit=1000 |
    jq -e '.events[] | select(.kind == \"api.unavailable\")'"
[ "$(number "$admin" nodes)" = 1000 ] ||
    fail "a request failed after a broken certificate"

# A silent connection does not block others, and is closed.
exec 3<>"/dev/tcp/127.0.0.1/$port"
[ "$(number "$admin" nodes)" = 1000 ] ||
    fail "a silent client blocked a request"
read -r -t 10 -u 3 line && fail "a silent client received data: $line"
[ $? -lt 128 ] || fail "a silent client was not disconnected"
exec 3>&-

# If the port is in use, that is logged and the node runs without the TLS API.
mkdir -m 0700 "$work/run2" "$work/state2"
configure ""
start second "$bin/droverd" -r "$work/run2" -s "$work/state2" \
    -f "$work/drover.conf"
await "the second daemon logs why it cannot listen" \
    grep -q "api.listen: 127.0.0.1:$port: Address already in use" \
    "$work/second.log"
curl -sS --unix-socket "$work/run2/core.sock" http://d/api/v1/health |
    jq -e '.reply.number == 1000' >/dev/null ||
    fail "the second daemon has exited"
