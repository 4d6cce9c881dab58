#!/bin/bash
# Run droverctl's commands against a real droverd as an operator would, with
# reasons, previews and waiting, across a crash, and after a restore from
# backup.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/ctl-library.sh"
allow_crash KILL core
set -o pipefail
command -v jq >/dev/null || skip "jq is not installed"
command -v tmux >/dev/null || skip "tmux is not installed"
export DROVER_RUNTIME_DIRECTORY=$run

launch() {
	start droverd "$bin/droverd" -r "$run" -s "$work/state" \
	    -f "$work/drover.conf"
	droverd=$last
	await "the shared state is available" registered
}
registered() {
	"$ctl" -j cluster |
	    jq -e '.state.nodes == 1 and .state.feature_level >= 5'
}
sample_each() {
	printf 'node:\n  name: n1\ncollect:\n  interval: %s\n' "$1" \
	    >"$work/drover.conf"
}
crash() {
	kill -KILL "$droverd"
	await "droverd has exited" gone "$droverd"
}

mkdir -m 0700 "$work/state"
chmod 0700 "$run"
sample_each 200ms
launch

# A reason is required.
ends 64 "$ctl" drain n1
complains '-r text is missing'
ends 4 "$ctl" drain n1 -r x
complains '4006 NO_REASON'
ends 4 "$ctl" drain n2 -r "new fans"
complains 'no such node: n2'

# A preview changes nothing.
ends 0 "$ctl" drain -p n1
has '^n1 *up *in service *0$'
has '^no models are affected$'
has '^nodes in service: 1 now, 0 afterwards$'
has 'drain would succeed; nothing was done'
ends 0 "$ctl" -j node n1
jq -e '.node.drain == "in service"' "$work/out" >/dev/null ||
    fail "a preview drained the node"

# The actor and the reason of a drain are shown, and survive a crash.
ends 0 "$ctl" drain n1 -r "new fans" -w
has "^node n1 is draining: 'new fans' (entry [0-9]*)$"
grep -q 'n1: drained, 0 in flight' "$work/err" ||
    fail "--wait reports no progress: $(cat "$work/err")"
me=$(id -un)
shown() {
	ends 0 "$ctl" nodes
	has "^n1  *drain .*$me *new fans"
}
shown
crash
launch
# A core publishes its first sample before it opens the log.
await "the drain is published" output_has '^n1  *drain ' "$ctl" nodes
shown
ends 0 "$ctl" audit --object node/n1 --actor "$me"
has "^[0-9]* .*$me .* node.drain node/n1 .* draining by $me: new fans$"

# A waiting drain survives a restart of droverd and notices an undrain.
ends 0 "$ctl" undrain n1
# A drain needs two samples to finish, so a long interval keeps it running.
sample_each 1m
ends 0 "$ctl" config reload
waits() {
	rm -f "$work/waits.log"
	start waits "$ctl" drain n1 -r "new fans" -w
	waits=$last
	await "droverctl waits for the drain" \
	    grep -q '^n1: draining' "$work/waits.log"
}
waits
crash
await "droverctl reports that it still waits" \
    grep -q 'drain continues; waiting' "$work/waits.log"
sample_each 200ms
launch
wait "$waits" || fail "droverctl failed while waiting: $(cat "$work/waits.log")"
grep -q 'reconnected' "$work/waits.log" ||
    fail "the reconnection is not reported"
grep -q '^n1: drained, 0 in flight' "$work/waits.log" ||
    fail "the node is not drained"
sample_each 1m
ends 0 "$ctl" config reload
ends 0 "$ctl" undrain n1
waits
ends 0 "$ctl" undrain n1
status=0
wait "$waits" || status=$?
[ "$status" = 3 ] || fail "exit status $status after an undrain"
grep -q 'returned to service while waiting' "$work/waits.log" ||
    fail "the undrain is not reported: $(cat "$work/waits.log")"
ends 0 "$ctl" drain n1 -r "new fans"
ends 75 "$ctl" -t 3 drain n1 -r "new fans" -w
grep -q 'timed out waiting' "$work/err" || fail "the timeout is not reported"
sample_each 200ms
ends 0 "$ctl" config reload

