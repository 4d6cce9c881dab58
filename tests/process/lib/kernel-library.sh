# One machine, n1, that boots Debian's kernel under emulation, without KVM.  It
# has the real Ollama with the models tiny and large.
#
# Source this file directly after library.sh.  It restarts the test in new mount
# and network namespaces, without a route outside.  The machine reaches the
# test's loopback address as 10.0.2.2.  DROVER_TARBALL names the tarball to
# install; by default, it is built from the tree.

image=${XDG_CACHE_HOME:-$HOME/.cache}/drover-tests/kernel
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	[ "$(uname -m)" = x86_64 ] || not_applicable 'the guest is for x86-64'
	unshare -mn true 2>/dev/null || skip 'creating the image needs root'
	real=$("$DROVER_SOURCE/tests/real/install" servers) || skip "$real"
	"$tests/helpers/kernel-image" "$image" "$real" </dev/null \
	    >"$work/image.out" 2>&1 || fail "$(tail -n 20 "$work/image.out")"
	[ -n "${DROVER_TARBALL:-}" ] ||
	    DROVER_TARBALL=$("$DROVER_SOURCE/tools/package" tarball | tail -n 1)
	[ -f "$DROVER_TARBALL" ] || fail 'cannot build the tarball'
	rm -r "$work"
	exec env DROVER_UNSHARED=yes DROVER_TARBALL="$DROVER_TARBALL" \
	    unshare -mn bash "$0" "$@"
fi
ip link set lo up
mount --bind "$work" "$image/root/mnt"
mount -t proc proc "$image/root/proc"
chroot "$image/root" qemu-img create -q -f qcow2 -F raw -b /disk /mnt/disk

# These options only save emulated time.
kernel_options=(mitigations=off norandmaps no_timer_check tsc=reliable
    init_on_alloc=0 cryptomgr.notests systemd.{ssh,getty}_auto=no
    systemd.mask={getty.target,systemd-binfmt.service}
    'modprobe.blacklist=drm,ata_piix,ata_generic,floppy,psmouse,i2c_piix4')

guest_ssh() {
	chroot "$image/root" ssh -F none -p 2222 -S /mnt/ssh \
	    -o{BatchMode=yes,ConnectTimeout=30,LogLevel=QUIET} \
	    -o{StrictHostKeyChecking=no,UserKnownHostsFile=/dev/null} \
	    -o{KexAlgorithms=curve25519-sha256,ServerAliveInterval=60} "$@"
}

# on COMMAND...: run a program as root on the machine.
on() {
	guest_ssh -o{ControlMaster=auto,ControlPersist=yes} root@127.0.0.1 \
	    "LANG=C.UTF-8 timeout 600 ${*@Q}"
}

# patiently WHAT COMMAND...: like await, but leave the emulated CPU enough time.
patiently() {
	await_within 600 "$1" or_pause "${@:2}"
}
or_pause() {
	"$@" || ! sleep 3
}

has_booted() {
	gone "$qemu" || on curl -sf 127.0.0.1:11434/api/version
}

power_on() {
	start qemu chroot "$image/root" qemu-system-x86_64 -accel tcg \
	    -cpu Nehalem -smp 1 -m 2048 -nodefaults -display none -no-reboot \
	    -serial file:/mnt/console.log -device virtio-rng-pci \
	    -drive file=/mnt/disk,if=virtio,cache=unsafe \
	    -netdev user,id=lan,hostfwd=tcp:127.0.0.1:2222-:22 \
	    -device virtio-net-pci,netdev=lan,romfile= \
	    -kernel /vmlinuz -initrd /initrd.img \
	    -append "root=/dev/vda ro console=ttyS0 quiet ${kernel_options[*]}"
	qemu=$last
	await_within 1200 'the machine to boot' or_pause has_booted
	! gone "$qemu" || fail 'QEMU has exited'
}

# The machine loses whatever its kernel has not written to the disk.
power_cut() {
	guest_ssh -O exit root@127.0.0.1 2>/dev/null || true
	kill -KILL "$qemu"
	await 'QEMU to exit' gone "$qemu"
	rm -f "$work/ssh"
}

# has COMMAND FILTER: the JSON of a droverctl command matches the jq filter.
has() {
	# shellcheck disable=SC2086
	on droverctl -j $1 >"$work/response.log" || true
	jq -e "$2" "$work/response.log" >/dev/null
}
