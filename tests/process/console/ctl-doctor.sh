#!/bin/bash
# droverctl doctor finds planted problems with and without a daemon, and its
# bundle contains no secret or prompt.
. "$(dirname "$0")/../lib/library.sh"

unset XDG_RUNTIME_DIR DROVER_RUNTIME_DIRECTORY NOTIFY_SOCKET JOURNAL_STREAM
time_scale 10
find_faketime
server=$(free_port) port=$(free_port) closed=$(free_port)
conf=$work/drover.conf
state=$work/state

# doctor STATUS [OPTION...]
doctor() {
	local wanted=$1 got=0
	shift
	"$bin/droverctl" -d "$work/run" doctor --state-directory "$state" \
	    --file "$conf" "$@" >"$work/doctor.log" 2>&1 || got=$?
	[ "$got" -eq "$wanted" ] || fail "status $got, not $wanted: $*"
}
says() {
	grep -A 1 -- "$1" "$work/doctor.log" | finds '^    fix: .' ||
	    fail "no problem with a fix matches: $1"
}
configure() {
	printf '%s\n' 'node: {name: n1}' 'cluster: {listen: ""}' \
	    'backend: {discover: false}' "$@" >"$conf"
}
# certificate NAME OFFSET DAYS
certificate() {
	LD_PRELOAD=$preload FAKETIME=$2 openssl req -x509 -newkey ec -pkeyopt \
	    ec_paramgen_curve:prime256v1 -nodes -subj "/CN=$1" -days "$3" \
	    -keyout "$work/$1.key" -out "$work/$1.crt" 2>/dev/null
}
pair() {
	echo "  - {certificate: $work/$1.crt, key: $work/${2:-$1}.key}"
}
# Print the bundle, after checking that it holds no planted secret.
unpack() {
	tar -xOzf "$1" >"$work/bundle.log" || fail 'tar cannot read the bundle'
	no_match -i sesame "$work/bundle.log" || fail 'the bundle has a secret'
	[ "$(stat -c %a "$1")" = 600 ] || fail 'others can read the bundle'
}

start server "$tests/helpers/held-server" "$server" "$work/release"
await 'the server' curl -s --noproxy '*' "127.0.0.1:$server"

# Without a daemon.
configure 'collect: {interval: sesame}'
doctor 1 --bundle "$work/broken.tar.gz"
says '^error: daemon: cannot query droverd'
says '^error: configuration: .*drover.conf:4:.*collect.interval'
unpack "$work/broken.tar.gz"
doctor 74 --bundle "$work/broken.tar.gz"

certificate old -20d 10
certificate early +20d 90
certificate soon -1d 5
certificate good -1d 90
mkdir -p "$state/cluster"
chmod 0777 "$state"
jq -n --arg a "127.0.0.1:$closed" --arg b "127.0.0.1:$server" \
    '{members: [{name: "n2", address: $a}, {name: "n3", address: $b}]}' \
    >"$state/cluster/roster.json"
cp "$work/old.crt" "$state/cluster/node.pem"
configure "router: {listen: \"127.0.0.1:$server\", peers: \"\"}" \
    'certificates:' "$(pair early; pair soon; pair good; pair good old)"
! have_root || chown nobody "$state/cluster/node.pem"
doctor 1
says "^error: ports: cannot listen on 127.0.0.1:$server (router.listen)"
says "^error: ports: cannot connect to n2 at 127.0.0.1:$closed"
says '^error: permissions: .*state is writable by other users'
! have_root || says '^error: permissions: .*node.pem belongs to another user'
says '^error: certificates: .*node.pem has expired'
says '^error: certificates: .*early.crt is not valid yet'
says '^warning: certificates: .*soon.crt expires within'
says '^error: certificates: .*good.crt cannot be used: .*old.key'
says '^warning: notify: this node cannot send alerts'
[ "$(grep -c 'good.crt\|n3' "$work/doctor.log")" = 1 ] ||
    fail 'a valid certificate or an open port was reported'
rm -r "$state"

# With a long sampling interval, an old sample does not mean a slow clock.
mkdir -p "$work/canned/api/v1"
nodes=$(jq -cn '{nodes: [{name: "n2", state: "up",
    sampled: ((now - 31) * 1e9)}]}')
for target in version config nodes; do
	printf 'HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s' "${#nodes}" \
	    "$nodes" >"$work/canned/api/v1/$target"
