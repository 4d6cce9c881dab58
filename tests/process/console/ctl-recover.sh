#!/bin/bash
# "droverctl cluster recover" inspects the log of a stopped droverd, and can
# make that node the only voter.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/ctl-library.sh"
set -o pipefail
command -v jq >/dev/null || skip "jq is not installed"

launch() {
	start droverd "$bin/droverd" -r "$run" -s "$work/state" \
	    -f "$work/drover.conf"
	droverd=$last
	await "the shared state is available" registered
}
registered() {
	"$ctl" -j cluster | jq -e '.state.nodes == 1'
}
recover() {
	"$ctl" "$@" cluster recover --state-directory "$work/state"
}

mkdir -m 0700 "$work/state"
chmod 0700 "$run"
printf 'node:\n  name: n1\nbackend:\n  discover: false\n' >"$work/drover.conf"
launch
ends 0 "$ctl" note n1 "before"
ends 69 recover
complains 'stop it first'
kill -TERM "$droverd"
await "droverd exits" gone "$droverd"

# Inspecting the log changes nothing.
ends 0 recover
has '^n1 has the log up to entry [0-9]* of term [0-9]*$'
has '^  voter    n1$'
ends 0 recover -j
jq -e '.node == "n1" and .recovered == false and
    .servers == [{"node": "n1", "seat": "voter"}]' "$work/out" >/dev/null ||
    fail "wrong JSON output: $(cat "$work/out")"

# Recovery requires both the node's name and --yes.
ends 0 "$ctl" cluster recover n1 --state-directory "$work/state"
has '^n1 has the log up to entry'
complains 'nothing was done; add --yes to make n1 the only voter'
ends 0 "$ctl" -j cluster recover n1 --state-directory "$work/state"
jq -e '.recovered == false' "$work/out" >/dev/null || fail "wrong JSON output"
ends 3 "$ctl" cluster recover --yes --state-directory "$work/state"
grep -q 'does not match; nothing was done' "$work/err" ||
    fail "the wrong name is not reported"
ends 3 "$ctl" cluster recover n2 --yes --state-directory "$work/state"
[ -z "$(find "$work/state/cluster" -name '*forsaken*')" ] ||
    fail "the recovery ran without confirmation"
ends 0 "$ctl" cluster recover n1 --yes --state-directory "$work/state"
has '^n1 is now the only voter'
[ -n "$(find "$work/state/cluster" -name '*forsaken*')" ] ||
    fail "the former log was not kept"
[ -z "$(find "$work/state" ! -user "$(id -u)")" ] ||
    fail "files have the wrong owner"

# The node keeps all its data, and the audit log records who recovered it.
launch
ends 0 "$ctl" notes
has 'before'
mended() {
	"$ctl" audit | grep "state.mended .*recovered by force by $(id -un)"
}
await "the repair is in the audit log" mended
ends 0 "$ctl" note n1 "after"
kill -TERM "$droverd"
await "droverd exits" gone "$droverd"

# After a restore, the log starts again but the entry numbers continue.
launch
ends 0 "$ctl" backup "$work/backup.db"
kill -TERM "$droverd"
await "droverd exits" gone "$droverd"
ends 0 "$ctl" restore "$work/backup.db" --state-directory "$work/state" --yes
launch
restored() {
	"$ctl" audit | grep 'state.mended .*restored from backup'
}
await "the restore is in the audit log" restored
ends 0 "$ctl" -j note n1 "restored"
noted=$(jq -e .index "$work/out")
member() {
	"$ctl" -j cluster | jq ".members[0].$1"
}
# A busy core acknowledges a command before its member row shows the entry.
shows_note() {
	[ "$(member last_index)" -ge "$noted" ]
}
await "the last entry is shown" shows_note
base=$(member log_base)
[ "$base" -gt 0 ] || fail "the log was not restarted"
last=$(member last_index)
core=$(pgrep -P "$droverd" -x drover-core)
mkdir -m 0700 "$work/copy"
kill -STOP "$core"
cp -a "$work"/state/state.db* "$work/state/cluster" "$work/copy"
kill -CONT "$core"
kill -TERM "$droverd"
await "droverd exits" gone "$droverd"
ends 0 recover
has "^n1 has the log up to entry $last of term"
ends 0 recover -j
jq -e ".last_index == $last and .log_base == $base" "$work/out" >/dev/null ||
    fail "expected the indexes $last and $base: $(cat "$work/out")"
# The copy is like the state after a power failure, with data still in the WAL.
[ -s "$work/copy/state.db-wal" ] || fail "the copy has no write-ahead log"
ends 0 "$ctl" cluster recover --state-directory "$work/copy"
has "^n1 has the log up to entry $last of term"
mv "$work/state/state.db" "$work/state.db"
ends 0 recover
has "^n1 has the log up to entry $((last - base)) of term"
has '^the state database cannot be read, '
[ ! -e "$work/state/state.db" ] || fail "a state.db was created"
mv "$work/state.db" "$work/state/state.db"
ends 0 "$ctl" cluster recover n1 --yes --state-directory "$work/state"
grep -q "from entry $last on" "$work/state/state.mended" ||
    fail \
    "the repair record has the wrong entry: $(cat "$work/state/state.mended")"
