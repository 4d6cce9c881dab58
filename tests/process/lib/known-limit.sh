# shellcheck shell=bash
# Expected failures: checks of the right outcome that drover does not yet reach.

# known_limit DESCRIPTION [!] COMMAND...: Run a check that is expected to fail,
# print the result for tests/run, and continue.  "!" negates the command.  Only
# the exit statuses 0 and 1 are results; any other fails the test.
known_limit() {
	local description=$1 status=0 wanted=0
	shift
	if [ "$1" = '!' ]; then
		wanted=1
		shift
	fi
	"$@" >/dev/null || status=$?
	[ $status -le 1 ] ||
	    fail "cannot check \"$description\": $1 exited with status $status"
	if [ $status -eq $wanted ]; then
		echo "XPASS: $description"
	else
		echo "XFAIL: $description"
	fi
}
