# dnf, for tools/install-packages.  A name may also be one that another package
# provides, as zlib-ng-compat-devel provides zlib-devel.
lists_remedy='make "dnf makecache" work'

installed_version()
{
	local versions

	versions=$(rpm -q --whatprovides --qf '%{VERSION}\n' "$1" 2>/dev/null) &&
	    echo "$versions"
}

# An unrelated repository that is broken must not stop the installation.
run_dnf()
{
	as_root dnf -y '--setopt=*.skip_if_unavailable=True' "$@" </dev/null \
	    2>>"$log"
}

offered_versions()
{
	run_dnf -q repoquery --latest-limit=1 --qf '%{version}\n' \
	    --whatprovides "$1"
}

refresh_lists()
{
	say "Updating dnf's package lists"
	run_dnf makecache >>"$log" ||
	    say "Some lists cannot be updated (see $log); using the others"
}

install_packages()
{
	run_dnf --setopt=install_weak_deps=False install "$@" >>"$log"
}
