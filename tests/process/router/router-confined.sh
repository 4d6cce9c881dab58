#!/bin/bash
# A confined router resolves names and follows its files when they move, without
# losing a request, and doctor reports its protections.
if [ -z "${DROVER_UNSHARED:-}" ] && unshare --mount --net true 2>/dev/null; then
	exec env DROVER_UNSHARED=yes unshare --mount --net bash "$0" "$@"
fi
. "$(dirname "$0")/../lib/library.sh"
[ -n "${DROVER_UNSHARED:-}" ] || skip 'namespaces need root'
ip link set lo up
. "$tests/lib/load-library.sh"

# Only this test sees its changes to /etc, and its name servers.
mkdir "$work/etc"
mount -t tmpfs none "$work/etc"
mkdir "$work"/etc/{upper,work}
mount -t overlay none /etc \
    -o "lowerdir=/etc,upperdir=$work/etc/upper,workdir=$work/etc/work"
cleanup_test() {
	umount -l /etc "$work/etc"
}
echo 'hosts: files dns' >/etc/nsswitch.conf

# use_resolver N: link resolv.conf to a file in a new directory.  Only the name
# server that it lists knows the host hostN.test.
use_resolver() {
	start "dns$1" python3 "$tests/helpers/name-server.py" "127.0.53.$1" \
	    "host$1.test"
	await 'the name server' grep -q ready "$work/dns$1.log"
	mkdir "$work/resolver$1"
	echo "nameserver 127.0.53.$1" >"$work/resolver$1/resolv.conf"
	ln -sfn "$work/resolver$1/resolv.conf" /etc/resolv.conf
}

# certify NAME: create a certificate and its key in the new directory NAME.
certify() {
	mkdir "$work/$1"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 \
	    -nodes -days 30 -subj "/CN=$1" -keyout "$work/$1/key" \
	    -out "$work/$1/crt" 2>/dev/null
}
has_certificate() {
	timeout 10 openssl s_client -connect "127.0.0.1:$router_port" \
	    </dev/null 2>&1 | finds "subject=.*CN *= *$1"
}

# The configuration has its own directory, because the router may read that.
conf=$work/conf/drover.conf
mkdir "$work/conf"
# configure HOST [LINE...]: the LINEs are appended to the "router" section.
configure() {
	printf '%s\n' 'cluster: {listen: ""}' \
	    'backend: {discover: false, probe_interval: 200ms}' 'backends:' \
	    "  - {name: ${1%.*}, kind: ollama, url: 'http://$1:$backend'}" \
	    'router:' '  peers: ""' "  listen: 127.0.0.1:$router_port" \
	    "  certificate: $work/live/crt" "  key: $work/live/key" "${@:2}" \
	    >"$conf.new"
	mv "$conf.new" "$conf"
}
doctor() {
	"$bin/droverctl" -d "$work/run" doctor --state-directory "$work/state" \
	    "$@" || [ $? -eq 1 ]
}
routers() {
	grep -c 'router: up' "$work/droverd.log"
}
serves_page() {
	curl -sk --noproxy '*' "https://127.0.0.1:$router_port/page.txt" |
	    finds marker
}

backend=$((port_base + 1))
mock b001 $backend -s 64
use_resolver 1
certify first
ln -s first "$work/live"
configure host1.test
echo marker >"$work/marker"
# The libraries' own files may be links that lead out of /etc.
mkdir "$work/system" "$work/openssl"
for name in gai.conf host.conf localtime; do
	touch "$work/system/$name"
	ln -sf "$work/system/$name" /etc
done
echo ".include $work/openssl/policy.cnf" >"$work/openssl/openssl.cnf"
touch "$work/openssl/policy.cnf"
start droverd env LD_LIBRARY_PATH="$DROVER_BUILD/tests/programs" \
    OPENSSL_CONF="$work/openssl/openssl.cnf" \
    ODD_FILE="$work/marker" "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$conf"
