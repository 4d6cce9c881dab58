#!/bin/bash
# Neither a log reader nor a disk that stalls may block a request, and a router
# that has just started must not refuse a valid one.
if [ "$(id -u)" = 0 ] && [ -z "${DROVER_UNSHARED:-}" ]; then
	DROVER_UNSHARED=yes exec unshare --mount bash "$0" "$@"
fi
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/mishap-library.sh"
allow_crash KILL router effector

[ "$(id -u)" = 0 ] || skip "mounting a file system needs root"
state=$work/n1/state
mkdir -p "$state"
truncate -s 512M "$work/image"
mkfs.ext4 -q -J size=4 "$work/image"
mount -o loop "$work/image" "$state" || skip "cannot mount a loop device"
# thaw STATUS: processes cannot be killed while they wait for a frozen disk.
thaw() {
	! is_test_shell || fsfreeze -u "$state" 2>/dev/null || true
	return "$1"
}
trap 'thaw $? && :; cleanup' EXIT
cleanup_test() {
	umount -l "$state"
}

mock b001 "$(backend_port 1)" -s 64
mock b002 "$(backend_port 2)" -m late:latest
late=$last
collect_interval=1s configure n1 backends: \
    "  - {name: b001, url: 'http://127.0.0.1:$(backend_port 1)'}" \
    "  - {name: b002, url: 'http://127.0.0.1:$(backend_port 2)'}"
port=$((port_base + 5))
run_node n1
make_key() {
	key=$(ctl n1 key put shop) && [ -n "$key" ]
}
await "a key" make_key
kill_node n1
rm -r "$work/n1/run"

echo "requests arrive before the core has started"
mkdir "$work/bin"
ln -s "$bin"/drover-* "$work/bin"
cp "$bin/droverd" "$work/bin"
rm "$work/bin/drover-core"
install /dev/stdin "$work/bin/drover-core" <<END
#!/bin/sh
until [ -e "$work/go" ]; do sleep 0.1; done
exec "$bin/drover-core" "\$@"
END
mkfifo "$work/pipe"
start reader cat "$work/pipe"
reader=$last
kill -STOP "$late"
"$work/bin/droverd" -r "$work/n1/run" -s "$state" -f "$work/n1/drover.conf" \
    >"$work/pipe" 2>&1 &
started="$started $!"
echo $! >"$work/n1/pid"
await "the router" curl -sf "127.0.0.1:$port/"
start keyed infer n1 mock -H "Authorization: Bearer $key" -H 'X-Request-Id: a'
keyed=$last
start other infer n1 late
other=$last
await "the request to arrive" grep -q ' a: phase route' "$work/reader.log"
: >"$work/go"
wait "$keyed" || fail "a valid key was refused"
kill -CONT "$late"
wait "$other" || fail "the model of a slower backend was refused"

echo "the log reader stops"
kill -STOP "$reader"
answers "$port" -c 4 -n 1500 >/dev/null || fail "the log blocked requests"
kill -KILL "$(child_of n1 effector)"
await "droverd to restart a process" has n1 processes \
    '.processes[] | select(.name == "effector") | .restarts == 1'
kill -CONT "$reader"
await "the count" grep -q ' [0-9]* log lines were dropped' "$work/reader.log"
: >"$work/reader.log"

echo "the disk freezes"
is_published() {
	"$bin/droverstat" -d "$work/n1/run" -S router -t request -c id |
	    finds "$1"
}
fsfreeze -f "$state"
# The main thread, which sends the heartbeats, publishes each request.
for id in first second; do
	infer n1 mock -H "X-Request-Id: $id" || fail "the disk blocked a request"
	await "the router to publish the request" is_published $id
done
thaw 0
await "the access log" grep -q '"id":"second"' "$state/access.log"

echo "the router crashes while the disk is frozen"
fsfreeze -f "$state"
infer n1 mock -H 'X-Request-Id: third' || fail "the disk blocked a request"
await "the router to publish the request" is_published third
router=$(child_of n1 router)
kill -KILL "$router"
# The thread that waits for the disk remains.
await "the router to die" grep -q '^State:.Z' "/proc/$router/status"
infer n1 mock || fail "no router replaced the one that cannot exit"
