#!/bin/bash
# A backend crashes on one node, the plan is approved on another, and the
# leader, a third node, is killed while the plan runs.  The plan must complete
# with each step executed once.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4
stand_in_install

stand_in_start llama-server 0
kill -KILL "$real_pid"
cat >"$work/llama" <<END
#!/bin/sh
echo \$\$ >"$work/llama.pid"
while [ -e "$work/held" ]; do sleep 0.1; done
cd "$stand_in" && exec ./node "$DROVER_SOURCE/tests/real/server.mjs" \
    tiny.gguf llama-server $real_port
END
chmod +x "$work/llama"
# A brief stall of the leader must not cause an election.
policy='  election_timeout: 5s
policies:
  - name: crashes
    class: backend.crash
    allow: backend.restart'

# plan NODE FILTER: check the newest plan for the crash, as NODE sees it.
plan() {
	ctl "$1" -j plans --ended | jq -e "[.plans[] |
	    select(.target == \"n2/llama\" and
	    .class == \"backend.crash\")][-1] | $2"
}

found_cluster "$policy"
export DROVER_EFFECT_LEDGER=$work/ledger
join_node n2 "$policy" 'backends:' '  - name: llama' \
    "    url: http://127.0.0.1:$real_port" "    command: $work/llama"
join_node n3 "$policy"
await "three voters" members n1 voter 3
for node in n1 n3; do
	await "$node sees the backend of n2" has "$node" backends \
	    '.backends[] | select(.node == "n2") | .state == "up"'
done
# A slow start counts as a crash, with a plan of its own.  That fault stays in
# the list after it has cleared.
await_within 120 "the backend has no fault" has n3 faults 'all(.faults[];
    .target != "n2/llama" or .class != "backend.crash" or .state == "cleared")'
[ "$(leader n3)" = n1 ] || ctl n3 cluster transfer n1 >/dev/null ||
    fail "n1 is not the leader"

# The plan keeps running while this file delays the backend's start.
touch "$work/held"
kill -KILL "$(cat "$work/llama.pid")"
await "a plan is proposed" plan n3 \
    '.state == "proposed" and .target == "n2/llama"'
id=$(plan n3 .id)
ctl n3 approve "$id" -r "seen the log" >/dev/null ||
    fail "cannot approve the plan"
await "the plan is running" plan n2 '.state == "running"'
kill_node n1
rm "$work/held"
await_within 90 "a new leader finishes the plan" plan n3 \
    '.state == "succeeded" and .verdict == "helped"'
[ "$(leader n3)" != n1 ] || fail "the stopped n1 is still the leader"
await "a node.down fault is open for n1" has n3 faults \
    '.faults[] | select(.class == "node.down") | .node == "n1"'
[ "$(grep -c '"what":"start"' "$work/ledger")" -eq 1 ] ||
    fail "the step did not run exactly once: $(cat "$work/ledger")"
ctl n2 audit --object "plan/$id" | grep -q 'at n3.*plan.approve' ||
    fail "the audit log lacks the approval: $(ctl n2 audit --object "plan/$id")"

# Each member reports each stage once, across the change of leader.
for node in n2 n3; do
	await "$node reports the plan" has "$node" 'events?limit=1000' \
	    "[.events[] | select(.object == \"plan/$id\") | .kind] | sort ==
	    [\"plan.approved\", \"plan.done\", \"plan.proposed\",
	    \"plan.started\"]"
	await "$node shows how long n1 has been silent" has "$node" faults \
	    '.faults[] | select(.class == "node.down") | .text |
	    test("for [0-9]+ s")'
done
ctl n2 -j audit --people | jq -se 'map(.actor) | length > 0 and
    all(startswith("drover/") | not)' >/dev/null ||
    fail "audit --people lists drover's own actions"
