#!/bin/bash
# A standalone node can join a cluster, and a failed join leaves it unchanged.
. "$(dirname "$0")/../lib/library.sh"
unset XDG_RUNTIME_DIR DROVER_RUNTIME_DIRECTORY XDG_CONFIG_HOME \
    XDG_STATE_HOME NOTIFY_SOCKET JOURNAL_STREAM
export HOME="$work"
state=$work/state
printf 'node:\n  name: n4\n' >"$work/drover.conf"

# serve NAME ANSWER [ADDRESS ...]: start a mock cluster and set $token.
serve() {
	local name=$1
	shift
	start "$name" "$DROVER_BUILD/tests/join-server" "$work/$name" "$@"
	await "the token of $name" grep -q drover1 "$work/$name.log"
	token=$(cat "$work/$name.log")
}

# expect STATUS PATTERN ARGUMENT...
expect() {
	local status=$1 pattern=$2 got=0
	shift 2
	timeout 60 "$bin/droverd" join -f "$work/drover.conf" -s "$state" \
	    "$@" >"$work/out.log" 2>&1 || got=$?
	[ "$got" -eq "$status" ] || fail "status $got, not $status: $*"
	grep -q -- "$pattern" "$work/out.log" || fail "no '$pattern': $*"
}

# Give the node its own log and state.
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" -s "$state"
droverd=$last
await 'the state to be created' [ -f "$state/cluster/id" ]
await 'the socket' [ -S "$work/run/core.sock" ]

serve prod admit 127.0.0.1:1
expect 75 "another droverd (process $droverd)" "$token"
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"
id=$(cat "$state/cluster/id")
expect 64 'requires an invitation token' </dev/null
expect 64 'invalid token' drover-ann-secret
for option in '' --token-file=-; do
	timeout 60 python3 - "$bin/droverd" join -f "$work/drover.conf" \
	    -s "$state" ${option:+"$option"} <<-'END' ||
	import os, pty, sys
	pid, terminal = pty.fork()
	pid or os.execv(sys.argv[1], sys.argv[1:])
	def read_until(text, seen=b""):
	    while text not in seen:
	        seen += os.read(terminal, 999)
	    return seen
	read_until(b"token: ")
	os.write(terminal, b"drover1.AAAA\n")
	sys.exit(b"AAAA" in read_until(b"incomplete or corrupt"))
	END
	    fail "the terminal shows the token $option"
done
expect 64 'incomplete or corrupt' drover1.AAAA

# If all addresses fail, each is listed with its reason.
mv "$work/prod.log" "$work/token"
serve busy busy 127.0.0.1:1
expect 1 'cannot join through any member' "$token"
grep -q '  127.0.0.1:1: Connection refused' "$work/out.log" ||
    fail 'the first address is not reported'
grep -q ':[0-9]*: the cluster currently has no leader' "$work/out.log" ||
    fail 'the second address is not reported'
[ "$(cat "$state/cluster/id")" = "$id" ] && [ -f "$state/state.db" ] ||
    fail 'a failed join changed the node'

# The join succeeds through the second address.
expect 64 'No such file' --token-file "$work/nothing"
expect 0 '^n4 has joined the cluster prod; start droverd$' \
    --token-file - < <(echo "n4# droverd join $(cat "$work/token")")
grep -q "saved as $state/state.db.alone.1" "$work/out.log" ||
    fail 'the location of the old state is not reported'
[ "$(cat "$state/cluster/id.alone.1")" = "$id" ] || fail 'the old ID was lost'
[ "$(cat "$state/cluster/name")" = prod ] || fail 'wrong cluster name'
grep -q '"name":"n1"' "$state/cluster/roster.json" || fail 'no roster'
[ "$(stat -c %a "$state/cluster/node.pem")" = 600 ] ||
    fail 'other users can read the key'
[ ! -e "$state/state.db" ] || fail 'the standalone state was not set aside'
openssl verify -CAfile "$state/cluster/ca.crt" "$state/cluster/node.pem" \
    >"$work/verify.log" || fail 'the certificate is invalid'

# The node can rejoin the same cluster, which may have removed it, but cannot
# join a different one.
expect 0 '^n4 has joined the cluster prod' <"$work/token"
expect 1 'already in cluster prod as n4' "$(cat "$work/busy.log")"

# After leaving, the node is standalone.
"$bin/droverd" leave -f "$work/drover.conf" -s "$state" >"$work/out.log" ||
    fail "droverd leave failed: $(cat "$work/out.log")"
grep -q '^n4 has left its cluster' "$work/out.log" ||
    fail 'leaving was not reported'
[ ! -e "$state/cluster/node.pem" ] && [ ! -e "$state/cluster/ca.crt" ] ||
    fail 'the node kept its certificate'
! "$bin/droverd" leave -s "$state" >"$work/out.log" 2>&1 ||
    fail 'a standalone node could leave'
grep -q 'not in a cluster' "$work/out.log" || fail 'the error gives no reason'

# droverd cannot start during a join.
state=$work/other
serve silent silent
start asking "$bin/droverd" join -f "$work/drover.conf" -s "$state" "$token"
asking=$last
await 'the join to start' [ -d "$state/cluster/joining.new" ]
# Stop it, so that it cannot time out and release the directory meanwhile.
kill -STOP "$asking"
got=0
timeout 10 "$bin/droverd" -r "$work/run" -s "$state" >"$work/out.log" 2>&1 ||
    got=$?
[ "$got" -eq 75 ] || fail "a concurrent droverd exited with status $got"
kill -KILL "$asking"

# With --service, the files belong to the service user.
[ "$(id -u)" -eq 0 ] && id nobody >"$work/id.log" 2>&1 ||
    skip "only root can act as the user nobody"
chmod 0755 "$work"
mkdir -m 0755 "$work/libexec"
cp "$bin/drover-join" "$work/libexec/drover-join"
chmod 0755 "$work/libexec/drover-join"
state=$work/service
expect 0 '^n4 has joined' --service --user nobody \
    --libexec-directory "$work/libexec" "$(cat "$work/token")"
[ "$(stat -c %U "$state/cluster/node.pem")" = nobody ] ||
    fail 'the key does not belong to the service user'
