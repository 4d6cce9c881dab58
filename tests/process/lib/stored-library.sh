# The surroundings of a stored state, which tests/states/save and the test
# "stored" share.  Source this file after cluster-library.sh, and only in a new
# network namespace.

ip link set lo up
# The state holds the addresses of its nodes.  Nothing else can use or answer
# them in this namespace.
port_base=20000
# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
export TZ=UTC

# The state also holds the paths of programs, which must not be the tree's.
cp "$DROVER_BUILD"/tests/{mock-backend,programs/libstep-clock.so} "$work"

# set_clock SECONDS: set the UNIX time for the programs that start from now on.
set_clock() {
	export LD_PRELOAD=$work/libstep-clock.so
	export STEP_CLOCK_SECONDS=$(($1 - EPOCHSECONDS))
}

# backend NODE NAME PORT: print the configuration of a server that drover
# starts.  It serves the model NODE-NAME, unless NODE-NAME.broken exists.
backend() {
	cat >"$work/$1-$2" <<-END
	#!/bin/sh
	[ ! -e "\$0.broken" ] || exit 1
	echo \$\$ >"\$0.pid"
	HOME=/nonexistent exec "$work/mock-backend" -m $1-$2 $3
	END
	chmod +x "$work/$1-$2"
	printf '%s\n' "  - name: $2" "    url: http://127.0.0.1:$3" \
	    "    command: $work/$1-$2"
}

# node_lines_of NODE: print the lines for configure.
node_lines_of() {
	printf '%s\n' policies: '  - name: crashes' '    class: backend.crash' \
	    '    allow: backend.restart' backends:
	backend "$1" good $((port_base + 20 + ${1#n}))
	[ "$1" != n1 ] || backend "$1" bad $((port_base + 20))
}

# generate NODE MODEL SECRET: print the HTTP status of a routed request.
generate() {
	curl -sS --noproxy '*' -m 30 -o /dev/null -w '%{http_code}' \
	    -H "X-Api-Key: $3" "http://$(router_of "$1")/api/generate" \
	    -d "{\"model\": \"$2\", \"prompt\": \"hello\"}"
}
serves() {
	[ "$(generate "$@")" = 200 ]
}

# printed save|compare ARGUMENT...: see tests/states/printed.py.
printed() {
	python3 -BS "$DROVER_SOURCE/tests/states/printed.py" "$1" "$bin" \
	    "$work" "${@:2}"
}
