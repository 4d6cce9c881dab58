#!/bin/bash
# The APT backports entry is derived only from the entry for the release, and
# keeps its mirror, components, key and options.
. "$(dirname "$0")/../lib/library.sh"
tools=$tests/../../tools

# expect WHAT SCRIPT: run the awk script on standard input, and compare its
# output with descriptor 3.
expect() {
	awk -v suite=bookworm -f "$tools/$2.awk" >"$work/got" 3<&-
	diff -u - "$work/got" <&3 || fail "$1"
}

expect "a stanza of several suites" backports-stanza <<'TEXT' 3<<'WANTED'
# a comment
Types: deb deb-src
URIs: http://mirror.example/debian
Suites: bookworm bookworm-updates
Components: main contrib
Signed-By: /usr/share/keyrings/example.gpg

Types: deb
URIs: http://mirror.example/debian-security
Suites: bookworm-security
Components: main
TEXT
Types: deb
URIs: http://mirror.example/debian
Suites: bookworm-backports
Components: main contrib
Signed-By: /usr/share/keyrings/example.gpg
WANTED

expect "only the enabled, binary one" backports-stanza <<'TEXT' 3<<'WANTED'
Enabled: no
Types: deb
URIs: http://off.example/debian
Suites: bookworm
Components: main

Types: deb-src
URIs: http://sources.example/debian
Suites: bookworm
Components: main

types: deb
uris: http://mirror.example/debian
 http://second.example/debian
suites:
 bookworm
 bookworm-updates
components: main
signed-by:
 -----BEGIN PGP PUBLIC KEY BLOCK-----
 .
 mQINBFx
 -----END PGP PUBLIC KEY BLOCK-----
TEXT
Types: deb
uris: http://mirror.example/debian
 http://second.example/debian
Suites: bookworm-backports
components: main
signed-by:
 -----BEGIN PGP PUBLIC KEY BLOCK-----
 .
 mQINBFx
 -----END PGP PUBLIC KEY BLOCK-----
WANTED

expect "nothing for another release" backports-stanza <<'TEXT' 3</dev/null
Types: deb
URIs: http://mirror.example/debian
Suites: trixie
Components: main
TEXT

expect "a line with options" backports-line <<'TEXT' 3<<'WANTED'
deb-src http://mirror.example/debian bookworm main
# deb http://off.example/debian bookworm main
deb http://mirror.example/debian-security bookworm-security main
deb [ arch=amd64 signed-by=/k.gpg ] http://mirror.example/debian bookworm main # ours
deb http://second.example/debian bookworm main
TEXT
deb [ arch=amd64 signed-by=/k.gpg ] http://mirror.example/debian bookworm-backports main
WANTED

expect "a line without options" backports-line <<'TEXT' 3<<'WANTED'
deb	http://mirror.example/debian  bookworm  main contrib
TEXT
deb http://mirror.example/debian bookworm-backports main contrib
WANTED

expect "a release by its role" backports-line <<'TEXT' 3<<'WANTED'
deb http://mirror.example/debian oldstable main
TEXT
deb http://mirror.example/debian bookworm-backports main
WANTED

# Other repositories also have suites named "bookworm" or "stable".  In this
# copy of apt's configuration, only mirror.example has the package.
apt=$work/apt
mkdir -p "$apt/sources.list.d"
printf '%s\n' 'Types: deb' 'URIs: http://editor.example' 'Suites: stable' \
    'Components: main' >"$apt/sources.list.d/editor.sources"
echo 'deb http://engine.example bookworm stable' >"$apt/sources.list"
# shellcheck disable=SC1090,SC2034,SC2317
add_backports_to_copy() (
	cd "$tools/.." || exit
	. <(sed "s|/etc/apt|$apt|g" tools/managers/apt.sh)
	say() { echo "$*"; }
	give_up() { exit 1; }
	as_root() { "$@"; }
	refresh_lists() { :; }
	any_suite_has() { grep -rq 'mirror.example.*backports' "$apt"; }
	backports=bookworm minimum=1
	umask 077
	add_backports libraft-dev
)
! add_backports_to_copy || fail "a source without the package was accepted"
no_match -r backports "$apt" || fail "a useless source was kept"
echo 'deb http://mirror.example bookworm main' >"$apt/sources.list.d/own.list"
add_backports_to_copy || fail "another repository hid the mirror"
[ "$(stat -c %a "$apt"/sources.list.d/drover-backports.*)" = 644 ] ||
    fail "expected one source that every user can read"
