#!/bin/bash
# A taken router port is a note until the router has had a client, and a fault
# from then on, also after a restart.  Other nodes show the note too.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
. "$tests/lib/mishap-library.sh"
time_scale 20

has_note() {
	has n1 server_notes ".server_notes |
	    any(.topic == \"port\" and .node == \"n1\") == $1"
}

add_hosts n1 n2
mock_on n1 b001 8000
mock_on n1 b002 11435
intruder=$last
collect_interval=200ms found_cluster "$(mishap_lines 8000)"
await 'the note' has_note true
has n1 faults '.faults | all(.class != "listen.failed")' ||
    fail 'an unused port is a fault'
ctl n1 doctor >"$work/doctor.log" || true
finds 'the router is off' <"$work/doctor.log" || fail 'doctor has no note'
no_match 'cannot listen' "$work/doctor.log"
mock_on n2 b004 11435
seat=--plain join_node n2
await 'the note of n2' has n1 server_notes '[.server_notes[] |
    select(.topic == "port").node] | sort == ["n1", "n2"]'
stop_node n2

kill "$intruder"
await 'the end of the note' has_note false
await 'a response' infer n1 mock
await 'the record of the use' test -e "$work/n1/state/router-used"
stop_node n1
mock_on n1 b003 11435
run_node n1
await_report n1 listen.failed 'router cannot listen on 127.0.0.1:11435'
has_note false || fail 'the fault has a note too'
