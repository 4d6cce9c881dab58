#!/bin/bash
# A server that droverd starts from its command is loading, and has no fault,
# while its process lives and has not opened the port.  It is down once that
# process exits, or if it listens on another port.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4
# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes

install /dev/stdin "$work/serve" <<END
#!/bin/sh
echo \$\$ >"$work/\$1.pid"
shift
exec "\$@"
END

cleanup_test() {
	local file
	for file in "$work"/*.pid; do
		kill "$(<"$file")" 2>/dev/null || true
	done
}

# has_crashes TARGET...: succeed if exactly these servers have the fault.
has_crashes() {
	has n1 faults "[.faults[] | select(.class == \"backend.crash\" and
	    .state != \"suspected\" and .open_ms > 0).target] | sort |
	    join(\" \") == \"$*\""
}

url=http://127.0.0.1
configure n1 backends: \
    "  - {name: slow, kind: ollama, url: '$url:$((port_base + 10))'," \
    "     command: $work/serve slow sleep 600}" \
    "  - {name: wrong, kind: ollama, url: '$url:$((port_base + 11))'," \
    "     command: $work/serve wrong $DROVER_BUILD/tests/mock-backend" \
    "       -n b001 $((port_base + 12))}"
run_node n1
await_within 120 "a fault only for the wrong port" has_crashes n1/wrong
has n1 backends '.backends[] | select(.name == "slow") |
    .state == "loading"' || fail "$(ctl n1 backends)"

# No model is known, but a 404 would make the client pull one.
is_unavailable() {
	curl -si -m 30 "$(router_of n1)/api/generate" \
	    -d '{"model": "m", "prompt": "x"}' >"$work/response" &&
	    grep -q '^HTTP/1.1 503' "$work/response" &&
	    grep -q 'no backend is up' "$work/response"
}
await "the router to report the outage" is_unavailable

kill "$(<"$work/slow.pid")"
rm "$work/slow.pid"
await_within 120 "a fault for the server that exited" \
    has_crashes n1/slow n1/wrong
