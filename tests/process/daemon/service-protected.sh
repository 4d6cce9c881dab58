#!/bin/bash
# The service reads a configuration, and the files that it names, that only root
# can open.  An upgrade in place keeps responses and model servers running.
. "$(dirname "$0")/../lib/library.sh"

[ "$(id -u)" -eq 0 ] || skip 'service mode needs root'
id -u nobody daemon >/dev/null 2>&1 ||
    skip 'the users nobody and daemon do not exist'
unset XDG_RUNTIME_DIR DROVER_RUNTIME_DIRECTORY XDG_CONFIG_HOME \
    XDG_STATE_HOME NOTIFY_SOCKET JOURNAL_STREAM
chmod 0755 "$work"
mkdir -m 0755 "$work/bin" "$work/theirs"
install -m 0755 "$bin"/drover{d,-{core,router,effector,recorder,rrd,gpu}} \
    "$tests/helpers/held-server" "$work/bin"
umask 077
etc=$work/etc
mkdir "$etc"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes \
    -subj /CN=n1 -keyout "$etc/api.key" -out "$etc/api.crt" 2>/dev/null
echo first >"$etc/first"
echo second >"$etc/second"
echo forbidden >"$etc/forbidden"
# Certificate renewal tools publish their files through such links.
ln -s second "$etc/link"
ln -s "$etc/forbidden" "$work/theirs/key"
chown daemon "$work/theirs"
ln -s ../theirs/key "$etc/indirect"
server=$(free_port) port=$(free_port) api=$(free_port)

configure() {
	printf '%s\n' 'cluster: {listen: ""}' 'backend: {discover: false}' \
	    "router: {listen: \"127.0.0.1:$port\"}" \
	    'api:' "  listen: 127.0.0.1:$api" "  certificate: $etc/api.crt" \
	    "  key: $etc/api.key" 'backends:' '  - name: one' \
	    "    url: http://127.0.0.1:$server" '    user: root' \
	    "    command: $work/bin/held-server $server $work/release" \
	    "    key_file: $1" >"$etc/drover.conf"
}
service=("$work/bin/droverd" --service --user nobody -f "$etc/drover.conf")
ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}
generate() {
	curl -sSN --noproxy '*' --max-time 120 \
	    "http://127.0.0.1:$port/api/generate" \
	    -d "{\"model\": \"tiny\", \"prompt\": \"$1\"}"
}
# Succeed if the core and the router send this key, and no other.
sends_key() {
	: >"$work/release.keys"
	output_has '"done":true' generate hello &&
	    [ "$(sort -u "$work/release.keys")" = "$1" ]
}
logged() {
	grep -q "$1" "$work/droverd.log"
}

configure "$etc/first"
"${service[@]}" -n 2>"$work/check.log" || fail 'a valid file was refused'
start droverd "${service[@]}" --router-user daemon -r "$work/run" \
    -s "$work/state"
droverd=$last
await 'the first key' sends_key first
await 'the API over TLS' curl -sk --noproxy '*' "https://127.0.0.1:$api/"
await 'the recorder' logged 'recorder: up'
[ "$(stat -c %a "$etc/drover.conf")" = 600 ] || fail 'the mode has changed'
! setpriv --reuid daemon --regid daemon --clear-groups \
    ls "$work/run/protected" 2>/dev/null || fail 'the router sees the copies'

# The core reloads before the parent has seen the new file.
configure "$etc/link"
ctl config reload >"$work/reload.log" 2>&1 || fail 'cannot reload'
await 'the second key' sends_key second
! logged 'Permission denied' || fail 'a file could not be read'

# Another user controls a link on this path, so root must not follow it.
for key in "$work/theirs/key" "$etc/indirect"; do
	configure "$key"
	! "${service[@]}" -n 2>"$work/check.log" || fail "$key was accepted"
	grep -q "^$key: the service cannot read" "$work/check.log" ||
	    fail "$key is not named"
done
ctl config reload >"$work/reload.log" 2>&1 || fail 'cannot reload'
await 'the refusal' logged "router: $etc/indirect: Permission denied"
await 'the core to report it' logged "cannot read $etc/indirect"
no_match -rqx forbidden "$work/run" || fail 'the file was copied'
configure "$etc/first"
kill -HUP "$droverd"
await 'the first key again' sends_key first

# The second upgrade also passes on the router that the first one replaced.
start stream generate hold
stream=$last
await 'the response to start' grep -q response "$work/stream.log"
# An upgrade is declined if the new program would exit at once.
echo 'notfy: []' >>"$etc/drover.conf"
install -m 0755 "$bin/droverd" "$work/bin"
kill -USR2 "$droverd"
await 'the declined upgrade' logged 'cannot upgrade.*configuration'
logged 'drover.conf.*notfy' || fail 'the error is not named'
output_has '"done":true' generate hello || fail 'the router has stopped'
ctl nodes >/dev/null || fail 'the core has stopped'
# Only "droverd -n" rejects this file.
configure "$etc/first"
echo '  - {name: two, url: "http://127.0.0.1:'"$(free_port)"'",' \
    "key_file: $etc/missing}" >>"$etc/drover.conf"
upgrades() {
	[ "$(grep -c 'router: up' "$work/droverd.log")" -gt "$1" ]
}
for round in 1 2; do
	install -m 0755 "$bin/droverd" "$work/bin"
	kill -USR2 "$droverd"
	output_has '"done":true' generate hello || fail 'a request was refused'
	await "upgrade $round" upgrades "$round"
	await 'the new core' ctl nodes
	[ "$(readlink "/proc/$droverd/exe")" = "$work/bin/droverd" ] ||
	    fail 'the old program is still running'
done
! gone "$stream" || fail 'the response was cut'
touch "$work/release"
wait "$stream" || fail 'the response failed'
grep -q '"done":true' "$work/stream.log" || fail 'the response is incomplete'
one_router() {
	[ "$(pgrep -c -P "$droverd" -x drover-router)" = 1 ]
}
await 'the old routers to exit' one_router
[ "$(grep -c 'backend.start: started' "$work/droverd.log")" = 1 ] ||
    fail 'the model server was restarted'
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"

# A router without a user of its own gets no copies in advance, and must request
# the key set.  The error about the content shows that it has read the file.
echo '{"keys": []}' >"$etc/jwks"
printf '%s\n' 'cluster: {listen: ""}' 'backend: {discover: false}' \
    "router: {listen: \"127.0.0.1:$port\", jwks: $etc/jwks}" >"$etc/drover.conf"
start shared "${service[@]}" --router-user nobody -r "$work/run2" \
    -s "$work/state2"
await 'the router to load the key set' grep -q router.jwks "$work/shared.log"
grep -q 'no usable key' "$work/shared.log" || fail 'the key set was not read'
