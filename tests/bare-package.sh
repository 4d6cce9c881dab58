#!/bin/bash
# Build the Debian packages and test them in a minimal Debian root.  They must
# install, keep drover's state across an upgrade and a removal, and leave
# nothing behind when purged.  bare-service.sh tests them under systemd.
. "$(dirname "$0")/bare-library.sh"
. "$(dirname "$0")/bare-service.sh"

# Repackage a .deb with a higher version number.
make_later()
{
	local later=$work/later

	rm -rf "$later"
	dpkg-deb -R "$1" "$later"
	sed -i 's/^Version: .*/&+later/' "$later/DEBIAN/control"
	dpkg-deb --root-owner-group -b "$later" "$2/later.deb" >/dev/null
}

prepare()
{
	local package

	tools/package deb >"$work/package.log" 2>&1 ||
	    { cat "$work/package.log"; fail "tools/package deb"; }
	mkdir "$1/packages"
	cp build/package/packages/*.deb "$1/packages"
	package=$(ls "$1"/packages/drover_*.deb)
	make_later "$package" "$1/packages"
	if command -v lintian >/dev/null; then
		lintian --allow-root --tag-display-limit 0 --fail-on error \
		    "$1"/packages/*_*.deb || fail "lintian found errors"
	fi
	say "$(basename "$package") was built after $SECONDS s"
}

# No service manager runs in a chroot, so start droverd directly.
start_daemon()
{
	in_root droverd --service >>"$root/droverd.log" 2>&1 &
	daemon=$!
	for _ in $(seq 300); do
		! in_root droverctl nodes >/dev/null 2>&1 || return 0
		sleep 0.1
	done
	tail -n 20 "$root/droverd.log"
	fail "the packaged droverd does not respond"
}

stop_daemon()
{
	kill -TERM "$(cat "$root/run/drover/droverd.pid")"
	wait "$daemon" || fail "droverd exited with $?"
}

apt_get()
{
	in_root env DEBIAN_FRONTEND=noninteractive apt-get -y -q "$@" \
	    >>"$root/apt.log" 2>&1 ||
	    { tail -n 20 "$root/apt.log"; fail "apt-get $*"; }
}

inside()
{
	local left node packages=("$root"/packages/*_*.deb)

	apt_get update
	apt_get install --no-install-recommends "${packages[@]#"$root"}"
	start_daemon
	in_root drover --once | grep '^drover' || fail "no screen"
	node=$(in_root droverctl -j nodes | sed -n \
	    's/.*"name": *"\([^"]*\)".*/\1/p' | head -n 1)
	in_root droverctl note "$node" "from before" >/dev/null ||
	    fail "no note on $node"
	stop_daemon

	check_service
	start_daemon
	in_root droverctl notes | grep -q 'from before' ||
	    fail "an upgrade lost a note"
	stop_daemon

	apt_get remove drover
	[ -e "$root/var/lib/drover/state.db" ] ||
	    fail "removing the package deleted the state"
	apt_get purge drover libdrover1 libdrover-dev
	left=$(find "$root"/{etc,run,usr,var} -xdev -name '*drover*' \
	    -not -path '*/dpkg/*' -not -path '*/apt/*')
	[ -z "$left" ] || fail "left behind: $left"
	say "installed, upgraded and removed in a bare Debian"
}

bare "$@"
