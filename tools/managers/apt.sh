# apt, for tools/install-packages.
lock_wait_s=300
backports_source=/etc/apt/sources.list.d/drover-backports
lists_remedy='make "apt-get update" work'

# Debian's packages enable and start their services with four helper programs.
# Their scripts find our substitutes first.  Unlike a policy-rc.d, this affects
# no other installation, and leaves nothing behind after an interruption.
substitutes=$PWD/tools/managers/no-services
script_path=$substitutes:/usr/sbin:/usr/bin:/sbin:/bin

release_name()
{
	(. /etc/os-release && echo "${VERSION_CODENAME:-}")
}

installed_version()
{
	dpkg-query -W -f '${db:Status-Status} ${Version}\n' "$1" 2>/dev/null |
	    sed -n 's/^installed //p'
}

# Only the candidate counts, because apt would install no other version.
offered_versions()
{
	LC_ALL=C apt-cache policy "$1" 2>/dev/null |
	    sed -n "/^$1:\$/,/Candidate/ s/^  Candidate: \([0-9]\)/\1/p"
}

# Run apt-get as root, waiting a limited time for another apt to finish.
run_apt()
{
	local end=$((SECONDS + lock_wait_s)) mark

	while :; do
		mark=$(wc -c <"$log")
		as_root env DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 \
		    NEEDRESTART_SUSPEND=1 \
		    apt-get -q -y -o DPkg::Lock::Timeout=$lock_wait_s \
		    -o Dpkg::Options::=--force-confold \
		    -o "DPkg::Path=$script_path" "$@" \
		    >>"$log" 2>&1 </dev/null && return 0
		tail -c +"$((mark + 1))" "$log" |
		    grep -q 'Could not get lock' || return 1
		[ $SECONDS -lt $end ] || return 1
		sleep 2
	done
}

# A broken source makes apt fail, but it still updates the other lists.
refresh_lists()
{
	say "Updating apt's package lists"
	run_apt update ||
	    say "Some lists cannot be updated (see $log); using the others"
}

install_packages()
{
	[[ $substitutes != *:* ]] && as_root test -x "$substitutes/invoke-rc.d" ||
	    fail "cannot keep new services from starting: root cannot use" \
	    "$substitutes in PATH; move this tree, or install $* yourself"
	run_apt install --no-install-recommends --no-remove "$@"
}

# backports_entry FILE: print the file's first entry for the release, converted
# to its backports, as a deb822 stanza or a single line.
backports_entry()
{
	local format=line

	[[ $1 != *.sources ]] || format=stanza
	[ -f "$1" ] &&
	    awk -v suite="$backports" -f "tools/backports-$format.awk" "$1" |
	    grep .
}

any_suite_has()
{
	LC_ALL=C apt-cache madison "$1" | cut -d '|' -f 2 | has_accepted_version
}

# Copy the release's own entry, so that the same mirror and key are used.  Other
# repositories use the same suite names, so try Debian's usual files first, and
# keep an entry only if it has the package.
add_backports()
{
	local entry file source tried=()

	for source in /etc/apt/sources.list.d/debian.sources \
	    /etc/apt/sources.list /etc/apt/sources.list.d/*.{sources,list}; do
		[[ " ${tried[*]} " != *" $source "* ]] &&
		    entry=$(backports_entry "$source") || continue
		tried+=("$source")
		file=$backports_source.${source##*.}
		say "Adding $backports-backports to apt's sources, in $file"
		# apt-cache reads the file without root.
		printf '# Made by drover from the entry of %s.\n%s\n' \
		    "$backports" "$entry" |
		    (umask 022; as_root tee "$file") >/dev/null ||
		    fail "cannot write $file"
		refresh_lists
		any_suite_has "$1" && return
		say "That source has no $1 >= $minimum; removing it"
		as_root rm -f "$file"
	done
	[ ${#tried[@]} -gt 0 ] ||
	    fail "cannot find the backports for $1: no apt source serves" \
	    "$backports"
	give_up "cannot find $1 >= $minimum in $backports-backports"
}

# Install the current row's package, and only those of its dependencies that are
# too old in the release, from the backports.
install_backport()
{
	local target=()

	any_suite_has "$1" || add_backports "$1"
	offered_versions "$1" | has_accepted_version ||
	    target=(-t "$backports-backports")
	say "Installing from $backports-backports: $1"
	run_apt install --no-install-recommends --no-remove "${target[@]}" "$1" ||
	    give_up "apt cannot install $1"
}
