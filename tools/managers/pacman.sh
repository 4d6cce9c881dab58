# pacman, for tools/install-packages.
lists_remedy='run "pacman -Syu"'

installed_version()
{
	pacman -Q "$1" 2>/dev/null | cut -d ' ' -f 2
}

offered_versions()
{
	LC_ALL=C pacman -Si "$1" 2>>"$log" | sed -n 's/^Version *: //p'
}

# Installing from newer lists without upgrading the whole system can break it,
# and that upgrade is the administrator's decision.
refresh_lists()
{
	:
}

install_packages()
{
	as_root pacman -S --needed --noconfirm "$@" >>"$log" 2>&1 </dev/null &&
	    return
	say "If the mirror no longer has these versions, $lists_remedy"
	return 1
}
