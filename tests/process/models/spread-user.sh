#!/bin/bash
# A client of an RPC server can run code on it.  Neither the server nor the
# relay may run as root, and the relay accepts only the llama-server's user.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

[ "$(id -u)" = 0 ] || skip "switching users needs root"
# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes seat=--plain
chmod 755 "$work"
install -m 644 "$DROVER_SOURCE/tests/real/rpc.py" "$work"
cat >"$work/llama-server" <<-'END'
	#!/bin/sh
	[ "$1" != --help ] || exec echo --rpc
	echo "rpc $2"
	exec tail -f /dev/null
END
chmod 755 "$work/llama-server"

found_cluster 'backends:' '  - name: big' \
    "    url: http://127.0.0.1:$((port_base + 3))" \
    "    command: $work/llama-server" '    user: nobody' '    spread: n2'
join_node n2 'rpc:' '  head: n1' "  port: $((port_base + 4))" \
    '  user: nobody' "  command: /usr/bin/python3 $work/rpc.py"
log=$work/n1/state/backends/big.log
await 'the group to start' grep -q '^rpc ' "$log"

# users_below NODE NAME: print the users of the processes that this child of the
# effector has started.
users_below() {
	ps -o user= --ppid \
	    "$(cut -d' ' -f1 "$work/$1/state/effector/children/$2")" | xargs
}
[ "$(users_below n1 big), $(users_below n2 +rpc)" = 'nobody nobody, nobody' ] ||
    fail "the processes run as $(users_below n1 big), $(users_below n2 +rpc)"

# speaks USER
speaks() {
	setpriv --reuid "$1" /usr/bin/python3 "$work/rpc.py" /bin/true --rpc \
	    "$(sed -n 's/^rpc //p' "$log")" >"$work/spoken" 2>&1
}
! speaks daemon || fail 'another user reaches the RPC server'
speaks nobody ||
    fail "the backend's own user cannot connect: $(cat "$work/spoken")"
