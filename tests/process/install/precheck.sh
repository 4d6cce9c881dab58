#!/bin/bash
# The installation scripts refuse a version that cannot open the state, and the
# removal of a voter that the other nodes need.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 8

# expect STATUS NODE ARGUMENT...
expect() {
	local status=0
	"$bin/droverctl" --precheck "${@:3}" "$work/$2/state" 2>"$work/err" ||
	    status=$?
	[ $status -eq "$1" ] ||
	    fail "${*:3} on $2: status $status, not $1: $(cat "$work/err")"
}

# Run the package's script with the state of n1.
prerm() {
	PATH=$work/bin:$PATH sh "$DROVER_SOURCE/packaging/debian/prerm" "$@" \
	    2>"$work/err"
}
mkdir "$work/bin"
printf '#!/bin/sh\nexec "%s" "$@" "%s"\n' "$bin/droverctl" "$work/n1/state" \
    >"$work/bin/droverctl"
chmod +x "$work/bin/droverctl"
version=$("$bin/droverd" -V | cut -d ' ' -f 2)

expect 0 n1 install 0.1.0
expect 0 n1 remove
found_cluster
await "the feature level to rise" has n1 cluster/status \
    '.state.feature_level >= 19'
expect 0 n1 remove
expect 0 n1 install "$version"
expect 0 n1 install 10.0.0
expect 64 n1 install latest
expect 3 n1 install 0.6.0
grep -q 'needs at least version' "$work/err" || fail "$(cat "$work/err")"
! prerm upgrade 0.6.0 && ! prerm failed-upgrade "$version" 0.6.0 ||
    fail "the package accepts a downgrade"
prerm upgrade "$version+later" && DROVER_FORCE=yes prerm upgrade 0.6.0 ||
    fail "the package refuses: $(cat "$work/err")"

join_node n2
await "n2 to become a standby" members n1 standby 1
await "n2 to create its state" grep -q 'shared state: entry' "$work/n2.log"
expect 0 n2 remove
expect 3 n1 remove
grep -q 'droverctl cluster role n1 plain' "$work/err" ||
    fail "no advice: $(cat "$work/err")"
stop_node n1
expect 3 n1 remove

# Imitate a state that a later release has written.
mkdir -p "$work/later/state"
python3 -S - "$work"/{n1,later}/state/state.db <<'END'
import sqlite3, sys
copy = sqlite3.connect(sys.argv[2])
sqlite3.connect(f"file:{sys.argv[1]}?mode=ro", uri=True).backup(copy)
copy.execute("PRAGMA user_version = 999")
END
expect 3 later install "$version"
expect 0 later install 10.0.0

run_node n1
await "the advice to be accepted" ctl n1 cluster role n1 plain
await "the removal to be allowed" \
    "$bin/droverctl" --precheck remove "$work/n1/state"
stop_node n1
await "n2 to accept commands alone" ctl n2 note cluster alone
