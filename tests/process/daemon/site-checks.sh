#!/bin/bash
# Site check scripts raise and clear faults according to their exit status.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

checks=$work/checks
mkdir -m 755 "$checks"
# check NAME COMMAND [MODE]
check() {
	printf '#!/bin/sh\n%s\n' "$2" >"$work/new"
	chmod "${3:-755}" "$work/new"
	mv "$work/new" "$checks/$1"
}
live='.faults[] | select(.state != "cleared" and .state != "resolved")'
# reports NAME CLASS PATTERN: await the only live fault of a check.
reports() {
	await "check.$2 for $1" has n1 faults "[$live |
	    select(.device == \"check/$1\")] | length == 1 and
	    .[0].class == \"check.$2\" and (.[0].text | test(\"$3\"))"
}
is_clear() {
	has n1 faults "[$live | select(.device | test(\"$1\"))] == []"
}

check fine 'echo OK'
check raid 'echo "md0 is degraded | disks=1;2"; echo more; exit 2'
check 'dos text' 'printf "a\033[31mb\377\r\n"; exit 1'
check unknown 'echo "no sensor"; exit 3'
check missing 'exec /nonexistent'
check flood 'head -c 3000000 /dev/zero | tr "\0" x; exit 1'
check hangs "sleep 600 & echo \$! >>$work/children; wait"
check unsafe "touch $work/ran" 777
check forgotten "touch $work/ran" 644
for name in raid~ .raid.swp '#raid#' raid.bak raid.dpkg-old raid.rpmsave; do
	check "$name" "touch $work/ran; exit 2"
done
echo 'Site checks' >"$checks/README"
printf '#!/bin/sh\r\nexit 0\r\n' | install /dev/stdin "$checks/crlf"
mkdir "$checks/lib"
mkdir -m 0 "$checks/lib-closed"
ln -s gone "$checks/dangling"
if have_root; then
	check foreign "touch $work/ran"
	chown 64999 "$checks/foreign"
fi
configure n1 checks: "  directory: $checks" '  interval: 2s' '  timeout: 5s'
run_node n1

reports raid critical '^CRITICAL: md0 is degraded($| ?[;(])'
reports 'dos text' warning '^WARNING: a[?].31mb[?]($| ?[;(])'
reports unknown warning '^UNKNOWN: no sensor'
reports missing warning 'exit status 127.: no output'
reports flood warning '^WARNING: xxx'
reports unsafe warning 'untrusted user'
reports forgotten warning 'not an executable'
reports crlf warning 'DOS line endings'
reports dangling warning 'broken symbolic link'
[ ! -e "$checks/foreign" ] || reports foreign warning 'untrusted user'
reports hangs warning 'timed out'
await_within 10 "the child of the check to be killed" \
    ended "$(head -n 1 "$work/children")"
[ ! -e "$work/ran" ] || fail 'an unsafe file or a backup was run'
is_clear 'fine|README|lib|raid.|.raid.swp' || fail "$(ctl n1 faults)"

check raid 'echo rebuilding; exit 1'
check unknown 'exit 0'
rm "$checks/flood"
reports raid warning rebuilding
await_within 30 'faults to clear' is_clear 'unknown|flood'
stop_node n1
await_within 10 "the last check to be killed" \
    ended "$(tail -n 1 "$work/children")"