droverd=$last
await 'a backend that is found through DNS' answers "$router_port" -s
await 'the protections' output_has '^router confinement: ' doctor
if output_has 'Landlock: unavailable' doctor; then
	skip 'the kernel has no Landlock'
fi
output_has 'filter: allow-list; Landlock: active$' doctor ||
    fail "doctor says: $(doctor)"

# A file that is replaced within its directory needs no new router.
certify second
mv "$work"/second/* "$work/first"
await_within 30 'the renewed certificate' has_certificate second
[ "$(routers)" -eq 1 ] || fail 'a renewal replaced the router'

# A link may change just after the router has checked it.
calls_expected="access to $work/live/"
start_load steady -i 1000 -c 2 -k 10 -g 10 -s "$router_port"
await_load b001
# A bad renewal leaves the router in place, until the key is corrected.
certify third
mv "$work/third/key" "$work/third/good"
cp "$work/first/key" "$work/third/key"
ln -sfn third "$work/live"
refusals() {
	grep -c 'replacement exited before it was ready' "$work/droverd.log" ||
	    true
}
has_refusals() {
	[ "$(refusals)" -ge "$1" ]
}
await 'the replacement to be refused' has_refusals 1
kill -HUP "$droverd"
await_within 30 'another attempt' has_refusals 2
has_certificate second || fail 'a bad renewal took TLS down'
mv "$work/third/good" "$work/third/key"
await 'the certificate in another directory' has_certificate third
[ "$(refusals)" -le 5 ] || fail "$(refusals) replacements were tried"
mkdir "$work/pages"
echo marker >"$work/pages/page.txt"
configure host1.test "  files: $work/pages"
kill -HUP "$droverd"
await 'the files that the reload added' serves_page
await_load b001
stop_load steady
expect steady '.answered == .asked and .asked > 0'

! unexpected_call_logged || fail 'the confinement is too strict'

# The next router loads an NSS module that exceeds its rights.
sed -i 's/files/odd &/' /etc/nsswitch.conf
use_resolver 2
await 'a router that can read the new resolv.conf' \
    grep -q 'resolv.conf is outside the sandbox' "$work/droverd.log"
configure host2.test
kill -HUP "$droverd"
is_served_by_host2() {
	answers "$router_port" -s &&
	    grep -q '"backend":"host2"' "$work/state/access.log"
}
await 'a backend that the new name server knows' is_served_by_host2
grep -q 'odd: call refused, file refused' "$work/droverd.log" &&
    no_match -q 'odd: .*permitted' "$work/droverd.log" ||
    fail 'the NSS module was not confined'
for denial in 'system call' "access to $work/marker"; do
	output_has "$denial" unexpected_call_logged ||
	    fail "the $denial would not fail a test"
done
# The old router may resolve a name before it is replaced.
# shellcheck disable=SC2034 # for library.sh
calls_expected+="|system call|access to ($work/marker|/etc/resolv.conf)\$"
output_has '^warning: confinement: .*calls that are not allowed' doctor ||
    fail "doctor says: $(doctor)"

configure host2.test '  confinement: deny-list'
kill -HUP "$droverd"
await 'the deny list' output_has 'filter: deny-list; Landlock: off$' doctor
await 'a response with the deny list' answers "$router_port" -s
# That response may have come from the old router.
await 'the deny list to permit the NSS module' \
    grep -q 'odd: call permitted, file permitted' "$work/droverd.log"
output_lacks 'warning: confinement' doctor || fail "doctor says: $(doctor)"

# The unit tests provoke these failures; here doctor reads their record.
jq '.filter = 0 | .filter_error = 22 | .landlock_error = 1' \
    "$work/run/confinement.json" >"$work/record"
mv "$work/record" "$work/run/confinement.json"
doctor --json | jq -e '.confinement.filter == "none" and
    .confinement.landlock == "failed" and
    ([.problems[] | select(.check == "confinement")] | length) == 2' \
    >/dev/null || fail "doctor says: $(doctor)"
