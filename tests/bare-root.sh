#!/bin/bash
# Run quickstart and tests/run as an ordinary user in a Debian root that has
# only apt and sudo.  Packages that were installed by hand on the development
# machine then cannot hide a missing dependency.  DROVER_BARE_RELEASE selects
# another release of Debian, where the tree also has a space in its path.
. "$(dirname "$0")/bare-library.sh"
user=newcomer
other_release=${DROVER_BARE_RELEASE-}
tree=${other_release:+my }drover

as_user()
{
	in_root su -l "$user" -c "export LANG=C.UTF-8 \
	    DROVER_DEBIAN11_MIRROR='${DROVER_DEBIAN11_MIRROR-}'; cd '$tree' && $*"
}

# Give the builds in the root a compiler cache that outlives it.  The cache
# receives the objects that this machine has used lately, but must be
# writable, because newer system headers in the root make many of them useless.
# It cannot hide a missing header or compiler: ccache hashes the ones it finds.
share_compiler_cache()
{
	local own=$cache/bare-ccache host

	mkdir -p "$own"
	host=$(ccache --get-config cache_dir)
	[ ! -d "$host" ] || (cd "$host" && find . -type f -mmin -120 \
	    -name '*[MR]' -exec cp -u --parents -t "$own" {} +) || :
	echo 'max_size = 2G' >"$own/ccache.conf"
	chown -R "$(in_root id -u "$user")" "$own"
	in_root su -l "$user" -c 'mkdir .ccache'
	mount --bind "$own" "$root/home/$user/.ccache"
}

make_user()
{
	in_root useradd -m -s /bin/bash "$user"
	in_root useradd -m -s /bin/bash visitor
	echo "$user ALL=(ALL) NOPASSWD: ALL" >"$root/etc/sudoers.d/$user"
	mkdir "$root/home/$user/$tree"
	git -C "$source_tree" archive HEAD |
	    tar -x -C "$root/home/$user/$tree"
	cp -a "$root/home/$user/$tree" "$root/home/visitor/drover"
	in_root chown -R "$user:" "/home/$user/$tree"
	in_root chown -R visitor: /home/visitor/drover
}

# Fail if the user still has a process, other than a zombie, or a runtime
# directory.
assert_nothing_runs()
{
	local status uid

	uid=$(in_root id -u "$user")
	for status in "$root"/proc/[0-9]*/status; do
		grep -q "^Uid:[[:space:]]*${uid}[[:space:]]" "$status" \
		    2>/dev/null || continue
		grep -q '^State:[[:space:]]*Z' "$status" 2>/dev/null && continue
		[ -e "$status" ] || continue
		fail "left behind after $1: $(grep ^Name: "$status")"
	done
	[ ! -e "$root/tmp/drover-$uid" ] ||
	    fail "left behind after $1: /tmp/drover-$uid"
}

# A user who cannot install packages is told what to do.
check_without_sudo()
{
	local output status=0

	output=$(in_root su -l visitor -c 'cd drover && ./quickstart --once' \
	    2>&1) || status=$?
	[ $status -ne 0 ] || fail "a user without sudo got exit 0"
	grep -q 'sudo' <<<"$output" && grep -q 'libuv1-dev' <<<"$output" ||
	    fail "no clear error for a user without sudo: $output"
	say "without sudo: $(tail -n 1 <<<"$output")"
}

check_quickstart()
{
	local screen=$root/home/$user/screen

	say "quickstart --once"
	as_user "./quickstart --once >~/screen" ||
	    fail "quickstart --once: exit $?"
	sed 's/^/    |/' "$screen"
	grep -q '^drover' "$screen" || fail "the screen has no header"
	grep -q "$(hostname)" "$screen" ||
	    fail "the screen does not name this node"
	assert_nothing_runs "quickstart --once"
}

# A slow machine announces even an empty build, so look at the build's files.
check_quickstart_again()
{
	local output rebuilt home=$root/home/$user

	output=$(as_user "./quickstart --once 2>&1") ||
	    fail "the second quickstart --once: exit $?: $output"
	! grep -q Installing <<<"$output" ||
	    fail "the second quickstart installs again: $output"
	rebuilt=$(find "$home/$tree/build" -type f -newer "$home/screen" \
	    \( -name '*.[ao]' -o -name '*.tar.gz' -o -name build.ninja -o \
	    -perm /111 \))
	[ -z "$rebuilt" ] || fail "the second quickstart builds again: $rebuilt"
}

check_tests()
{
	say "tests/run --quick"
	as_user "tests/run --quick >~/tests 2>&1" || {
		tail -n 400 "$root/home/$user/tests"
		fail "tests/run --quick"
	}
	tail -n 1 "$root/home/$user/tests" |
	    grep -qE '^[1-9][0-9]* passed, 0 failed' ||
	    fail "the last line is $(tail -n 1 "$root/home/$user/tests")"
	# Prefix the line, or it would be mistaken for this run's own total.
	say "inside: $(tail -n 1 "$root/home/$user/tests")"
	assert_nothing_runs "tests/run --quick"
}

inside()
{
	# tools/private-root needs a mount point as the root directory.
	[ -z "$other_release" ] || mount --rbind "$root" "$root"
	make_user
	[ -n "$other_release" ] || share_compiler_cache
	echo 'deb file:/retired stable main' \
	    >"$root/etc/apt/sources.list.d/broken.list"
	check_without_sudo
	check_quickstart
	check_quickstart_again
	check_tests
	say "both commands work in a bare Debian"
}

git -C "$source_tree" rev-parse --verify -q HEAD >/dev/null ||
    skip "not a git tree"
[ $# -gt 0 ] ||
    [ -z "$(git -C "$source_tree" status --porcelain)" ] ||
    say "testing HEAD, without the uncommitted changes"
bare "$@"
