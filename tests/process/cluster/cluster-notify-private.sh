#!/bin/bash
# The command, addresses and error output of the leader's receivers stay on the
# leader, whose own users still see them.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

install /dev/stdin "$work/MARKCOMMAND" <<'END'
#!/bin/sh
echo "cannot post to $1" >&2
exit 3
END
# set_receivers SUFFIX
set_receivers() {
	sed -i '/^notify:/,$d' "$work/n1/drover.conf"
	cat >>"$work/n1/drover.conf" <<END
notify:
  - {name: pager, command: "$work/MARKCOMMAND MARKTOKEN$1"}
  - {name: post, mail: MARKADDRESS$1@example.invalid,
     smtp: "smtp://127.0.0.1:9", from: MARKSENDER$1@example.invalid}
  - {name: chat, webhook: "http://127.0.0.1:9/", key_file: $work/MARKFILE}
END
	ctl n1 config reload >>"$work/reload.log"
}

found_cluster
seat=--plain join_node n2
echo key >"$work/MARKFILE"
set_receivers 1
set_receivers 2
rm "$work/MARKFILE"
await "the receivers" has n2 notify '.notify | length == 3'
! ctl n1 notify test >"$work/test.log" 2>&1 || fail "the test was delivered"
await "the failures" has n2 notify 'all(.notify[]; .problem != "")'
await "the event" has n2 events 'tostring | test("cannot notify pager")'
await "both reloads in the audit log" has n2 audit \
    '[tostring | scan("[0-9] changes")] | length >= 2'

for verb in notify events audit faults; do
	ctl n2 -j $verb
done >"$work/seen.log"
no_match MARK "$work/seen.log" || fail "a marker has left the leader"
has n2 notify '.notify[0] | .to == "command on n1" and
    .problem == "exited with status 3; see the log of n1"' ||
    fail "unexpected description on n2"
has n1 notify '.notify[0] | (.to | test("MARKCOMMAND")) and
    .problem == "cannot post to MARKTOKEN2"' ||
    fail "the leader's own users cannot see the error"
await "the error in the log" grep -q 'cannot post to MARKTOKEN2' \
    "$work/n1.log"