done
start canned "$DROVER_BUILD/tests/answer-server" "$work/canned/core.sock" \
    "$work/canned"
await 'the canned responses' grep -q '^ready' "$work/canned.log"
configure 'collect: {interval: 1m}'
"$bin/droverctl" -d "$work/canned" doctor --state-directory "$state" \
    --file "$conf" >"$work/doctor.log" 2>&1 || :
says '^warning: notify: this node cannot send alerts'
no_match -w n2 "$work/doctor.log" || fail 'a timely sample was reported'

# With a daemon, warnings alone do not fail.
echo sesame-key >"$work/key"
running=("router: {listen: \"127.0.0.1:$port\"}" 'backends:' '  - name: one'
    "    url: http://user:sesame-password@127.0.0.1:$server"
    'notify:' '  - name: hook' "    key_file: $work/key"
    "    webhook: http://127.0.0.1:$closed/sesame-path?sesame=query")
configure "${running[@]}" "collect: {sysfs_root: $work/sys," \
    "  nvml_library: $work/none.so}" 'healing: {notify: "true sesame"}'
mkdir -p "$work/sys/module"
start droverd "$bin/droverd" -f "$conf" -r "$work/run" -s "$state"
ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}
await 'the model' output_has tiny ctl models
await 'the gpu process' output_has absent ctl processes
await 'the search for a unit' output_has 'cannot restart' ctl doctor
doctor 0
says '^warning: backends: drover cannot restart n1/one'
[ "$(sed -E '1,/^Other checks$/{/^(error|warning)/!d}' "$work/doctor.log" |
    grep -vc '^router confinement: ')" = 2 ] ||
    fail 'there are other problems'

# A receiver is added to the file, but droverd is not reloaded.
sed -i 's|^notify:|&\n  - {name: new, command: /bin/true}|' "$conf"
doctor 0
says '^warning: notify: the leader has not loaded the receiver new'

mkdir "$work/sys/module/nvidia"
ctl notify test >/dev/null 2>&1 || :
fails() {
	curl -s --noproxy '*' --max-time 10 "127.0.0.1:$port/api/generate" \
	    -d '{"model": "tiny", "prompt": "fail sesame prompt"}'
	ctl faults | finds model.failing
}
await 'a fault' fails
doctor 1 --bundle "$work/bundle.tar.gz"
says '^error: gpu: gpu on n1 is not running: .*none.so'
says '^error: notify: cannot notify hook: .'
says ': faults: model.failing on n1/one'
unpack "$work/bundle.tar.gz"
for part in doctor.json nodes.json faults.json cluster/status.json \
    drover.conf; do
	tar -xOzf "$work/bundle.tar.gz" "drover-bundle/$part" | finds n1 ||
	    fail "the bundle lacks $part"
done
doctor 1 --json
jq -e '.problems | any(.check == "notify" and .severity == "error" and
    .fix != "")' "$work/doctor.log" >/dev/null || fail 'the JSON is wrong'
got=0
"$bin/droverctl" -c "127.0.0.1:$closed" doctor 2>/dev/null || got=$?
[ "$got" -eq 64 ] || fail "status $got with -c"

# The remaining checks of droverd -n depend on the service's users.
have_root && unshare -m true || exit 0
chmod 0755 "$work"
service=(--service --user nobody --router-user daemon)
configure "peers: [{name: eu, url: 'https://eu', ca: $work/good.crt}]"
chmod 0600 "$work/good.crt"
output_has 'router cannot read peers' "$bin/droverd" -n -f "$conf" \
    "${service[@]}" || fail 'an unreadable peers[].ca was accepted'
chmod 0644 "$work/good.crt"
"$bin/droverd" -n -f "$conf" "${service[@]}" || fail 'peers[].ca was refused'
"$bin/droverd" -n -f /dev/null --service || fail 'the default users fail'

# Run droverd -n with a set-user-ID sendmail, and without systemd.
check_mail() {
	unshare -m sh -ec 'mount -t tmpfs none /run
	    mount -t tmpfs none /usr/sbin
	    install -m 4755 /dev/null /usr/sbin/sendmail
	    exec "$@"' sh "$bin/droverd" -n -f "$conf" "$@"
}
configure 'notify: [{name: m, mail: root}]'
check_mail -v >/dev/null || fail 'sendmail was refused for root'
output_has 'cannot gain privileges' check_mail "${service[@]}" ||
    fail 'sendmail was accepted for the service'
