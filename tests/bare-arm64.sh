#!/bin/bash
# Build the arm64 package and tarball, and route a request through each under
# qemu-user, in a Debian 11 that has glibc 2.31 for both architectures.
. "$(dirname "$0")/bare-platform-library.sh"
use_debian_11 --architectures=amd64,arm64 \
    --include=libc6:arm64,systemd,init-system-helpers

prepare()
{
	local tarball packages

	packages=$(package deb arm64)
	tarball=$(package tarball arm64)
	mkdir "$1/packages" "$1/unpacked"
	xargs -d '\n' cp -t "$1/packages" <<<"$packages"
	tar -xf "$tarball" --strip-components=1 -C "$1/unpacked"
	say "the packages were built after $SECONDS s"
}

# droverd starts other programs, so the kernel must know the emulator.  A user
# namespace has its own binfmt_misc from Linux 6.7 on, which leaves the machine's
# settings alone.
inside()
{
	local child map

	mkfifo "$root/mapped"
	DROVER_EMULATING=yes unshare --user --mount --net --keep-caps \
	    sh -c 'read -r _ <"$1/mapped"; exec bash "$0" inside "$1"' \
	    "$source_tree/tests/$name.sh" "$root" &
	child=$!
	# Opening the pipe waits until the child is in its namespace.
	exec 3>"$root/mapped"
	for map in uid_map gid_map; do
		echo '0 0 65536' >"$root/proc/$child/$map"
	done
	echo >&3
	wait "$child"
}

register_emulator()
{
	mkdir "$root/binfmt"
	mount -t binfmt_misc binfmt_misc "$root/binfmt" ||
	    skip "this kernel has no binfmt_misc in user namespaces"
	cat /usr/lib/binfmt.d/qemu-aarch64.conf >"$root/binfmt/register"
}

# The Raft log cannot be tested, because qemu-user lacks io_setup().
check_node()
{
	start_daemon droverd --service
	in_root droverctl models | grep llama3 || fail "the model is not listed"
	in_root drover --once | grep '^drover' || fail "no screen"
	await "a graph" in_root drovergraph -o /tmp/graph.png cpu_busy
	stop_daemon
}

emulated()
{
	local packages=("$root"/packages/*_arm64.deb)

	register_emulator
	start_backend
	in_root dpkg -i "${packages[@]#"$root"}" >"$root/dpkg.log" 2>&1 ||
	    { cat "$root/dpkg.log"; fail "cannot install the packages"; }
	readelf -h "$root/usr/sbin/droverd" | grep -q AArch64 ||
	    fail "droverd is not an arm64 program"
	check_node
	in_root dpkg --purge drover libdrover-dev libdrover1 >>"$root/dpkg.log"
	assert_nothing_is_left
	in_root /unpacked/install
	check_node
	say "the arm64 package and tarball work under qemu-user"
}

if [ -n "${DROVER_EMULATING-}" ]; then
	root=$2
	emulated
else
	bare "$@"
fi
