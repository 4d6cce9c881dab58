#!/bin/bash
# Mishaps of a single node.  Each is notified with its cause, and ends without
# traffic.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
. "$tests/lib/mishap-library.sh"
allow_crash KILL core recorder
time_scale 20

add_hosts n1
mock_on n1 b001 8000
# The test's shell must see the runtime directory, which only the host mounts.
mkdir "$work/bin" "$work/small"
on_host n1 mount -t tmpfs -o size=64m,mode=700 tmpfs "$work/small"
on_host n1 mkdir -m 700 "$work/small/run"
ln -s "/proc/$(<"$work/n1/place")/root$work/small/run" "$work/n1/run"
ln -s "$bin"/drover-* "$work/bin"
cp "$bin/droverd" "$work/bin"
printf '#!/bin/sh\n[ ! -e %s ]\n' "$work/broken" |
    install /dev/stdin "$work/pager"
openssl req -x509 -newkey ed25519 -nodes -subj /CN=n1 -days 30 \
    -keyout "$work/api.key" -out "$work/api.crt" 2>/dev/null
collect_interval=500ms configure n1 "$(mishap_lines 8000)" \
    "  - {name: pager, command: $work/pager, delay: 0s}" \
    "api: {certificate: $work/api.crt, key: $work/api.key}"

echo "another program has the router's port"
mock_on n1 b002 11435
intruder=$last
mkdir -m 700 "$work/n1/state"
: >"$work/n1/state/router-used"
on_host n1 curl -sf -o /dev/null 127.0.0.1:11435/mock/fail
start_on n1 n1 prlimit --nofile=200 "$work/bin/droverd" -r "$work/small/run" \
    -s "$work/n1/state" -f "$work/n1/drover.conf"
echo "$last" >"$work/n1/pid"
check_invariant n1 mock
await_report n1 listen.failed 'router cannot listen on 127.0.0.1:11435'
kill "$intruder"
await_end n1 listen.failed
await "a response" infer n1 mock

echo "more clients connect than the limit on open files allows"
output_has 'limit on open files is only 200' doctor_of n1 ||
    fail "doctor does not name the limit"
start_on n1 crowd bash -c 'for _ in {1..200}; do
    exec {fd}<>/dev/tcp/127.0.0.1/11435; done; exec sleep infinity'
await_report n1 files.limit 'router has too many open files .* 200'
check_invariant n1 mock
kill "$last"
await_end n1 files.limit

echo "several things break that do not affect requests yet"
: >"$work/broken"
! cat /dev/zero >"$work/n1/run/filler" 2>/dev/null || fail "no full disk"
await_report n1 runtime.full 'runtime directory .* is full'
output_has '^error: limits: .* is full' doctor_of n1 ||
    fail "doctor does not name the full file system"
mv "$work/api.crt" "$work/good.crt"
echo garbage >"$work/api.crt"
chmod o+w "$work/n1/state"
echo 'mistake: 1' >>"$work/n1/drover.conf"
ln -sf /bin/false "$work/bin/drover-recorder"
kill -KILL "$(child_of n1 recorder)"
await_report n1 setup.invalid 'api.crt cannot be used'
await_report n1 setup.invalid 'writable by other users'
await_report n1 setup.invalid 'cannot load .*drover.conf'
await_report n1 process.down 'drover-recorder is down'
await_report n1 notify.failing 'cannot notify pager'
infer n1 mock || fail "a request failed"

rm "$work/broken" "$work/n1/run/filler"
mv "$work/good.crt" "$work/api.crt"
chmod o-w "$work/n1/state"
sed -i /^mistake/d "$work/n1/drover.conf"
ln -sf "$bin/drover-recorder" "$work/bin/drover-recorder"
kill -HUP "$(pid_of_node n1)"
await_end n1 'runtime.full|setup.invalid|process.down|notify.failing'

echo "the only voter cannot write, so the fault cannot be recorded"
core=$(child_of n1 core)
kill -STOP "$core"
on_host n1 mount --bind -o ro "$work/n1/state" "$work/n1/state"
kill -KILL "$core"
await_within 120 "a notification" grep -q \
    'open state.unwritable n1 cannot write the shared state' \
    "$work/notified.log"
await "the fault" output_has state.unwritable ctl n1 faults
infer n1 mock || fail "a request failed"
on_host n1 umount -l "$work/n1/state"
await_end n1 state.unwritable
await "the end to be notified" grep -q 'over state.unwritable' \
    "$work/notified.log"
