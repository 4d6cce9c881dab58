#!/bin/bash
# Test the arguments of droverd, -n and -nv, and an invalid configuration.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"

# expect STATUS PATTERN ARGUMENT...
expect() {
	local status=$1 pattern=$2 got=0
	shift 2
	timeout 10 "$bin/droverd" "$@" >"$work/out.log" 2>&1 || got=$?
	[ "$got" -eq "$status" ] || fail "status $got, not $status: $*"
	grep -q -- "$pattern" "$work/out.log" || fail "no '$pattern': $*"
}

expect 0 '^usage: droverd' -h
expect 0 '^droverd [0-9]' -V
expect 64 'unrecognized option' --no-such
expect 64 'unexpected argument "more"' more
expect 64 'require --service' --user nobody

cat >"$work/good.conf" <<'END'
collect:
  interval: 2s
END
cat >"$work/bad.conf" <<'END'
collect:
  interval: soon
  no_such: 1
END
expect 0 '' -n
expect 0 '' -n -f "$work/good.conf"
expect 1 'bad.conf:2:' -n -f "$work/bad.conf"
expect 1 'bad.conf:3:' -n -f "$work/bad.conf"
expect 1 'No such file' -n -f "$work/none.conf"

# Normalizing the normalized configuration changes nothing.
"$bin/droverd" -nv -f "$work/good.conf" >"$work/normal.conf"
grep -q 'interval: 2s' "$work/normal.conf" || fail 'the value is lost'
"$bin/droverd" -nv -f "$work/normal.conf" >"$work/again.conf"
# Only the comments that mark default values may differ.
diff <(sed 's/ *#.*//' "$work/normal.conf") \
    <(sed 's/ *#.*//' "$work/again.conf") ||
    fail 'normalizing twice changed the configuration'

# An invalid configuration is refused at startup and on SIGHUP.
expect 78 'bad.conf:2:' -f "$work/bad.conf" -r "$run" -s "$work/state"
cp "$work/good.conf" "$work/live.conf"
start_droverd -f "$work/live.conf"
await 'the processes to be up' all_up
cp "$work/bad.conf" "$work/live.conf"
kill -HUP "$droverd"
await 'the refusal' logged 'refused, keeping the previous one'
logged 'live.conf:2:' || fail 'the error gives no reason'
await 'SIGHUP to be forwarded' heard 'signal 1'
cp "$work/good.conf" "$work/live.conf"
kill -HUP "$droverd"
await 'the configuration to be reloaded' logged 'configuration reloaded'

# gpu: off means no gpu process.
stop_parent
printf 'collect:\n  gpu: off\n' >"$work/live.conf"
rm -f "$run"/*
start_droverd -f "$work/live.conf"
await 'gpu switched off' heard 'told gpu state 4 .*switched off'
[ ! -e "$run/gpu.pid" ] || fail 'gpu was started'
stop_parent
