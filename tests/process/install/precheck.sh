#!/bin/bash
# The installation scripts refuse a version that cannot open the state, and the
# removal of a voter that the other nodes need.  They also refuse an upgrade that
# would change the effect of a written value, or link nodes that are too old.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 8

# expect STATUS NODE ARGUMENT...
expect() {
	local status=0
	DROVER_RUNTIME_DIRECTORY=$work/$2/run "$bin/droverctl" --precheck \
	    "${@:3}" "$work/$2/state" 2>"$work/err" || status=$?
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
export DROVER_RUNTIME_DIRECTORY=$work/n1/run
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
ctl n1 config set recovery.max_retries 5 || fail "cannot store a setting"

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

# Imitate a state of 0.18.0, with settings that it ignored or half applied.
mkdir -p "$work/former/state"
python3 -S - "$work"/{n1,former}/state/state.db <<'END'
import sqlite3, sys
copy = sqlite3.connect(sys.argv[2])
sqlite3.connect(f"file:{sys.argv[1]}?mode=ro", uri=True).backup(copy)
copy.execute("UPDATE node SET version = '0.18.0'")
copy.commit()
END
expect 0 n1 install "$version"
expect 3 former install "$version"
grep -q 'recovery.max_retries: 5 was ignored' "$work/err" ||
    fail "the setting is not named: $(cat "$work/err")"
echo 'recovery: {max_retries: 5}' >"$work/former.conf"
DROVER_UPGRADE_CHECK=$version "$bin/droverd" -n -f "$work/former.conf" ||
    fail "a value with its present meaning stops an upgrade"
! DROVER_UPGRADE_CHECK=0.18.0 "$bin/droverd" -n -f "$work/former.conf" \
    2>"$work/err" && grep -q 'former.conf:1:25: recovery' "$work/err" ||
    fail "the value in the file is not named: $(cat "$work/err")"

echo 'Bearer secret' >"$work/key"
echo "backends: [{name: a, url: 'http://127.0.0.1:1', key_file: $work/key}]" \
    >"$work/former.conf"
! DROVER_UPGRADE_CHECK=0.18.0 "$bin/droverd" -n -f "$work/former.conf" \
    2>"$work/err" && grep -q 'invalid key file' "$work/err" ||
    fail "the key file is not named: $(cat "$work/err")"

# The version that has last run may return, but no other that is too old.
change_former() {
	python3 -S - "$work/former/state/state.db" "$1" <<-'END'
	import sqlite3, sys
	sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])
	END
}
change_former "UPDATE node SET version = '0.14.0';
    UPDATE meta SET feature_level = 25; PRAGMA user_version = 13"
expect 0 former install 0.14.0
expect 3 former install 0.13.0
# It may not return once this version has changed the format.
change_former "PRAGMA user_version = 14"
expect 3 former install 0.14.0
expect 3 former install 0.18.0

run_node n1
await "the advice to be accepted" ctl n1 cluster role n1 plain
await "the removal to be allowed" \
    "$bin/droverctl" --precheck remove "$work/n1/state"
stop_node n1
await "n2 to accept commands alone" ctl n2 note cluster alone

# Imitate a release that is too old, by changing the versions in the programs.
previous=$(sed -n 's/^#define RELEASE_PREVIOUS.*"\(.*\)"/\1/p' \
    "$DROVER_SOURCE/store/releases.h")
old=$work/old
mkdir "$old"
ln -s "$bin"/drover* "$old"
LC_ALL=C sed -i "s/${previous//./\\.}/0.16.0/g; s/${version//./\\.}/0.17.0/g" \
    "$old"/{droverd,drover-core,drover-join}
refusal="runs drover 0.17.0, which cannot share a cluster with $version"
is_refused() {
	(expect 3 n2 install "$version") 2>/dev/null &&
	    grep -qF "n1 $refusal" "$work/err"
}
configure n3
! bin=$old join n3 "$(invite n2)" && grep -qF "n3 $refusal" "$work/join.out" ||
    fail "the join was not refused: $(cat "$work/join.out")"
bin=$old run_node n1
await "the refusal of the link" grep -qF "n1 $refusal" "$work/n2.log"
stop_node n2
bin=$old run_node n2
await "the refusal of the installation" is_refused
