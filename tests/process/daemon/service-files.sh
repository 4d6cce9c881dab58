#!/bin/bash
# systemd's own tools accept the unit, sysusers and tmpfiles files.
. "$(dirname "$0")/../lib/library.sh"

packaging=$DROVER_SOURCE/packaging
command -v systemd-analyze >/dev/null || skip 'systemd-analyze is not installed'

# The verification needs the program to exist at the path in the unit.
root=$work/root
mkdir -p "$root/usr/sbin"
sed "s|@droverd@|\"$bin/droverd\"|" "$packaging/droverd.service.in" \
    >"$work/droverd.service"
systemd-analyze verify --man=no "$work/droverd.service" \
    >"$work/verify.log" 2>&1 || fail 'systemd-analyze verify failed'
no_match -q droverd.service "$work/verify.log" ||
    fail "systemd-analyze: $(grep droverd.service "$work/verify.log")"

# Create the users and directories in a private root.
mkdir -p "$root/etc" "$root/run" "$root/var/lib"
if [ "$(id -u)" -ne 0 ]; then
	echo 'SKIP: sysusers and tmpfiles need root'
	exit 0
fi
systemd-sysusers --root="$root" "$packaging/drover.sysusers"
grep -q '^drover:' "$root/etc/passwd" || fail 'no user drover'
grep -q '^drover:' "$root/etc/group" || fail 'no group drover'
grep -q '^drover-router:' "$root/etc/passwd" || fail 'no drover-router'
no_match -q '^drover:.*router' "$root/etc/group" ||
    fail 'the router is in the group drover'
systemd-tmpfiles --root="$root" --create "$packaging/drover.tmpfiles"
uid=$(sed -n 's/^drover:[^:]*:\([0-9]*\):.*/\1/p' "$root/etc/passwd")
for directory in run/drover var/lib/drover; do
	[ "$(stat -c '%u %a' "$root/$directory")" = "$uid 750" ] ||
	    fail "$directory: $(stat -c '%u %a' "$root/$directory")"
done
