#!/bin/bash
# Make a real Ollama fail in many ways under real systemd, with unscaled timers
# and the recommended policy.  Print the share of the failures that were
# repaired, the mean outage and the lost requests.  docs/dev/testing.md lists
# the variables.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"

count=${DROVER_TRIALS:-60}
seed=${DROVER_SOAK_SEED:-${DROVER_TEST_SEED:-1}}
machines=${DROVER_CAMPAIGN_MACHINES:-6}
[ "$machines" -le "$count" ] || machines=$count
helper=$tests/helpers/repair-trial.py
cp "$helper" "$DROVER_BUILD/tests/real-pace.so" "$work/share"

# run_trials MACHINE: run each trial that no other machine has claimed.
run_trials() {
	local number
	for number in $(seq "$count"); do
		mkdir "$work/claim-$number" 2>/dev/null || continue
		on "$1" python3 /srv/share/repair-trial.py run "$seed" \
		    "$number" "${DROVER_SOAK_MISHAPS:-}" \
		    >"$work/trial-$number.json" || return
	done
}

echo "$count trials with seed $seed on $machines machines"
for number in $(seq "$machines"); do
	add_machine "n$number"
	# The machines must not discover each other.
	ip link set "n$number" nomaster
	install_ollama "n$number"
	install_drover "n$number" drover --auto-repair
done
workers=()
for number in $(seq "$machines"); do
	run_trials "n$number" &
	workers+=($!)
	started="$started $!"
done
for worker in "${workers[@]}"; do
	wait "$worker" || fail "cannot set up a trial"
done
cat "$work"/trial-*.json | python3 "$helper" report ||
    fail "requests were lost, or repairs were too few or too slow"
