#!/bin/bash
# Discovery works with the real Avahi.  Avahi and its D-Bus run in a private
# network that has one interface and no peer.
. "$(dirname "$0")/../lib/library.sh"
PATH=$PATH:/usr/sbin
for program in avahi-daemon avahi-browse dbus-daemon; do
	command -v $program >/dev/null || skip "$program is not installed"
done
if [ -z "${DROVER_UNSHARED:-}" ]; then
	unshare --mount --net true 2>/dev/null ||
	    skip "a network namespace for Avahi needs root"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare --mount --net bash "$0" "$@"
fi

mount -t tmpfs tmpfs /run
mkdir /run/dbus
ip link add lan type veth peer name unused
ip address add 192.0.2.1/24 dev lan
for interface in lo unused lan; do
	ip link set $interface up
done

start dbus dbus-daemon --system --nofork --nopidfile --nosyslog
await "D-Bus to listen" test -S /run/dbus/system_bus_socket
printf '%s\n' '[server]' allow-interfaces=lan >"$work/avahi.conf"
start avahi avahi-daemon --file "$work/avahi.conf" --no-drop-root --no-chroot
await "Avahi to start" grep -q 'Server startup complete' "$work/avahi.log"
"$DROVER_BUILD/tests/test-cluster-discovery" --avahi
