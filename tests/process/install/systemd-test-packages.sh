#!/bin/bash
# install-packages starts and enables no service, and leaves existing ones
# alone.  apt, dpkg and systemd are real.  The packages are the test's own, and
# make the same calls as the scripts that debhelper generates.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
command -v dpkg-deb >/dev/null || not_applicable "this system does not use apt"

repository=$work/share/repository
root=$work/n1/root

# publish NAME VERSION [DEPENDENCIES]: add a package whose service records each
# start in /run/started.
publish() {
	local tree=$work/packages/$1 file=$repository/$1_$2.deb
	mkdir -p "$tree"/{DEBIAN,etc/init.d,usr/lib/systemd/system}
	printf '%s\n' "Package: $1" "Version: $2" 'Architecture: all' \
	    'Maintainer: Test <test@example.org>' 'Description: a service' \
	    ${3:+"Depends: $3"} >"$tree/DEBIAN/control"
	printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes \
	    "ExecStart=sh -c 'echo $1 >>/run/started'" '[Install]' \
	    WantedBy=multi-user.target >"$tree/usr/lib/systemd/system/$1.service"
	printf '%s\n' '#!/bin/sh' '### BEGIN INIT INFO' "# Provides: $1" \
	    '# Default-Start: 2' '# Default-Stop: 0' '### END INIT INFO' \
	    >"$tree/etc/init.d/$1"
	cat >"$tree/DEBIAN/postinst" <<-END
	#!/bin/sh -e
	update-rc.d $1 defaults
	if deb-systemd-helper --quiet was-enabled $1.service; then
		deb-systemd-helper enable $1.service
	else
		deb-systemd-helper update-state $1.service
	fi
	systemctl daemon-reload
	invoke-rc.d $1 \${2:+re}start
	deb-systemd-invoke \${2:+re}start $1.service
	END
	chmod -R 755 "$tree"/{DEBIAN,etc}
	dpkg-deb -b "$tree" "$file" >/dev/null
	cat "$tree/DEBIAN/control" - >>"$repository/Packages" <<-END
	Filename: ./${file##*/}
	Size: $(stat -c %s "$file")
	SHA256: $(sha256sum "$file" | cut -d ' ' -f 1)

	END
}

apt_install() {
	on n1 sh -c "apt-get -q update && apt-get -qy install $*" \
	    >"$work/apt.log" 2>&1 || fail "cannot install $*"
}

# only_these_run SERVICE...: they are enabled, and have started exactly once.
only_these_run() {
	local found
	found=$(on n1 cat /run/started | xargs)
	[ "$found" = "$*" ] || fail "started: $found; expected: $*"
	found=$(cd "$root/etc/systemd/system/multi-user.target.wants" && echo *)
	[ "${found//.service/}" = "$*" ] || fail "enabled: $found; expected: $*"
	found=$(cd "$root/etc/rc2.d" && echo S*)
	[ "${found//S01/}" = "$*" ] || fail "init scripts: $found; expected: $*"
}

mkdir "$repository"
add_machine n1
# Container images forbid all starts with this file.
rm -f "$root/usr/sbin/policy-rc.d"
mkdir -p "$root"/{etc/apt/apt.conf.d,var/{cache,lib,log}/apt,'srv/my tree'}
install -D -m 644 /dev/null "$root/var/lib/dpkg/status"
put n1 /etc/apt/sources.list 'deb [trusted=yes] file:/srv/share/repository ./'
publish existing 1
apt_install existing
only_these_run existing

publish existing 2
publish dependency 1
publish server 1 'dependency, existing (>= 2)'
cp -r "$DROVER_SOURCE/tools" "$root/srv/my tree"
put n1 '/srv/my tree/tools/packages' $'test\tserver'
on n1 '/srv/my tree/tools/install-packages' test
[ "$(property n1 server LoadState)" = loaded ] || fail "server is not installed"
only_these_run existing

# An upgrade enables nothing, and the administrator's installations start.
publish server 2
publish later 1
apt_install server later
only_these_run existing later
