#!/bin/bash
# Unauthorized clients connect to the cluster port: garbage, no certificate, a
# foreign CA, an expired certificate, a removed node, and many idle connections.
# All are rejected, no resources leak, and the cluster keeps working.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
command -v openssl >/dev/null || skip "openssl is not installed"
find_faketime

found_cluster
join_node n2
configure n3
join n3 "$(invite n1 --plain)" || fail "n3 cannot join"
nodes='n1 n2'
port=$((port_base + 1))
ca=$work/n1/state/cluster
core=$(pgrep -P "$(pid_of_node n1)" -x drover-core)
await "n2 is a standby" members n1 standby 1

# certify FILE NAME WHEN CA: issue a one-day certificate for
# "URI:drover://test/NAME".  WHEN is "now" or a libfaketime offset.
certify() {
	openssl ecparam -name prime256v1 -genkey -noout -out "$1.key" &&
	    openssl req -new -key "$1.key" -subj "/serialNumber=1" \
		-out "$1.csr" &&
	    printf 'subjectAltName=URI:drover://test/%s\n' "$2" >"$1.ext" &&
	    faketime_or_now "$3" openssl x509 -req -in "$1.csr" -days 1 \
		-CA "$4/ca.crt" -CAkey "$4/ca.key" -extfile "$1.ext" \
		-out "$1.crt" && cat "$1.key" "$1.crt" >"$1.pem"
} 2>>"$work/openssl.log"
faketime_or_now() {
	local when=$1
	shift
	if [ "$when" = now ]; then
		"$@"
	else
		LD_PRELOAD=$preload FAKETIME=$when "$@"
	fi
}

# come [OPTION...]: connect with TLS and save the output in client.out.
come() {
	timeout 20 openssl s_client -connect "127.0.0.1:$port" -ign_eof \
	    -tls1_3 "$@" </dev/null >"$work/client.out" 2>&1 || true
}
refusals() {
	grep -c "connection from .* refused: .*$1" "$work/n1.log" || true
}
# turned_away REASON COMMAND...: require a rejection with that reason.
turned_away() {
	local why=$1 before
	shift
	before=$(refusals "$why")
	"$@"
	more_refusals() {
		[ "$(refusals "$why")" -gt "$before" ]
	}
	await "a connection is refused: $why" more_refusals
}
garbage() {
	yes 'no TLS at all' | head -c 20000 | timeout 20 bash -c \
	    "cat >/dev/tcp/127.0.0.1/$port" 2>/dev/null || true
}
# idle COUNT: open connections that send nothing and stay open until the test
# ends, so that only the server can free its descriptors.
idle() {
	start idle bash -c 'for _ in $(seq "$1"); do
		exec {socket}<>"/dev/tcp/127.0.0.1/$2" || exit
	done
	echo connected
	exec sleep infinity' bash "$1" "$port"
	await "$1 idle connections are open" \
	    grep -qx connected "$work/idle.log"
}

mkdir "$work/foreign"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes \
    -keyout "$work/foreign/ca.key" -out "$work/foreign/ca.crt" -days 2 \
    -subj "/CN=test" 2>>"$work/openssl.log" || fail "cannot create a foreign CA"
certify "$work/alien" n2 now "$work/foreign" &&
    certify "$work/other" n2 now "$ca" ||
    fail "cannot create certificates: $(cat "$work/openssl.log")"

all_of_them() {
	turned_away "wrong version number" garbage
	turned_away "did not return a certificate" come
	turned_away "local issuer certificate" come -cert "$work/alien.pem"
	turned_away "n2 was removed" come -cert "$work/other.pem"
	turned_away "has expired" come -cert "$work/old.pem"
	turned_away "handshake timed out" idle 1
}
certify "$work/old" n2 -10d "$ca" ||
    fail "cannot create an expired certificate: $(cat "$work/openssl.log")"

# Use the certificate of a node that has been removed.
ctl n1 cluster remove n3 --force n3 -r 'no more' >/dev/null ||
    fail "cluster remove failed"
turned_away "n3 was removed" come -cert "$work/n3/state/cluster/node.pem"

# The first rejection of each kind may allocate memory, but later ones must not.
all_of_them
descriptors() {
	find "/proc/$core/fd" -mindepth 1 | wc -l
}
memory_kib() {
	awk '/^VmRSS/ { print $2 }' "/proc/$core/status"
}
had=$(descriptors)
used=$(memory_kib)
start_client a
for _ in 1 2 3; do
	all_of_them
done
idle 300
acts_go_on
as_before() {
	[ "$(descriptors)" -le $((had + 4)) ]
}
await "the descriptors are closed: $had" as_before
stop_clients
[ "$(memory_kib)" -le $((used + 16384)) ] ||
    fail "memory grew from $used to $(memory_kib) KiB"
kill -0 "$core" || fail "the core of n1 was restarted"
await "n2 is up" is_up n1 n2
echo "descriptors $had, then $(descriptors);" \
    "memory $used KiB, then $(memory_kib)"
check_members $nodes
