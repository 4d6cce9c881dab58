#!/bin/bash
# Test TLS for clients: 1.3 by default, optionally 1.2, ALPN, and replacing the
# certificate without disturbing running requests.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
allow_crash KILL router
command -v openssl >/dev/null || skip "openssl is not installed"

# certify NAME [DATE]: replace the router's certificate with one for NAME.
certify() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 \
	    -nodes -days 2 -subj "/CN=$1" -keyout "$work/new.key" \
	    -out "$work/new.crt" 2>/dev/null
	touch -d "${2:-now}" "$work/new.key" "$work/new.crt"
	mv "$work/new.key" "$work/router.key"
	mv "$work/new.crt" "$work/router.crt"
}

# shake OPTION...: perform a handshake and save openssl's output.
shake() {
	timeout 10 openssl s_client -connect "127.0.0.1:$router_port" "$@" \
	    </dev/null >"$work/shake.out" 2>&1
}

certify first
# shellcheck disable=SC2034 # for load-library.sh
tls=-s
launch_router 3 "certificate: $work/router.crt" "key: $work/router.key"

shake || fail "no handshake: $(cat "$work/shake.out")"
grep -q 'TLSv1.3' "$work/shake.out" || fail "not TLS 1.3"
for version in tls1 tls1_1 tls1_2; do
	shake -$version -cipher 'ALL:@SECLEVEL=0' &&
	    fail "the router accepts $version"
done
# TLS 1.2 can be enabled, with strong ciphers only.
sed -i 's/^router:$/&\n  tls_version: 1.2/' "$work/drover.conf"
kill -HUP "$droverd"
await "TLS 1.2" shake -tls1_2
for cipher in ECDHE-ECDSA-AES256-GCM-SHA384 ECDHE-ECDSA-CHACHA20-POLY1305; do
	shake -tls1_2 -cipher $cipher || fail "not $cipher"
done
for cipher in ECDHE-ECDSA-AES128-SHA256 ECDHE-ECDSA-AES256-SHA; do
	shake -tls1_2 -cipher $cipher && fail "the router accepts $cipher"
done
for version in tls1 tls1_1; do
	shake -$version -cipher 'ALL:@SECLEVEL=0' &&
	    fail "the router accepts $version"
done
curl -sk --max-time 20 --tls-max 1.2 \
    "https://127.0.0.1:$router_port/api/version" | grep -q version ||
    fail "curl gets no response over TLS 1.2"
shake && grep -q 'TLSv1.3' "$work/shake.out" || fail "TLS 1.3 no longer works"
sed -i '/tls_version/d' "$work/drover.conf"
kill -HUP "$droverd"
speaks_1_3_alone() {
	! shake -tls1_2
}
await "only TLS 1.3 to be accepted again" speaks_1_3_alone

# chooses OFFERED CHOSEN: succeed if ALPN selects CHOSEN.
chooses() {
	shake -alpn "$1" && grep -q "ALPN protocol: $2" "$work/shake.out"
}
chooses http/1.1,h2 h2 || fail "not h2: $(grep ALPN "$work/shake.out")"
chooses http/1.0 http/1.0 || fail "a client of HTTP/1.0 is refused"
chooses http/1.1 http/1.1 || fail "not http/1.1"
chooses spdy/3 spdy && fail "the router selects SPDY"
curl -s --max-time 5 "http://127.0.0.1:$router_port/api/version" |
    grep -q version && fail "the router responds without TLS"
curl -sk --max-time 20 "https://127.0.0.1:$router_port/api/version" |
    grep -q version || fail "curl gets no response"

# A connection that never starts its handshake is closed.
exec 3<>"/dev/tcp/127.0.0.1/$router_port"
timeout 15 cat <&3 >/dev/null ||
    fail "a connection without a handshake stays open"
exec 3<&- 3>&-

# has_certificate NAME: succeed if a new connection gets that certificate.
has_certificate() {
	shake && grep -q "subject=.*CN *= *$1" "$work/shake.out"
}

start_load long -i 1000 -c 8 -k 40 -g 10 -s "$router_port"
# A fixed rate of handshakes could overload a router with a sanitizer.
start_load short -1 -i 500000 -c 2 -k 5 -g 10 -s "$router_port"
for name in second third; do
	await_load b001
	certify $name
	kill -HUP "$droverd"
	await "the certificate is the $name" has_certificate $name
done
# SNI selects an additional certificate, and other names get the router's own.
mkdir "$work/other"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes \
    -days 2 -subj /CN=other -addext subjectAltName=DNS:*.other.example \
    -keyout "$work/other/key" -out "$work/other/crt" 2>/dev/null
printf '%s\n' certificates: "  - certificate: $work/other/crt" \
    "    key: $work/other/key" >>"$work/drover.conf"
kill -HUP "$droverd"
is_named() {
	shake -servername "$1" && grep -q "subject=.*CN *= *$2" "$work/shake.out"
}
await "the other name has its certificate" is_named a.other.example other
is_named b.example third ||
    fail "another name did not get the default certificate"
is_named other.example third ||
    fail "an unlisted name got the wrong certificate"

# An invalid certificate file is ignored.
echo none >"$work/router.crt"
kill -HUP "$droverd"
has_enough_load() {
	awk '$2 == "got" && $3 >= 1000 { count[$3 >= 500000]++ }
	    END { exit !(count[0] > 60 && count[1] > 210) }' "$work"/*.seen
}
await_requests 100
await_within 120 "enough requests of both loads" has_enough_load
stop_load long
stop_load short
has_certificate third || fail "a broken file replaced the certificate"
expect long '.answered == .asked and .asked > 50'
expect short '.answered == .asked and .asked > 200'
cat "$work/long.json" "$work/short.json"

# A router that starts with an invalid file does not fall back to plain HTTP.
former=$(router_pid)
kill -KILL "$former"
begins_anew() {
	[ -n "$(router_pid)" ] && [ "$(router_pid)" != "$former" ]
}
await "a new router" begins_anew
code=$(curl -s --max-time 10 -o "$work/plain" -w '%{http_code}' \
    "http://127.0.0.1:$router_port/api/version") || true
[ "$code" = 000 ] ||
    fail "the router responds without TLS: $(cat "$work/plain")"
certify fourth
await "the certificate is the fourth" has_certificate fourth

# A replacement is noticed even if the new files have an old timestamp.
for name in fifth sixth; do
	certify $name 2001-01-01
	await "the certificate is the $name" has_certificate $name
done
