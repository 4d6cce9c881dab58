#!/bin/bash
# drover-capture gives its reader only the packets of a verified server's own
# addresses and port, and the reader can do nothing else.  The test's namespace
# routes between two others: "lan" has clients, and "box" acts as a container.
. "$(dirname "$0")/../lib/library.sh"
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -n true 2>/dev/null || skip 'a network namespace needs root'
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -n bash "$0" "$@"
fi
. "$tests/lib/capture-library.sh"

peer=$tests/helpers/capture-peer
ln -s "$peer" "$work/llama-server"
declare -A enter=([host]=env)

on() {
	${enter[$1]} "${@:2}"
}

# add_namespace NAME N: connect it through the networks 10.88.N and fd00:N.
add_namespace() {
	start "$1" unshare -n sh -c 'echo ready; exec sleep infinity'
	await "the namespace $1" grep -qx ready "$work/$1.log"
	enter[$1]="nsenter -t $last -n"
	ip link add "$1" type veth peer name eth0 netns "$last"
	ip address add "10.88.$2.1/24" dev "$1"
	ip address add "fd00:$2::1/64" dev "$1" nodad
	ip link set "$1" up
	on "$1" ip -batch - <<-END
	address add 10.88.$2.2/24 dev eth0
	address add fd00:$2::2/64 dev eth0 nodad
	link set eth0 up
	link set lo up
	route add default via 10.88.$2.1
	route add ::/0 via fd00:$2::1
	END
}

# serve NAME NAMESPACE PROGRAM ADDRESS PORT
serve() {
	start "$1" ${enter[$2]} python3 "$3" serve "$4" "$5"
	await "$1 to listen" grep -qx listening "$work/$1.log"
}

# send NAMESPACE ADDRESS PORT NAME
send() {
	on "$1" python3 "$peer" send "$2" "$3" "MARK-$4"
}

order() {
	start core python3 "$peer" order "$DROVER_TEST_CAPTURE_SOCKET" "$1"
	core=$last checked=0
}

received() {
	grep -q -- "$1" "$work/core.log"
}

# refused URL REASON
refused() {
	order "$1"
	await "the refusal of $1" received '^closed'
	received "\"refusal\":\"[^\"]*$2" || fail "$1 was not refused: $2"
}

has_no_reader() {
	! pgrep -P "$capture"
}

# read_port URL PORT: replace the previous order.
read_port() {
	kill "$core" 2>/dev/null || true
	await 'the reader to exit with its connection' has_no_reader
	order "$1"
	await "the reader of $1" received "^port $2 locked 1"
}

