#!/bin/bash
# Six servers crash together.  One command decides on their plans, with one
# preview, and only on those that are still as they were shown.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
command -v tmux >/dev/null || skip "tmux is not installed"
time_scale 4

cat >"$work/drover.conf" <<END
node: {name: n1}
collect: {interval: 200ms}
backend: {discover: false, probe_interval: 200ms, probe_timeout: 30s}
router: {listen: "", peers: ""}
policies:
  - {name: crashes, class: backend.crash, allow: backend.restart, two_from: 1}
backends:
END
servers=()
for n in 1 2 3 4 5 6; do
	mock "b00$n" $((port_base + n))
	servers+=("$last")
	echo "  - {name: b$n, url: 'http://127.0.0.1:$((port_base + n))'," \
	    "command: /bin/false}" >>"$work/drover.conf"
done
export DROVER_RUNTIME_DIRECTORY=$work/run
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"

ctl() {
	"$bin/droverctl" "$@"
}

# json_is FILTER COMMAND...
json_is() {
	local filter=$1 shown
	shift
	shown=$(ctl -j "$@") && jq -e "$filter" >/dev/null <<<"$shown"
}

# says STATUS PATTERN VERB...: check the exit status and the output.
says() {
	local status=0
	ctl "${@:3}" >"$work/out" 2>"$work/err" </dev/null || status=$?
	if [ "$status" != "$1" ] || ! grep -q -- "$2" "$work/out" "$work/err"
	then
		fail "${*:3}: status $status: $(cat "$work/out" "$work/err")"
	fi
}

tmux() {
	command tmux -S "$work/tmux" "$@"
}

cleanup_test() {
	tmux kill-server 2>/dev/null || true
}

screen() {
	tmux capture-pane -p -J | finds -- "$1"
}

await "the servers to be up" json_is \
    '[.backends[] | select(.state == "up")] | length == 6' backends
kill -KILL "${servers[@]}"
restarts='[.plans[] | select(.strategy == "backend.restart")]'
await_within 120 "six plans in one group" json_is \
    "$restarts | length == 6 and ([.[].group] | unique | length == 1) and
    .[0].group > 0" plans
group=G$(ctl -j plans | jq "${restarts}[0].group")
mapfile -t plans < <(ctl -j plans | jq "${restarts}[].id")

says 0 '^impact  *no working model loses' approve "$group" --preview
says 64 'one group, such as G20' approve "$group" "P${plans[0]}"
says 64 'only with one plan' approve "$group" --hash abc
says 64 'is missing' reject "$group"
says 4 '4075 NO_GROUP' approve G999999
says 3 'is running or has succeeded' rollback "$group" -r 'too early'
says 3 'use reject' rollback "${plans[0]}" "${plans[1]}" -r 'too early'

# A plan is rejected while the first operator reads the preview.
tmux -f /dev/null new-session -d -x 80 -y 24 "PS1='% ' bash --norc"
tmux send-keys "$bin/droverctl approve $group; echo status \$?" Enter
await "the question" screen 'Approve 6 plans?'
says 0 "^plan ${plans[0]} rejected" reject "P${plans[0]}" -r 'bad disk'
tmux send-keys y Enter
await "the partial result" screen '^status 2'
for text in 'approval recorded for 5 of 6 plans' \
    "P${plans[0]}: the plan is in the wrong state" '^waiting  *P'; do
	screen "$text" || fail "no '$text' in: $(tmux capture-pane -p)"
done
json_is "$restarts | all(.state == \"proposed\")" plans ||
    fail "one operator was enough: $(ctl plans)"
says 3 3023 approve "${plans[1]}" "${plans[2]}"

# A script that names a refused plan gets one object with every result.
says 2 PARTIAL -j reject "${plans[@]:0:3}" -r 'bad disks'
jq -e '.reply.number == 3033 and .done == 2 and .refused == 1 and
    (.plans | length) == 3' "$work/out" >/dev/null || fail "$(cat "$work/out")"

ctl account put bob operator >/dev/null
(umask 077 && ctl account token bob --expires 1h >"$work/bob" 2>/dev/null)
ctl hold n1 --for 1h -r 'keep the plans from starting' >/dev/null
await "the preview to name the hold" output_has '^blocked .*G10 hold' \
    ctl --token-file "$work/bob" approve "$group" --preview
says 0 'approval recorded for 3 of 3 plans' --token-file "$work/bob" \
    approve "${plans[@]:3}" -r 'power is back'
for plan in "${plans[@]:3}"; do
	ctl -j audit --object "P$plan" --people | jq -se '[.[] |
	    select(.verb == "plan.approve" and .reply == 1000) | .actor] |
	    unique | length == 2' >/dev/null || fail "$(ctl audit --people)"
	json_is '.plans[0].decided_by == "bob"' plan "$plan" ||
	    fail "$(ctl plan "$plan")"
done
