#!/bin/bash
# quickstart --install checks its options and rights before the build, builds
# once, and runs only the installer through sudo.  The tarball and sudo are
# mocks; process-systemd-guide installs the real service.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/guide-library.sh"

tree="$work/a clone"
mkdir -p "$work/mocks" "$work/drover/bin"
cd "$work" || exit

# write_script FILE LINE...
write_script() {
	printf '%s\n' '#!/bin/sh' "${@:2}" >"$1"
	chmod +x "$1"
}

# exits STATUS PATTERN OPTION...
exits() {
	local status=0
	PATH=$work/mocks:$PATH "$tree/quickstart" "${@:3}" >quickstart.log 2>&1 \
	    </dev/null || status=$?
	[ $status -eq "$1" ] && grep -q -- "$2" quickstart.log ||
	    fail "quickstart ${*:3}: exit $status; expected $1 and \"$2\""
}

built() {
	[ "$(grep -cx tarball "$tree/builds")" = "$1" ] ||
	    fail "expected $1 builds"
}

write_script drover/install 'printf "<%s>" installed "$@"' \
    'exit "${INSTALL_STATUS:-0}"'
tar -czf drover.tar.gz drover
make_clone "$tree" drover.tar.gz
write_script mocks/id 'echo 1000'
write_script mocks/sudo 'exit 1'

exits 64 'unknown argument "--demo"; see ./quickstart --install --help' \
    --install --demo
exits 64 usage --demo --install
exits 64 'needs a value' --install --join
exits 64 'invalid --join' --install --join TOKEN
exits 64 'cannot be used together' --install --cluster a --join drover1.a
exits 64 'invalid --webhook' --install --webhook nonsense
exits 64 'invalid --form' --install --webhook http://127.0.0.1:9 --form xml
exits 0 --auto-repair --install --help
exits 0 'are valid' --install --auto-repair --check-options
exits 1 'sudo needs a password' --install
[ ! -e "$tree/builds" ] || fail "the build started before the checks"

write_script mocks/sudo '[ "$2" != true ] || exit 0' 'shift 2' \
    "echo \"\$1\" >>'$work/sudo.log'" 'exec "$@"'
exits 0 '^<installed>$' --install
[ "$(<sudo.log)" = "$tree/build/self-contained/install" ] ||
    fail "sudo did not run exactly the installer"
exits 0 '^<installed><--webhook><http://127.0.0.1:9/?a&b>$' \
    --install --webhook 'http://127.0.0.1:9/?a&b'
exits 0 '^<installed><--join><-><--webhook><->$' --install --join - --webhook -
INSTALL_STATUS=3 exits 3 installed --install
built 1

echo "root needs no sudo, and changed sources are built again"
write_script mocks/id 'echo 0'
write_script mocks/sudo 'exit 1'
touch "$tree/lib/new.c"
exits 0 installed --install
built 2

echo "a failed build does not install the previous one"
touch "$tree/lib/broken.c"
write_script "$tree/tools/package" 'exit 1'
exits 1 building --install
no_match -q installed quickstart.log || fail "the installer ran"
