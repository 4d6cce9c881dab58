#!/bin/bash
# A node from before the previous release is refused by the installation, on a
# link and when it joins.  Its cluster comes up after it was stopped as a whole,
# even without one of its voters.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/router-key-library.sh"
time_scale 4

# This release has feature level 17, and its routers share their core's key.
old=$("$tests/helpers/build-release" 9b523067)/bin ||
    skip "cannot build release 0.5.1"
version=$("$bin/droverd" -V | cut -d ' ' -f 2)
refusal="runs drover 0.5.1, which cannot share a cluster with $version; stop all"

precheck() {
	DROVER_RUNTIME_DIRECTORY=$work/$1/run "$bin/droverctl" --precheck \
	    install "$version" "$work/$1/state" 2>"$work/err"
}
is_refused() {
	! precheck "$1" && grep -qF "$refusal" "$work/err"
}

bin=$old three_voters
bin=$old seat=--plain join_node n4
bin=$old ctl n1 note cluster "to be kept"
await "the refusal on a member" is_refused n1
await "the refusal on a non-member" is_refused n4

for node in n1 n2 n3 n4; do
	kill_node $node
	keep_key $node
done
for node in n1 n2 n4; do
	precheck $node || fail "$node is refused: $(cat "$work/err")"
	run_node $node
done
await "a command without n3" ctl n1 note cluster "after the upgrade"
ctl n1 notes | finds "to be kept" || fail "a note was lost"
await "n3 to be down" has n1 nodes '.nodes[] | select(.name == "n3") |
    .state == "down"'
precheck n1 || fail "an absent node blocks the installation"
warns_of_open_boundary n1 || fail "doctor: $(cat "$work/doctor.out")"

bin=$old run_node n3
await "the refusal of the link" grep -qF "n3 $refusal" "$work/n1.log"
await "n3 to log the refusal" grep -qF "n3 $refusal" "$work/n3.log"
configure n5
! bin=$old join n5 "$(invite n1)" && grep -qF "n5 $refusal" "$work/join.out" ||
    fail "the join was not refused: $(cat "$work/join.out")"

stop_node n3
run_node n3
await "n3 to return" is_up n1 n3
newest=$(newest_level)
await_within 120 "the newest level, and separate keys" has n1 cluster/status \
    ".state.feature_level == $newest and .shared_keys == []"
for node in n2 n3 n4; do
	await "n1 to refuse the old key of $node" refuses n1 "$work/$node.held"
done
! warns_of_open_boundary n1 || fail "doctor: $(cat "$work/doctor.out")"
