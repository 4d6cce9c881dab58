# A minimal Debian root with only apt and sudo, for installation tests.
# mmdebstrap builds it from this machine's apt sources, and each test unpacks
# its own copy from a cache.  Everything in it runs in a mount and a PID
# namespace, so no mount or process is left when the copy is removed.
#
# The script that sources this file defines inside(), which is the test.  It may
# set private_network to run inside() in a network namespace too, and
# other_release to use another Debian release than this machine's.
# shellcheck shell=bash
set -eu
source_tree=$(cd "$(dirname "$0")/.." && pwd)
name=$(basename "$0" .sh)
cache=${XDG_CACHE_HOME:-${HOME:?}/.cache}/drover-tests
base_packages=(--variant=minbase --include=sudo)

say()
{
	printf '%s: %s\n' "$name" "$*"
}

fail()
{
	printf 'FAIL: %s\n' "$*"
	exit 1
}

skip()
{
	printf 'SKIP: %s\n' "$*"
	exit 77
}

# Run a command in $root.  Call this only inside the namespaces.
in_root()
{
	chroot "$root" /usr/bin/env -i LANG=C.UTF-8 TERM=dumb \
	    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
	    "$@" </dev/null
}

mount_what_programs_need()
{
	mount -t proc proc "$root/proc"
	mount -t sysfs -o ro sysfs "$root/sys"
	mount --rbind /dev "$root/dev"
	mount -t tmpfs -o mode=1777 tmpfs "$root/tmp"
}

# Set $archive to a tar file of the bare system.  Build it unless the cache has
# one for the same packages and apt sources that is less than a week old.
find_archive()
{
	local codename files=() file key mirror

	codename=$(. /etc/os-release && echo "$VERSION_CODENAME")
	for file in /etc/apt/sources.list.d/*.sources; do
		if awk -v suite="$codename" -f tools/backports-stanza.awk \
		    "$file" | grep -q .; then
			files+=("$file")
		fi
	done
	for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.list; do
		[ -f "$file" ] || continue
		if awk -v suite="$codename" -f tools/backports-line.awk \
		    "$file" | grep -q .; then
			files+=("$file")
		fi
	done
	[ ${#files[@]} -gt 0 ] || skip "no apt source serves $codename"
	if [ -n "${other_release-}" ]; then
		mirror=$(tools/debian-mirror)
		[ "$other_release" != bullseye ] ||
		    mirror=${DROVER_DEBIAN11_MIRROR:-$mirror}
		codename=$other_release files=("$work/sources.list")
		echo "deb $mirror $codename main" >"$work/sources.list"
	fi
	apt-config dump | grep -E '^Acquire::(https?::|Check-|Retries)' \
	    >"$work/apt.conf" || :
	key=$(echo "$codename ${base_packages[*]} $(dpkg --print-architecture)" |
	    cat - "$work/apt.conf" "${files[@]}" | sha256sum | cut -c 1-16)
	archive=$cache/debian-$key.tar
	mkdir -p "$cache"
	exec {lock}>"$cache/debian.lock"
	flock "$lock"
	find "$cache" -maxdepth 1 -name 'debian-*.tar' -mtime +6 -delete
	if [ ! -e "$archive" ]; then
		mmdebstrap "${base_packages[@]}" --quiet --format=tar \
		    --aptopt="$work/apt.conf" --dpkgopt=force-unsafe-io \
		    "$codename" "$archive.new" "${files[@]}" \
		    2>"$work/mmdebstrap.log" || {
			tail -n 20 "$work/mmdebstrap.log"
			fail "mmdebstrap cannot create the root"
		}
		mv "$archive.new" "$archive"
	fi
	exec {lock}>&-
}

make_root()
{
	find_archive
	mkdir "$work/root"
	tar -xpf "$archive" --numeric-owner -C "$work/root"
	cp /etc/hosts "$work/root/etc/hosts" 2>/dev/null || :
}

# Check the requirements for building a root, and create $work.
set_up()
{
	local program

	shopt -s nullglob
	[ "$(id -u)" -eq 0 ] || skip "only root can make another root"
	for program in mmdebstrap unshare; do
		command -v $program >/dev/null || skip "$program is missing"
	done
	unshare --mount --pid --fork true 2>/dev/null ||
	    skip "this machine gives no mount namespace"
	work=$(mktemp -d "${TMPDIR:-/tmp}/drover-$name.XXXXXX")
	inner=
	trap finish EXIT
	trap 'exit 1' INT TERM HUP
}

# Call the inside() of the including script in a new root.  Its prepare(), if
# it has one, runs on this machine first.
bare_run()
{
	set_up
	SECONDS=0
	make_root
	say "created the root after $SECONDS s," \
	    "$(du -shx "$work/root" | cut -f 1)"
	! declare -F prepare >/dev/null || prepare "$work/root"
	unshare --mount --propagation private --pid --fork --kill-child \
	    ${private_network:+--net} \
	    bash "$source_tree/tests/$name.sh" inside "$work/root" &
	inner=$!
	wait "$inner"
	inner=
	say "done after $SECONDS s"
}

finish()
{
	local status=$?

	if [ -n "$inner" ] && kill -KILL "$inner" 2>/dev/null; then
		wait "$inner" 2>/dev/null || :
	fi
	rm -rf --one-file-system -- "$work"
	exit $status
}

# The main function of the including script.
bare()
{
	cd "$source_tree"
	if [ $# -eq 0 ]; then
		bare_run
		return
	fi
	root=$2
	mount_what_programs_need
	! in_root sh -c 'command -v gcc || command -v cmake' ||
	    fail "the root is not a minimal system"
	inside
}
