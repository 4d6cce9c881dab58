# Boot the root of bare-package.sh with systemd as its first process, and test
# the installed service.  The container has no network but its own loopback.
# shellcheck shell=bash disable=SC2154

booted()
{
	nsenter -t "$init" -m -u -i -n -p -C -r -w env -i LANG=C.UTF-8 \
	    PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@" </dev/null
}

# await WHAT COMMAND...: retry the command for up to two minutes.
await()
{
	local what=$1 end=$((SECONDS + 120))

	shift
	until "$@" >/dev/null 2>&1; do
		[ $SECONDS -lt $end ] || fail "timed out waiting for $what"
		sleep 0.2
	done
}

has_booted()
{
	init=$(pgrep -P "$container" -x systemd) &&
	    booted systemctl is-system-running | grep -E 'running|degraded'
}

# systemd needs a cgroup of its own in each hierarchy that tracks processes.
# They share a name, because systemd-nspawn copies it from one to the other.
boot()
{
	local cgroup=drover-test-$RANDOM$RANDOM directory

	cgroups=()
	for directory in /sys/fs/cgroup{,/systemd,/unified}; do
		[ ! -e "$directory/cgroup.procs" ] ||
		    cgroups+=("$directory/$cgroup")
	done
	mount -t proc proc /proc
	# This view of the root lacks the mounts that chroot needs.
	mkdir "$root.boot"
	mount --bind "$root" "$root.boot"
	trap shut_down EXIT
	(
		for directory in "${cgroups[@]}"; do
			mkdir "$directory"
			echo 0 >"$directory/cgroup.procs"
		done
		exec systemd-nspawn -q -b -D "$root.boot" -M "drover$RANDOM" \
		    --private-network --register=no --keep-unit \
		    --link-journal=no --resolv-conf=off --console=pipe
	) </dev/null >"$root.log" 2>&1 &
	container=$!
	await "systemd to start" has_booted
}

shut_down()
{
	local status=$?

	trap - EXIT
	if [ $status -ne 0 ]; then
		tail -n 20 "$root.log"
		booted journalctl -u droverd -n 60 --no-pager || :
	fi
	kill -TERM "$container" 2>/dev/null || :
	wait "$container" || :
	find "${cgroups[@]}" -depth -type d -exec rmdir {} \; || :
}

generate()
{
	nsenter -t "$init" -n curl -sSfN --noproxy '*' --max-time 300 \
	    http://127.0.0.1:11435/api/generate \
	    -d "{\"model\": \"tiny\", \"prompt\": \"$1\"}"
}

unit_has()
{
	booted systemctl show droverd | grep -qx "$1"
}

check_protected_files()
{
	install tests/process/helpers/held-server "$root/usr/local/bin"
	(
		umask 077
		mkdir "$root/etc/drover"
		echo sesame >"$root/etc/drover/key"
		printf '%s\n' 'backends:' '  - name: one' \
		    '    url: http://127.0.0.1:11434' '    user: root' \
		    '    command: held-server 11434 /srv/release' \
		    '    key_file: /etc/drover/key' >"$conf"
	)
	booted systemctl reload droverd || fail "cannot reload a new file"
	booted droverctl config | grep -q /etc/drover/key ||
	    fail "the reload did not find the new file"
	booted systemctl restart droverd || fail "cannot start with mode 0600"
	await "a response" generate hello
	grep -qx sesame "$root/srv/release.keys" || fail "the key was not sent"
	unit_has TasksMax=infinity || fail "model servers have a task limit"
	unit_has ProtectClock=no || fail "ProtectClock can hide GPUs"
}

# The first file is invalid.  The second is valid, but its port is in use.
check_reload()
{
	local line

	cp "$conf" "$conf.good"
	for line in 'notfy: []' 'api: {listen: "127.0.0.1:11434"}'; do
		echo "$line" >>"$conf"
		! booted systemctl reload droverd 2>/dev/null ||
		    fail "the reload succeeded with $line"
		unit_has ActiveState=active || fail "the reload stopped droverd"
		cp "$conf.good" "$conf"
	done
	booted systemctl reload droverd || fail "cannot reload a valid file"
}

check_upgrade()
{
	local pid stream

	generate hold >"$root/stream" &
	stream=$!
	await "the response to start" grep -q response "$root/stream"
	booted dpkg -i /packages/later.deb >>"$root/apt.log" 2>&1 ||
	    fail "cannot upgrade"
	await "the new core" booted droverctl nodes
	pid=$(booted systemctl show -P MainPID droverd)
	[ "$(booted readlink "/proc/$pid/exe")" = /usr/sbin/droverd ] ||
	    fail "the old program is still running"
	generate hello >/dev/null || fail "no response after the upgrade"
	touch "$root/srv/release"
	wait "$stream" && grep -q '"done":true' "$root/stream" ||
	    fail "the upgrade cut a response"
}

check_doctor()
{
	local output

	booted droverctl doctor || fail "doctor finds an error"
	booted systemctl stop droverd
	# The effector reads a closed store, so doctor must not report it.
	mkdir -m 0700 "$root/srv/models"
	echo 'collect: {model_store: /srv/models}' >>"$conf"
	booted chown root /var/lib/drover/state.db
	output=$(booted droverctl doctor) && fail "doctor finds no error"
	grep -q 'state.db belongs to another user' <<<"$output" &&
	    ! grep -q /srv/models <<<"$output" || fail "doctor says: $output"
	booted chown drover /var/lib/drover/state.db
}

check_service()
{
	conf=$root/etc/drover/drover.conf
	command -v systemd-nspawn >/dev/null || skip "systemd-nspawn is missing"
	boot
	await "the service to start at boot" unit_has ActiveState=active
	check_protected_files
	check_reload
	check_upgrade
	check_doctor
	rm -r "$root/etc/drover"
	shut_down
	say "started, reloaded and upgraded under systemd"
}