# A command that is repeated with the same request id is applied once.
ends 0 "$ctl" undrain n1 -r "fans are in" --request twice
has 'back in service'
ends 0 "$ctl" undrain n1 -r "fans are in" --request twice
has 'already applied by an earlier request'
[ "$("$ctl" audit --object node/n1 | grep -c "fans are in")" = 1 ] ||
    fail "the action is not audited exactly once"

# The response is lost because the core is stopped, killed and restarted.
core() {
	"$ctl" -j processes | jq -e '.processes[] |
	    select(.name == "core") | .pid'
}
# A core lists its processes from its second sample on.
await "the core is shown" core
pid=$(core)
kill -STOP "$pid"
start lost "$ctl" -t 30 note n1 "the answer got lost"
lost=$last
# Unread data appears in the sender's Send-Q.
is_sent() {
	ss -Hxp | awk -v who="pid=$lost," '
	    index($0, who) && $4 > 0 { found = 1 } END { exit !found }'
}
await "the request is sent" is_sent
kill -KILL "$pid"
wait "$lost" || fail "droverctl gave up: $(cat "$work/lost.log")"
grep -q '^note [0-9]* on n1' "$work/lost.log" ||
    fail "the note is not confirmed"
[ "$("$ctl" -j notes | jq '[.notes[] |
    select(.text == "the answer got lost")] | length')" = 1 ] ||
    fail "a lost response duplicated or lost the note: $("$ctl" notes)"

# On a timeout, droverctl says that the result is unknown and how to retry.
await "the new core is shown" core
pid=$(core)
kill -STOP "$pid"
ends 75 "$ctl" -t 1 note n1 "nobody answered"
grep -q 'no complete response within 1 s' "$work/err" || fail "$(cat "$work/err")"
id=$(sed -n 's/.*--request \([0-9a-f]*\)$/\1/p' \
    "$work/err")
[ -n "$id" ] || fail "the error gives no request ID: $(cat "$work/err")"
kill -CONT "$pid"
ends 0 "$ctl" note n1 "nobody answered" --request "$id"
[ "$("$ctl" -j notes | jq '[.notes[] |
    select(.text == "nobody answered")] | length')" = 1 ] ||
    fail "the retried note is not stored exactly once: $("$ctl" notes)"

# Holds, accounts and settings.
ends 0 "$ctl" hold n1 -r "a visitor" --for 1h --kind maintenance
ends 0 "$ctl" holds
has 'maintenance  n1 .*a visitor'
hold=$("$ctl" -j holds | jq '.holds[0].id')
ends 0 "$ctl" release "$hold"
ends 4 "$ctl" release "$hold"
ends 0 "$ctl" audit --object "hold/$hold"
has 'maintenance of n1 by .* for 1 h: a visitor'
has 'refused: 4022'
ends 0 "$ctl" account put ann viewer -r "new here"
ends 0 "$ctl" account token ann --expires 1h
token=$(cat "$work/out")
case $token in
drover-*-*) ;;
*) fail "no token was printed: $token" ;;
esac
ends 0 "$ctl" accounts
has '^ann  *viewer'
no_match -q "${token##*-}" "$work/out" || fail "a secret is shown"
ends 0 "$ctl" account revoke "$(echo "$token" | cut -d- -f2)"
ends 0 "$ctl" config set checks.interval 30s -r "slow disk"
ends 0 "$ctl" settings
has 'checks.interval  30s .*slow disk'
ends 0 "$ctl" config get checks.interval
has "^30s  # cluster setting by $me$"
ends 0 "$ctl" config get checks
has '^interval: 30s  #'
has '^timeout: '
no_match -q probe "$work/out" ||
    fail "more than the requested section was printed"
ends 4 "$ctl" config get collect.nothing
complains 'unknown parameter'
ends 0 "$ctl" api post notes '{"object":"n1","text":"as it is"}'
jq -e '.reply.number == 1000' "$work/out" >/dev/null ||
    fail "no successful reply"
