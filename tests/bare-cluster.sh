#!/bin/bash
# Follow the numbered steps of the guide in two Debian 11 containers that run
# systemd.  Then upgrade and remove the service.
. "$(dirname "$0")/bare-platform-library.sh"
export DROVER_SOURCE=$source_tree
. "$source_tree/tests/process/lib/guide-library.sh"
use_debian_11 --include=systemd,systemd-sysv,dbus,curl
declare -A init container
cgroups=()

prepare()
{
	local tarball

	tools/install-packages platform
	tarball=$(package tarball)
	make_clone "$1/root" "$tarball"
	cp -a "$1" "$1.n1"
	cp -a "$1" "$1.n2"
}

# on NODE SCRIPT: run shell commands in root's home directory.
on()
{
	nsenter -t "${init[$1]}" -m -u -i -n -p -C -r -w env -i HOME=/root \
	    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
	    bash -ec "cd; $2" </dev/null
}

has_booted()
{
	init[$1]=$(pgrep -P "${container[$1]}" -x systemd) &&
	    on "$1" 'systemctl is-system-running' | grep -E 'running|degraded'
}

# boot NODE ADDRESS.  systemd needs its own cgroup in each hierarchy that tracks
# processes.
boot()
{
	local directory own=()

	for directory in /sys/fs/cgroup{,/systemd,/unified}; do
		[ ! -e "$directory/cgroup.procs" ] ||
		    own+=("$directory/drover-test-$RANDOM$RANDOM")
	done
	mkdir "${own[@]}"
	cgroups+=("${own[@]}")
	echo "$1" >"$root.$1/etc/hostname"
	: >"$root.$1/etc/machine-id"
	(
		for directory in "${own[@]}"; do
			echo 0 >"$directory/cgroup.procs"
		done
		exec systemd-nspawn -q -b -D "$root.$1" -M "$1" --register=no \
		    --network-bridge=switch --keep-unit --link-journal=no \
		    --resolv-conf=off --console=pipe
	) </dev/null >"$root/$1.log" 2>&1 &
	container[$1]=$!
	await "$1 to boot" has_booted "$1"
	nsenter -t "${init[$1]}" -n sh -ec "ip address add $2/24 dev host0
	    ip link set host0 up; ip route add default via 10.77.0.254"
}

shut_down()
{
	local node status=$?

	for node in "${!init[@]}"; do
		[ $status -eq 0 ] ||
		    on "$node" 'journalctl -u droverd -n 30 --no-pager' || :
	done
	kill -TERM "${container[@]}" || :
	wait "${container[@]}" || :
	find "${cgroups[@]}" -depth -type d -exec rmdir {} \; || :
}

# step NUMBER NODE: run the commands of a step of the guide, and print them.
step()
{
	local commands

	commands=$(guide_step "$1" "$receiver" "${token-}")
	[ -n "$commands" ] || fail "docs/getting-started.md has no step $1"
	say "step $1 on $2"
	on "$2" "$commands" >"$root/step.log" 2>&1 ||
	    fail "step $1 on $2: $(cat "$root/step.log")"
	head -n 12 "$root/step.log" | cut -c 1-160
}

# Only n2 has a model server, so the request of step 7 crosses the cluster.
start_hosts()
{
	mount -t proc proc /proc
	mount -t tmpfs tmpfs /run
	ip link add switch type bridge
	ip address add 10.77.0.254/24 dev switch
	ip link set switch up
	trap shut_down EXIT
	boot n1 10.77.0.1
	boot n2 10.77.0.2
	nsenter -t "${init[n2]}" -n "$build/tests/mock-backend" -m llama3 11434 \
	    >"$root/backend.log" 2>&1 &
	nsenter -t "${init[n1]}" -n python3 "$mock_program" webhook \
	    "$root/port" "$root/alerts.log" &
	await "the receiver" test -e "$root/port"
	receiver=http://127.0.0.1:$(cat "$root/port")
}

n1_routes()
{
	on n1 "curl -sf localhost:11435/api/generate -d '$request'"
}

check_upgrade()
{
	local pid

	pid=$(on n1 'systemctl show -p MainPID --value droverd')
	on n1 './quickstart --install'
	[ "$(on n1 "readlink /proc/$pid/exe")" = /opt/drover/sbin/droverd ] ||
	    fail "the supervisor did not switch to the new program"
	await "a response after the upgrade" n1_routes
}

inside()
{
	start_hosts
	step 1 n1
	await "droverd on n1" on n1 'droverctl nodes'
	step 2 n1
	step 3 n1
	await "the receiver to be listed" on n1 'droverctl notify | grep alerts'
	step 4 n1
	grep -qi test "$root/alerts.log" || fail "no test alert"
	step 5 n1
	token=$(grep -o 'drover1\.[^ ]*' "$root/step.log")
	step 6 n2
	# The routers need a moment after the join, which a person gives them.
	await "n1 to reach the model of n2" n1_routes
	step 7 n1
	grep -q '"done":true' "$root/step.log" || fail "no response in step 7"
	: >"$root/alerts.log"
	step 8 n2
	await "an alert about n2" grep drover-node-down "$root/alerts.log"
	say "$(cat "$root/alerts.log")"
	on n2 'systemctl start droverd'
	check_upgrade
	on n1 '/opt/drover/uninstall --purge --force'
	root=$root.n1 assert_nothing_is_left
	! pgrep -x droverd --ns "${init[n1]}" --nslist pid ||
	    fail "droverd still runs after its removal"
}

bare "$@"