# saw NAME...: since the last call, the reader has received exactly these
# exchanges.  The last one proves that no earlier packet is still on its way.
# TCP may repeat a segment on a busy machine; the unit test of the filter shows
# that a packet passes only once.
saw() {
	local name marks
	await "the echo of ${*: -1}" received "^out MARK-${*: -1}\$"
	marks=$(grep MARK- "$work/core.log" | awk '!seen[$0]++')
	diff <(for name; do printf '%s MARK-%s\n' in "$name" out "$name"; done) \
	    <(tail -n +$((checked + 1)) <<<"$marks") >&2 ||
	    fail "the reader did not receive just these: $*"
	checked=$((checked + 2 * $#))
}

packet_sockets() {
	awk 'NR > 1 { print $NF }' /proc/net/packet
}

# has_new_socket INODE: the reader has only a replacement for that socket.
has_new_socket() {
	[[ $(packet_sockets) =~ ^[0-9]+$ && ${BASH_REMATCH[0]} != "$1" ]]
}

# change_address add|delete ADDRESS
change_address() {
	local former
	former=$(packet_sockets)
	ip address "$1" "$2/32" dev lan
	await "a filter after the change to $2" has_new_socket "$former"
}

ip link set lo up
# Link-local addresses would otherwise appear during the test.
echo 0 | tee /proc/sys/net/ipv6/conf/{all,default}/accept_dad >/dev/null
echo 1 | tee /proc/sys/net/ipv{4/ip_forward,6/conf/all/forwarding} >/dev/null
add_namespace lan 1
add_namespace box 2
serve server host "$work/llama-server" '*' 8080
server=$last
serve other host "$peer" '*' 8081
serve boxed box "$work/llama-server" '*' 8080
boxed=$last
serve remote lan "$peer" '*' 8080

# The real reader starts in its sandbox, and only with root's consent.
start_capture
order http://127.0.0.1:8080
await 'the first status' received '"since_ns":[1-9].*"refusal":""'
chown nobody "$DROVER_TEST_CAPTURE_CONSENT"
await 'the end of the consent' received '^closed'
refused http://127.0.0.1:8080 'capture is off'
rm "$DROVER_TEST_CAPTURE_CONSENT"
refused http://127.0.0.1:8080 'capture is off'
kill "$capture"

start_capture "$DROVER_BUILD/tests/capture-spy"
refused http://127.0.0.1:8081 'no known model server'
refused http://127.0.0.1:8082 'no known model server'
refused http://10.88.1.2:8080 'no known model server'
refused https://127.0.0.1:8080 TLS
refused 127.0.0.1 invalid

# Confinement.
read_port http://127.0.0.1:8080 8080
reader=$(capture_readers)
[ "$(grep -c '^denied ' "$work/core.log")" = 16 ] ||
    fail "the reader is not confined: $(grep ALLOWED "$work/core.log")"
for line in "Uid:(\s$(id -u nobody)){4}" 'Groups:\s*' 'CapPrm:\s0+' \
    'NoNewPrivs:\s1'; do
	grep -Eqx "$line" "/proc/$reader/status" || fail "no status line $line"
done
grep -Eq '^Max core file size +0 +0 ' "/proc/$reader/limits"
[ "$(find "/proc/$reader/fd" -type l | wc -l)" = 3 ] ||
    fail "the reader has other descriptors: $(ls -l "/proc/$reader/fd")"
# This link needs the right to trace, which a user has for its other processes.
as_nobody=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
"${as_nobody[@]}" sh -c 'readlink /proc/$$/exe; true' | finds sh
! "${as_nobody[@]}" readlink "/proc/$reader/exe" ||
    fail 'the user nobody may trace the reader'
output_lacks 'promiscuity [1-9]' ip -details link

# A wildcard listener is read at every local address, and at no other.
send host 127.0.0.1 8081 other-port
send host 10.88.2.2 8080 other-host
send host fd00:2::2 8080 other-host-6
send lan 10.88.2.2 8080 forwarded
send lan fd00:2::2 8080 forwarded-6
on lan python3 "$peer" udp 10.88.1.1 8080 MARK-datagram
send host 127.0.0.1 8080 loopback
send host 127.0.1.1 8080 host-name
send host ::1 8080 loopback-6
send lan 10.88.1.1 8080 lan
send lan fd00:1::1 8080 lan-6
saw loopback host-name loopback-6 lan lan-6

# An address is added, and then moves to another host.
change_address add 10.88.2.9
send lan 10.88.2.9 8080 added
saw added
change_address delete 10.88.2.9
on box ip address add 10.88.2.9/24 dev eth0
send lan 10.88.2.9 8080 moved
send lan 10.88.1.1 8080 kept
saw kept
[ "$(find "/proc/$reader/fd" -type l | wc -l)" -le 3 ] ||
    fail "the reader keeps its old packet sockets"

# A stopped reader delays no client, and learns of the packets that it has lost.
kill -STOP "$reader"
python3 "$peer" flood 127.0.0.1 8080 64
kill -CONT "$reader"
await 'the report of the loss' received '^loss'

# Capture ends with the server's listener, before another program has the port.
kill -USR1 "$server"
await 'the end of capture' received '^closed'

# Another program has the same port at another address.
serve server host "$work/llama-server" 10.88.1.1 8080
serve other host "$peer" 127.0.0.1 8080
read_port http://10.88.1.1:8080 8080
send host 127.0.0.1 8080 neighbour
send host 10.88.1.1 8080 own
saw own

# A listener for IPv6 alone leaves the port of IPv4 to a later program.
serve six host "$work/llama-server" :: 8083
read_port 'http://[::1]:8083' 8083
serve four host "$peer" 0.0.0.0 8083
send host 127.0.0.1 8083 four
send host ::1 8083 six
saw six

# A container is read in its own namespace, at its address or behind the
# firewall's translation.
for url in http://10.88.2.2:8080 'http://[fd00:2::2]:8080'; do
	read_port "$url" 8080
	send host 10.88.1.1 8080 host
	send box 10.88.1.2 8080 outward
	send box 127.0.0.1 8080 inside
	send lan 10.88.2.2 8080 outside
	saw inside outside
done
nft -f - <<'END'
table ip published {
	chain output {
		type nat hook output priority -100
		tcp dport 9090 dnat to 10.88.2.2:8080
	}
}
END
read_port http://10.88.1.1:9090 8080
send host 10.88.1.1 9090 published
saw published

# Podman's rootlessport names no destination, but has a child in the container.
# Its own main thread can be in either namespace.
port=9091
for side in host box; do
	port=$((port + 1))
	start "rootless-$side" sh -c "setpriv --pdeathsig KILL ${enter[box]} \
	    sh -c 'echo entered; exec sleep infinity' &
	    exec python3 $peer hold $port ${enter[$side]} \
	    bash -c 'exec -a rootlessport sleep infinity'"
	await 'the forwarder' grep -qz ^rootlessport "/proc/$last/cmdline"
	await 'its child' grep -qx entered "$work/rootless-$side.log"
	read_port "http://127.0.0.1:$port" 8080
	send box 127.0.0.1 8080 "rootless-$side"
	saw "rootless-$side"
done
# The port may now lead to either server.
ln -s "$peer" "$work/vllm"
serve second box "$work/vllm" '*' 8000
kill "$core"
refused "http://127.0.0.1:$port" 'no known model server'

read_port http://10.88.2.2:8080 8080
kill "$boxed"
await 'the end of capture with its server' received '^closed'
await 'its processes to exit' has_no_reader