ends 4 bash -c 'echo "{" | "$0" api POST notes -' "$ctl"
complains '4001 BAD_JSON'
ends 4 "$ctl" config set checks.interval soon
complains 'allowed'
ends 3 "$ctl" config set router.queue_time 2s
complains 'set it in the configuration file'
ends 4 "$ctl" config set router.max_body 1K
complains 'allowed: listen, .*, confinement (4002 BAD_FIELD)$'
ends 4 "$ctl" config set detection.anomaly_sensitivity \
    "$(printf 'x%.0s' {1..200})"
complains 'allowed: one of low, normal, high (4002 BAD_FIELD)$'
ends 0 "$ctl" config unset checks.interval
sample_each 250ms
ends 0 "$ctl" config reload --confirm-within 1m
has 'collect.interval: 200ms -> 250ms'
has 'droverctl config confirm'
ends 3 "$ctl" config reload
ends 0 "$ctl" config confirm
ends 3 "$ctl" config confirm

# Completion offers the names of existing objects.
completed() {
	"$ctl" --complete droverctl "$@" | cut -f1
}
for words in 'drain n1 n' 'models --node n' '-j node n' 'hold n'; do
	# shellcheck disable=SC2086
	completed $words | finds -x n1 ||
	    fail "$words: no completion is offered"
done
[ "$(completed account remove '')" = ann ] || fail "no account is offered"

# A filter may leave nothing to list.
ends 0 "$ctl" transfers --node n1
ends 0 "$ctl" events --since 1h
has 'core.start'
ends 0 "$ctl" events --since 2200-01-01
[ ! -s "$work/out" ] || fail "earlier events are listed"

# The audit command reads all pages and prints one line per entry.
all=$("$ctl" -j cluster | jq .state.applied_index)
for i in $(seq 12); do
	"$ctl" note n1 "note $i" >/dev/null
done
ends 0 "$ctl" -j audit -l 100000
[ "$(wc -l <"$work/out")" -gt "$((all - 2))" ] ||
    fail "audit records are missing"
mv "$work/out" "$work/all"
ends 0 "$ctl" -j audit --limit 0
diff "$work/all" "$work/out" >/dev/null ||
    fail "a limit of 0 does not list all records"
ends 0 "$ctl" -j audit -l 3 --before 5
[ "$(jq -s -c 'map(.id)' "$work/out")" = '[4,3,2]' ] ||
    fail "wrong audit records before ID 5"
cp "$work/all" "$work/out"
jq -es 'map(.id) | . == (sort | reverse)' "$work/out" >/dev/null ||
    fail "the audit log is out of order"

# A backup is verified and does not overwrite a file by default.
ends 0 "$ctl" backup "$work/backup"
has 'verified backup'
[ "$(stat -c %a "$work/backup")" = 600 ] ||
    fail "other users can read the backup"
ends 74 "$ctl" backup "$work/backup"
complains '--overwrite'
ends 0 "$ctl" note n1 "before the backup"
ends 0 "$ctl" -j backup "$work/backup" --overwrite
jq -e ".file == \"$work/backup\" and .acts > 12" "$work/out" >/dev/null ||
    fail "wrong JSON output for a backup: $(cat "$work/out")"
[ "$(ls "$work"/backup* | wc -l)" = 1 ] ||
    fail "files were left behind $(ls "$work")"
"$ctl" backup --overwrite /dev/stdout | cat >"$work/piped"
[ "$(head -c 6 "$work/piped")" = SQLite ] || fail "no backup in the pipe"
no_match -qa 'verified backup' "$work/piped" ||
    fail "the summary was appended to the backup"
ends 0 "$ctl" note n1 "after the backup"

