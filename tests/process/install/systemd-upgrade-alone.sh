#!/bin/bash
# A single machine with real systemd is upgraded from a release that is too old
# for an upgrade in place.  The service is restarted and keeps its data, and the
# upgrader does not become trusted.  A stopped service is checked too.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
time_scale 4

# This is version 0.5.1.
stage_release 9b523067
cp -r "$DROVER_SOURCE/packaging/debian" "$work/share"
conf=/etc/drover/drover.conf
version=$("$bin/droverd" -V)

# shellcheck disable=SC2120 # refused() passes the arguments.
run_install() {
	on n1 env SUDO_UID=1001 /srv/share/drover/install "$@"
}
run_postinst() {
	on n1 env SUDO_UID=1001 DPKG_MAINTSCRIPT_PACKAGE=drover \
	    sh /srv/share/debian/postinst configure 0.5.1
}

# refused PATTERN COMMAND...
refused() {
	! "${@:2}" >"$work/refused.log" 2>&1 </dev/null &&
	    grep -q -- "$1" "$work/refused.log" || fail "not refused: ${*:2}"
}

serves() {
	on n1 curl -sf -m 30 127.0.0.1:11435/api/generate \
	    -d '{"model": "mock", "prompt": "Hi"}' | finds '"done": *true'
}

# start_old: start the release with a new state, and set $droverd.
start_old() {
	install_drover n1 old
	# In a login session, that installation has recorded the user.
	on n1 rm -f /etc/drover/installed-by
	await "the release to serve" serves
	await "a note" on n1 droverctl note cluster "to be kept"
	droverd=$(property n1 droverd MainPID)
}

check_upgraded() {
	local pid
	pid=$(property n1 droverd MainPID)
	[ "$pid" != "$droverd" ] &&
	    [ "$(on n1 "/proc/$pid/exe" -V)" = "$version" ] ||
	    fail "the service was not restarted with this version"
	await "this version to serve" serves
	await "the note" output_has "to be kept" on n1 droverctl notes
	! on n1 test -e /etc/drover/installed-by || fail "the upgrader is trusted"
}

add_machine n1
put n1 /etc/systemd/system/ollama.service '[Service]' "ExecStart=$known_mock"
on n1 systemctl start ollama
put n1 /etc/drover/key 'Bearer secret'
bad_key='backends: [{name: a, url: "http://127.0.0.1:1",
    key_file: /etc/drover/key}]'

echo "the tarball checks a running and a stopped service"
start_old
put n1 $conf "$bad_key"
refused 'invalid key file' run_install
on n1 systemctl stop droverd
refused 'invalid key file' run_install
put n1 $conf 'fault_tolerance: {retry_delay: 1s}'
refused retry_delay run_install --no-start
output_has 0.5.1 on n1 droverd -V || fail "a refused upgrade made changes"
on n1 rm $conf

echo "the tarball restarts a running service"
on n1 systemctl start droverd
await "the release to serve" serves
droverd=$(property n1 droverd MainPID)
run_install >"$work/install.log" 2>&1 || fail "cannot upgrade"
check_upgraded

echo "so does the package, after dpkg has replaced the programs"
on n1 /opt/drover/uninstall --purge >"$work/uninstall.log"
start_old
on n1 cp -r --remove-destination /srv/share/drover/{bin,sbin,libexec} /opt/drover
on n1 ln -s /opt/drover/libexec/drover /usr/libexec
# The machine's overlay inherits this file from a host that is a container.
on n1 rm -f /usr/sbin/policy-rc.d
run_postinst >"$work/postinst.log" 2>&1 || fail "postinst failed"
check_upgraded

echo "the package checks a stopped service, even without a state"
on n1 systemctl stop droverd
on n1 sh -c 'rm -r /var/lib/drover/*'
put n1 $conf 'fault_tolerance: {retry_delay: 1s}'
refused retry_delay run_postinst
