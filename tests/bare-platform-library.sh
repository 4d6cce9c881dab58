# Helpers for the tests of the portable packages.  Each test runs in a private
# network, where a mock Ollama from $DROVER_BUILD serves one model.
# shellcheck shell=bash
. "$(dirname "$0")/bare-library.sh"
private_network=yes
build=${DROVER_BUILD:-$source_tree/build/test}
mock_program=$source_tree/tests/mock/serve
request='{"model": "llama3", "prompt": "Hi", "stream": false,
    "options": {"num_predict": 3}}'
[ $# -gt 0 ] || "$source_tree/tools/install-packages" -f "$name" root

# Make the root a Debian 11, whose glibc 2.31 is the oldest that is supported.
# The arguments are options for mmdebstrap.
use_debian_11()
{
	base_packages=(--variant=minbase "$@")
	other_release=bullseye
}

# package ARGUMENT...: run tools/package, which prints the files that it made.
package()
{
	tools/package "$@" || fail "tools/package $*" >&2
}

# await DESCRIPTION COMMAND...: wait until the command succeeds.
await()
{
	local end=$((SECONDS + 180))

	until "${@:2}" >"$root/await.log" 2>&1; do
		if [ $SECONDS -ge $end ]; then
			tail -n 30 "$root"/*.log
			fail "timed out waiting for $1"
		fi
		sleep 0.5
	done
}

start_backend()
{
	ip link set lo up
	"$build/tests/mock-backend" -m llama3 11434 >"$root/backend.log" 2>&1 &
}

# routes [CURL-OPTION...]: succeed if the router returns a complete response.
routes()
{
	curl -sS --noproxy '*' -m 60 "$@" -d "$request" \
	    "http://${router:-127.0.0.1}:11435/api/generate" |
	    jq -en 'input | .done and (.response | length > 0)'
}

# start_daemon COMMAND...: start droverd in the root, and route a request.
start_daemon()
{
	in_root "$@" >>"$root/droverd.log" 2>&1 &
	daemon=$!
	await "a response through the router" routes
}

# stop_daemon [RUNTIME-DIRECTORY]
stop_daemon()
{
	kill -TERM "$(cat "$root${1:-/run/drover}/droverd.pid")"
	wait "$daemon" || fail "droverd exited with $?"
}

# refused PATTERN COMMAND...: the command must fail in the root, and say why.
refused()
{
	local output

	! output=$(in_root "${@:2}" 2>&1) || fail "${*:2} succeeded: $output"
	grep -q "$1" <<<"$output" || fail "${*:2}: wrong message: $output"
}

assert_nothing_is_left()
{
	local left

	left=$(find "$root"/{etc,opt,run,usr,var} -xdev -name '*drover*' \
	    -not -path '*/dpkg/*')
	[ -z "$left" ] || fail "left behind: $left"
}