# Restore is refused while droverd runs, even if it cannot open or has lost its
# state.
put_back() {
	"$ctl" restore "$work/backup" --state-directory "$work/state" -y
}
stop() {
	kill -TERM "$droverd"
	await "droverd exits" gone "$droverd"
}
refuses_acts() {
	("$ctl" note n1 lost 2>&1 || true) | finds "$1"
}
runs_without() {
	start droverd "$bin/droverd" -r "$run" -s "$work/state" \
	    -f "$work/drover.conf"
	droverd=$last
	await "the node refuses actions" refuses_acts "$1"
	ends 69 put_back
	complains "(pid $droverd) is running in \"$work/state\"; stop it"
	stop
}
ends 69 put_back
complains 'stop it first'
# Stop the core first.  droverd would kill it if it were slow to exit, and the
# remaining WAL would mask the changes made to the database below.
pid=$(core)
kill -STOP "$droverd"
kill -TERM "$pid"
await "the core exits" output_has '^Z' ps -o state= -p "$pid"
kill -TERM "$droverd"
kill -CONT "$droverd"
await "droverd exits" gone "$droverd"
# Fake the database of a newer version, and then a damaged one without a log.
poke() {
	dd of="$work/state/state.db" bs=1 seek="$1" conv=notrunc 2>/dev/null
}
printf '\0\0\0\143' | poke 60
runs_without '5009 UNKNOWN_KIND'
printf scribble | poke 4100
printf '\0\0\0\1' | poke 60
rm -r "$work/state/cluster/log"
runs_without '5007 STATE_DAMAGED'

# Invalid restores are refused, and a valid one succeeds.
ends 64 "$ctl" restore "$work/backup" --state-directory "$work/nothing" -y
ends 3 "$ctl" restore "$work/backup" --state-directory "$work/state"
complains 'requires --yes'
head -c 8000 "$work/backup" >"$work/torn"
ends 4 "$ctl" restore "$work/torn" --state-directory "$work/state" -y
complains 'not a valid backup'
if have_root; then
	# The restored files belong to the owner of the state directory.
	mkdir -m 0700 "$work/other"
	chown 65534:65534 "$work/other"
	ends 0 "$ctl" restore "$work/backup" \
	    --state-directory "$work/other" -y
	[ -z "$(find "$work/other" ! -uid 65534)" ] ||
	    fail "restored files have the wrong owner: $(ls -l "$work/other")"
fi
ends 0 "$ctl" restore "$work/backup" --state-directory "$work/state" -y
has '^restored .*state.db from'
[ "$(stat -c %a "$work/state/state.restored")" = 600 ] ||
    fail "other users can read the restored file"
launch
ends 0 "$ctl" notes
has 'note 12'
has 'before the backup'
no_match -q 'after the backup' "$work/out" || fail "the backup was not restored"
mended() {
	"$ctl" audit | grep 'state.mended .*restored from backup'
}
await "the repair is in the audit log" mended
ends 0 "$ctl" note n1 "it goes on"
crash
launch
ends 0 "$ctl" notes
has 'it goes on'

# On a terminal, droverctl shows a preview and asks for confirmation.
tmux() {
	command tmux -S "$work/tmux" "$@"
}
cleanup_test() {
	tmux kill-server 2>/dev/null || true
}
screen() {
	tmux capture-pane -p | finds -- "$1"
}
tmux -f /dev/null new-session -d -x 100 -y 30 \
    "env DROVER_RUNTIME_DIRECTORY=$run PS1='% ' bash --norc"
tmux send-keys "$ctl drain n1" Enter
await "the prompt for a reason" screen 'Reason (recorded'
tmux send-keys "new memory" Enter
await "a preview" screen 'nodes in service: 1 now, 0 afterwards'
await "the confirmation prompt" screen 'Proceed?'
tmux send-keys n Enter
await "the cancellation" screen 'nothing was done'
ends 0 "$ctl" -j node n1
jq -e '.node.drain == "in service"' "$work/out" >/dev/null ||
    fail "the node was drained after a cancellation"
# Pasted lines neither answer the questions nor reach the shell.
tmux send-keys "clear; $ctl drain n1; echo status \$?" Enter
await "an empty screen" eval '! screen "nothing was done"'
await "the prompt for a reason" screen 'Reason (recorded'
tmux send-keys "$(printf 'pasted\ry\rtouch %s\r' "$work/pasted")"
await "the refusal of the paste" screen 'pasted text was ignored'
await "the exit status" screen 'status 64'
tmux send-keys "$ctl drain n1 -r 'new memory'" Enter
await "the confirmation prompt" screen 'Proceed? .y/N. *$'
tmux send-keys y Enter
await "the node is draining" screen "node n1 is draining: 'new memory'"
[ ! -e "$work/pasted" ] || fail "a pasted line reached the shell"

kill -TERM "$droverd"
await "droverd exits" gone "$droverd"
