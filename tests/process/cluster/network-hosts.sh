#!/bin/bash
# Test network-library.sh with plain TCP connections.  Other tests rely on it to
# fail as real hosts do; above all, a host that loses power must send nothing.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
command -v python3 >/dev/null || skip "python3 is not installed"

# An echo server.  When it is killed, the kernel resets its connections on port
# 7001 (zero linger time) and closes those on port 7000 with a FIN.
cat >"$work/server.py" <<'END'
import select, socket, struct

listeners = [socket.create_server(("", port)) for port in (7000, 7001)]
listeners[1].setsockopt(socket.SOL_SOCKET, socket.SO_LINGER,
                        struct.pack("ii", 1, 0))
connections = []
print("listening", flush=True)
while True:
    for ready in select.select(listeners + connections, [], [])[0]:
        if ready in listeners:
            connections.append(ready.accept()[0])
        elif data := ready.recv(1):
            ready.send(data)
        else:
            connections.remove(ready)
END

# A client that sends one byte when it connects and one on each SIGUSR1.  It
# prints a line for each event: "echo", "closed" or "reset".
cat >"$work/client.py" <<'END'
import signal, socket, sys

connection = socket.create_connection((sys.argv[1], int(sys.argv[2])))
signal.signal(signal.SIGUSR1, lambda *_: connection.send(b"x"))
connection.send(b"x")
try:
    while connection.recv(1):
        print("echo", flush=True)
    print("closed")
except ConnectionResetError:
    print("reset")
END
# Resolve the interpreter once: python3 may be a slow wrapper script.
python=$(python3 -c 'import sys; print(sys.executable)')

start_server() {
	start_on "$1" "server-$1" "$python" -S "$work/server.py"
	await "$1 listens" grep -q listening "$work/server-$1.log"
}

# connect NAME FROM TO PORT
declare -A client_pid
connect() {
	start_on "$2" "$1" "$python" -S "$work/client.py" "$(ip_of "$3")" "$4"
	client_pid[$1]=$last
	await_events "$1" echo
}
send_byte() {
	kill -USR1 "${client_pid[$1]}"
}

# has_events NAME EVENT...: the client has seen exactly these events.
has_events() {
	local events
	mapfile -t events <"$work/$1.log"
	[ "${events[*]}" = "${*:2}" ]
}
await_events() {
	await "client $1 reports: ${*:2}" has_events "$@"
}

# is_retransmitting FROM TO: data was sent and was not acknowledged in time.
is_retransmitting() {
	on_host "$1" ss -Htin state established dst "$(ip_of "$2")" |
	    finds backoff:
}

# send_in_vain NAME FROM TO: a byte that the client sends gets no response.
send_in_vain() {
	local before
	before=$(<"$work/$1.log")
	send_byte "$1"
	await "$2 retransmits to $3" is_retransmitting "$2" "$3"
	[ "$(<"$work/$1.log")" = "$before" ] || fail "$3 responded to $2"
}

boot_id_of() {
	on_host "$1" cat /proc/sys/kernel/random/boot_id
}

add_hosts n1 n2 n3
[ "$(on_host n1 pwd -P)" = "$(pwd -P)" ] || fail "on_host changed directory"
[ "$(boot_id_of n1)" != "$(boot_id_of n2)" ] || fail "hosts share a boot id"
[ -z "$(on_host n1 ip route show default)" ] || fail "n1 has a default route"

echo "killing a process closes or resets its connections"
start_server n2
server=$last
connect fin n1 n2 7000
connect rst n1 n2 7001
kill -KILL "$server"
await_events fin echo closed
await_events rst echo reset

echo "power_off kills every process and sends nothing"
start_server n2
server=$last
mock_on n2 b002 11434
backend=$last
! on_host n1 curl -sf 127.0.0.1:11434/mock || fail "hosts share loopback"
orphan=$(on_host n2 sh -c 'setsid sleep 1000 >/dev/null 2>&1 & echo $!')
connect fin n1 n2 7000
connect rst n1 n2 7001
boot_id=$(boot_id_of n2)
mkdir "$work/n2/run" "$work/n2/state"
touch "$work/n2/run/file" "$work/n2/state/file"
power_off n2
for pid in $server $backend $orphan; do
	await "process $pid has exited" ended "$pid"
done
! on_host n2 true 2>/dev/null || fail "a program ran on a host that is off"
# A FIN or a reset would have reached n1 before this retransmission timeout.
send_in_vain rst n1 n2
[ "$(on_host n1 ss -Htn state established | wc -l)" -eq 2 ] ||
    fail "n1 noticed the power-off: $(on_host n1 ss -tan)"

echo "power_on boots a host that knows nothing of its old connections"
power_on n2
[ -z "$(on_host n2 ss -Htan)" ] || fail "n2 kept sockets"
[ "$(boot_id_of n2)" != "$boot_id" ] || fail "n2 kept its boot id"
[ ! -e "$work/n2/run/file" ] || fail "n2 kept its runtime directory"
[ -e "$work/n2/state/file" ] || fail "n2 lost its state directory"
await_events rst echo reset
# The idle connection fails only when it is used, and it never saw a FIN.
has_events fin echo || fail "the idle connection noticed the power cycle"
send_byte fin
await_events fin echo reset

echo "cut_link with two hosts separates only those two"
start_server n2
connect one n1 n2 7000
connect three n3 n2 7000
cut_link n1 n2
send_in_vain one n1 n2
send_byte three
await_events three echo echo
restore_link n1 n2
await_events one echo echo

echo "cut_link with one host separates it from all others"
cut_link n2
send_in_vain one n1 n2
send_in_vain three n3 n2
restore_link n2
await_events one echo echo echo
await_events three echo echo echo

echo "drop_packets drops only what matches"
drop_packets "ip saddr $(ip_of n1)"
send_in_vain one n1 n2
send_byte three
await_events three echo echo echo echo
drop_packets
await_events one echo echo echo echo

echo "change_address moves a running host"
change_address n2 10.77.0.12/24
[ "$(address_of n2)" = 10.77.0.12:7433 ] || fail "n2 is at $(address_of n2)"
output_lacks '10\.77\.0\.2/' on_host n2 ip address ||
    fail "n2 kept its old address"
connect moved n1 n2 7000

echo "change_address applies to the next boot of a host that is off"
power_off n2
change_address n2 10.77.0.22/24
power_on n2
start_server n2
connect rebooted n1 n2 7000
