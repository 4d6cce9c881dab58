#!/bin/bash
# tests/real/install waits for a slow download, gives up on a stalled one, and
# does not repeat a failed one within a run.  npm and node are mocks.
. "$(dirname "$0")/../lib/library.sh"
export XDG_CACHE_HOME=$work/cache PATH=$work/bin:$PATH
export DROVER_DOWNLOAD_FAILURES=$work/failures
mkdir "$work/bin" "$work/failures"
install /dev/stdin "$work/bin/node" <<<$'#!/bin/sh\necho v22.0.0'

# npm_does SCRIPT
npm_does() {
	printf '#!/bin/sh\necho $$ >>"%s"\n%s\n' "$work/calls" "$1" |
	    install /dev/stdin "$work/bin/npm"
	: >"$work/calls"
}

# expect STATUS PATTERN ARGUMENT...: run the installer.
expect() {
	local status=0
	"$DROVER_SOURCE/tests/real/install" "${@:3}" \
	    >"$work/install.log" 2>&1 || status=$?
	[ $status -eq "$1" ] && grep -q "$2" "$work/install.log" ||
	    fail "expected status $1 and \"$2\", got status $status"
}

npm_does 'echo "npm error code ECONNRESET"; exit 1'
expect 0 '^eslint: .* MB$' -n eslint
[ ! -s "$work/calls" ] || fail 'a description started the download'
expect 77 'cannot install eslint: .*ECONNRESET' eslint
expect 77 'cannot install eslint: .*ECONNRESET' eslint
[ "$(wc -l <"$work/calls")" -eq 1 ] || fail 'a failed download was repeated'

rm "$work/failures/eslint"
npm_does 'exec sleep 1000'
DROVER_DOWNLOAD_STALL_S=1 expect 77 'no progress for 1 s' eslint
await 'the stalled npm to be killed' gone "$(<"$work/calls")"

# This download takes longer than the limit for a stall.
rm "$work/failures/eslint"
# shellcheck disable=SC2016
npm_does 'mkdir -p "$npm_config_cache"
for i in $(seq 28); do
	head -c 100000 /dev/urandom >>"$npm_config_cache/part"
	sleep 0.5
done'
DROVER_DOWNLOAD_STALL_S=10 expect 0 'eslint: [0-9]* MB on disk after' eslint
output_lacks eslint "$DROVER_SOURCE/tests/real/install" -n eslint ||
    fail 'an installed component would be downloaded'
output_lacks downloads ls "$work/cache/drover-tests" ||
    fail 'the downloaded files were kept'
