#!/bin/bash
# Under real systemd, the installers reload it only if that is necessary, and
# never take the GPUs from a container.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/gpu-container-library.sh"

reload=/srv/share/drover/libexec/drover/reload-systemd
unit=lib/systemd/system/droverd.service
cp -r "$DROVER_SOURCE/packaging/debian" "$work/share"

# expect_reloads COUNT COMMAND...
expect_reloads() {
	local before
	before=$(count_reloads)
	"${@:2}" >"$work/output.log" 2>&1 </dev/null || fail "cannot run ${*:2}"
	[ $(($(count_reloads) - before)) = "$1" ] ||
	    fail "not $1 reloads in ${*:2}"
}

says() {
	finds -F -- "$1" "$work/output.log" || fail "the output lacks \"$1\""
}

install() {
	on n1 /srv/share/drover/install
}

# package SCRIPT ARGUMENT...: run a script of the package as dpkg does.
package() {
	on n1 env DPKG_MAINTSCRIPT_PACKAGE=drover DROVER_FORCE=yes \
	    sh "/srv/share/debian/$1" "${@:2}"
}

add_gpu_machine
on n1 systemd-run -q -u decoy sh -c 'sleep 1d & sleep 1d & sleep 1d & wait'
run_container plain
# Some versions of runc hide a device from systemd unless it has such a link.
devices=(--device /dev/nvidia0 --device /dev/nvidiactl)
run_container unlinked "${devices[@]}"
on n1 sh -ec 'mkdir -p /dev/char; ln -s ../nvidia0 /dev/char/195:0
    ln -s ../nvidiactl /dev/char/195:255'
run_container explicit "${devices[@]}"
run_container privileged --privileged
run_legacy_container legacy

echo "the list has exactly the containers that a reload affects"
on n1 $reload --list | cut -d ' ' -f 1 | sort >"$work/listed.log"
! on n1 $reload --force >"$work/output.log" || fail "no loss was reported"
says 'legacy has lost its GPUs.  Run: podman restart legacy'
for name in explicit legacy privileged unlinked; do
	has_gpu $name || echo $name
done | tee "$work/lost.log" | diff - "$work/listed.log" ||
    fail "the list was wrong"
has_gpu explicit || fail "the links in /dev/char do not help"
[ -z "$(on n1 $reload --list)" ] || fail "a lost GPU cannot be lost again"
output_has '^legacy ' on n1 $reload --scan || fail "a scan has joined a group"
run_legacy_container legacy

echo "older processes in a group with a similar path are not examined"
listed=$(on n1 $reload --list)
read -r _ _ scope _ <<<"$listed"
decoy=/sys/fs/cgroup/system.slice/decoy.service
group=$decoy/a:$(property n1 "$scope" ControlGroup)
on n1 sh -ec "mkdir -p $group
    for pid in \$(cat $decoy/cgroup.procs); do
        echo \$pid >$group/cgroup.procs
    done"
[ "$(on n1 $reload --list)" = "$listed" ] || fail "the decoy was examined"
on n1 systemctl stop decoy

echo "a user's reload, an installation and a plain upgrade do no harm"
on n1 sh -ec 'useradd -m -u 1000 ann; systemctl start user@1000
    setpriv --reuid ann env XDG_RUNTIME_DIR=/run/user/1000 \
    systemctl --user daemon-reload'
expect_reloads 0 install
says 'droverd is active'
on n1 systemctl -q is-enabled droverd || fail "droverd is not enabled"
expect_reloads 0 install
! finds Warning "$work/output.log" || fail "a needless warning"

echo "the reload for a changed unit is postponed"
sed -i 's/^Description=.*/Description=second/' "$work/share/drover/$unit"
expect_reloads 0 install
says postponed
says '    legacy'
says 'droverd is active'
has_gpu legacy || fail "the container has lost its GPU"
commands=$(grep '^    systemctl' "$work/output.log")

echo "a failed scan does not count as an empty list"
for word in list-units DevicePolicy; do
	put n1 /usr/local/bin/systemctl '#!/bin/sh' \
	    "case \$* in *$word*) exit 1; esac" 'exec /usr/bin/systemctl "$@"'
	on n1 chmod +x /usr/local/bin/systemctl
	! on n1 $reload --scan 2>/dev/null || fail "a failed scan succeeded"
	expect_reloads 0 on n1 sh -c "$reload droverd; [ \$? = 75 ]"
	says 'cannot check'
done
on n1 rm /usr/local/bin/systemctl
! on n1 setpriv --reuid ann $reload --list 2>/dev/null ||
    fail "a scan without access to the containers succeeded"

echo "the printed commands make the reload harmless"
expect_reloads 1 on n1 sh -ec "$commands"
has_gpu legacy || fail "the commands did not protect the container"
[ "$(property n1 droverd Description)" = second ] || fail "the unit is stale"
sed -i 's/^Description=.*/Description=third/' "$work/share/drover/$unit"
expect_reloads 1 install
[ "$(property n1 droverd Description)" = third ] || fail "the unit is stale"

echo "an uninstallation postpones its reload"
run_legacy_container legacy
expect_reloads 0 on n1 /opt/drover/uninstall
says postponed
on n1 systemctl daemon-reload
run_legacy_container legacy

echo "the package's scripts behave likewise"
unpack() {
	on n1 sh -ec "mkdir -p /opt; cp -r /srv/share/drover /opt
	    ln -sf /opt/drover/libexec/drover /usr/libexec
	    ln -sf /opt/drover/bin/droverctl /usr/bin
	    ln -sf /opt/drover/sbin/droverd /usr/sbin
	    cp /opt/drover/lib/systemd/system/* /lib/systemd/system
	    cp -r /opt/drover/lib/*.d /lib" 2>/dev/null ||
	    fail "cannot unpack"
}
upgrade_package() {
	package preinst upgrade 0.1
	on n1 sh -c "sed '$1' /opt/drover/$unit >/$unit"
	# dpkg gives a file the time at which the package was built.
	on n1 touch -d 2020-01-01 "/$unit"
	package postinst configure 0.1
}
remove_package() {
	package prerm remove
	on n1 rm "/$unit" /usr/libexec/drover
	package postrm remove
}
# The machine's copy of /usr may have a policy that starts no services.
on n1 rm -f /usr/sbin/policy-rc.d
unpack
expect_reloads 0 package postinst configure
on n1 systemctl -q is-active droverd && on n1 systemctl -q is-enabled droverd ||
    fail "the package did not start and enable droverd"
expect_reloads 0 upgrade_package ''
! finds Warning "$work/output.log" || fail "a needless warning"
expect_reloads 0 upgrade_package s/third/fourth/
says postponed
expect_reloads 0 remove_package
unpack
expect_reloads 0 package postinst configure 0.1
on n1 systemctl -q is-active droverd || fail "a reinstallation did not start"
expect_reloads 0 remove_package
expect_reloads 0 package postrm purge
has_gpu legacy || fail "the container has lost its GPU"
