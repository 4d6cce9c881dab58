# Sourced by the tools that need root for some of their commands.

# Succeed if as_root can work, and otherwise print the reason.
why_not_root()
{
	[ "$(id -u)" -eq 0 ] && return
	if ! command -v sudo >/dev/null; then
		echo "this needs root, and sudo is not installed"
		return 1
	fi
	[ -t 0 ] && [ -t 2 ] && return
	sudo -n true 2>/dev/null && return
	echo "sudo needs a password, and there is no terminal"
	return 1
}

# sudo reads the password from the terminal, even if the command's input and
# output are redirected, so decide now whether it may ask.
sudo_options=(-n)
[ -t 0 ] && [ -t 2 ] && sudo_options=()

as_root()
{
	if [ "$(id -u)" -eq 0 ]; then
		"$@"
	else
		sudo "${sudo_options[@]}" -- "$@"
	fi
}
