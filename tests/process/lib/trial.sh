# shellcheck shell=bash
# Functions with which a trial waits for its outcome and judges it.

# shellcheck disable=SC2154
. "$tests/lib/known-limit.sh"

# within SECONDS COMMAND...: Retry a command until it succeeds, or return 1.
within() {
	local end=$((SECONDS + $1))
	until "${@:2}" >/dev/null 2>&1; do
		[ "$SECONDS" -lt "$end" ] || return 1
		sleep 0.5
	done
}

# observe SECONDS COMMAND...: Wait until the command succeeds or the time runs
# out, and print which of the two happened.
observe() {
	local start=$SECONDS
	if within "$@"; then
		echo "== after $((SECONDS - start)) s: ${*:2}"
	else
		echo "== not within $1 s: ${*:2}"
	fi
}

# expect DESCRIPTION COMMAND...: Fail the trial unless the command succeeds.
expect() {
	"${@:2}" >/dev/null || fail "expected $1"
}

# reject DESCRIPTION COMMAND...: Fail the trial if the command succeeds.
reject() {
	if "${@:2}" >/dev/null; then
		fail "did not expect $1"
	fi
}
