#!/bin/bash
# The installers under real systemd: moving from the Debian package to the
# tarball, and upgrades that the new droverd could not survive.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"

conf=/etc/drover/drover.conf
cp -r "$DROVER_SOURCE/packaging/debian" "$work/share"

# maintainer_script NAME ARGUMENT...: run a script of the package as dpkg does.
maintainer_script() {
	on n1 env DPKG_MAINTSCRIPT_PACKAGE=drover sh "/srv/share/debian/$1" \
	    "${@:2}"
}

# refused PATTERN COMMAND...
refused() {
	! "${@:2}" >"$work/refused.log" 2>&1 </dev/null &&
	    grep -q -- "$1" "$work/refused.log" || fail "not refused: ${*:2}"
}

serves() {
	[ "$(property n1 droverd MainPID)" = "$droverd" ] &&
	    on n1 curl -sf 127.0.0.1:11435/api/tags >/dev/null
}

is_current() {
	[ "$(on n1 readlink "/proc/$droverd/exe")" = /opt/drover/sbin/droverd ]
}

add_machine n1

echo "the tarball replaces a package that was removed"
maintainer_script postrm remove
on n1 mkdir /opt
on n1 cp -r /srv/share/drover /opt/drover.new
refused 'unpack the tarball elsewhere' on n1 /opt/drover.new/install
on n1 mv /opt/drover.new /srv/unpacked
on n1 sh -c 'umask 077; echo secret >/srv/unpacked/token'
on n1 /srv/unpacked/install >"$work/install.log" 2>&1 || fail "cannot install"
! on n1 test -e /opt/drover/token || fail "a private file was published"
on n1 diff -r -x installed /srv/share/drover /opt/drover ||
    fail "the installation is incomplete"
maintainer_script postrm purge
on n1 test -d /var/lib/drover || fail "purging the package deleted the state"
refused /opt/drover/uninstall maintainer_script preinst install
droverd=$(property n1 droverd MainPID)
await "the router" serves

echo "an invalid configuration does not stop the service"
put n1 $conf 'notfy: []'
refused "$conf.*notfy" on n1 /srv/unpacked/install
serves && is_current || fail "the refused installation made changes"

# dpkg has already replaced the programs when it runs postinst.
on n1 ln -s /opt/drover/libexec/drover /usr/libexec
on n1 install /srv/unpacked/sbin/droverd /opt/drover/sbin
refused "$conf.*notfy" maintainer_script postinst configure 0.10.0
serves || fail "postinst stopped the service"

echo "an error that droverd tolerates does not prevent an upgrade"
put n1 $conf 'backends:' \
    '  - {name: a, url: "http://127.0.0.1:11434", key_file: /missing}'
refused /missing on n1 droverd -n --service
maintainer_script postinst configure 0.10.0
is_current || fail "postinst did not upgrade the service"
install_drover n1
serves && is_current || fail "the service was not upgraded in place"

echo "--auto-repair leaves the operator's policies alone"
for text in 'policies: [{name: mine, stage: veto}]' '"policies" : []' \
    '{policies: [{name: mine}]}' '  policies: [{name: mine}]'; do
	put n1 $conf "$text"
	refused 'already has policies\|cannot add the policy' \
	    on n1 /srv/unpacked/install --auto-repair
	[ "$(on n1 cat $conf)" = "$text" ] || fail "changed: $text"
done

echo "it adds the documented policy once, and the running service uses it"
on n1 sh -c "printf 'store: {size: 1GiB} # no newline' >$conf"
install_drover n1
! on n1 grep -q policies $conf || fail "approval is not the default"
install_drover n1 drover --auto-repair
install_drover n1 drover --auto-repair
policy=$(on n1 sed 1d $conf)
on n1 grep -q '^store:' $conf || fail "the other settings were lost"
for page in docs/getting-started.md man/drover-policy.5; do
	[ "$(grep -m 1 -A 3 '^ *policies:$' "$DROVER_SOURCE/$page" |
	    tr -d ' ')" = "${policy// /}" ] || fail "$page has another policy"
done
await "the policy" output_has home on n1 droverctl policy

echo "it can create the file together with a receiver"
on n1 rm $conf
install_drover n1 drover --auto-repair --webhook http://127.0.0.1:9/alerts
[ "$(on n1 grep -c '^notify:\|^policies:' $conf)" = 2 ] ||
    fail "a section is missing"
