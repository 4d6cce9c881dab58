#!/bin/bash
# The core restarts after "cluster init".  A client that requests a token during
# the restart must not lose its secret.  Each round creates a new cluster on a
# node that has many backends to probe.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

servers() {
	local i
	echo "backends:"
	for i in $(seq 30); do
		echo "  - name: s$i"
		echo "    url: http://127.0.1.$i:$((port_base + 15))"
	done
}

# ask_again NUMBER VERB...: request secrets until $work/enough exists, and
# append their ids to told.NUMBER.  Two failures are allowed: droverd is not
# running, or the limit on stored tokens was reached while the test was stalled.
ask_again() {
	local number=$1 status
	shift
	until [ -e "$work/enough" ]; do
		status=0
		ctl n1 "$@" >"$work/secret.$number" 2>"$work/said.$number" ||
		    status=$?
		[ "$status" -eq 0 ] || [ "$status" -eq 69 ] ||
		    grep -q 'maximum number has been reached' "$work/said.$number" ||
		    fail "status $status: $(cat "$work/said.$number")"
		[ "$status" -ne 0 ] || no_match -q 'drover[1-]' \
		    "$work/secret.$number" ||
		    sed -n 's/.* revoke \([0-9a-f]*\)$/\1/p' \
		    "$work/said.$number" >>"$work/told.$number"
	done
}
told() {
	cat "$work"/told.* 2>/dev/null | sort
}

# begin_asking VERB...: run three clients until end_asking.
begin_asking() {
	local i
	rm -f "$work"/told.* "$work/enough"
	askers=
	for i in 1 2 3; do
		ask_again "$i" "$@" &
		askers="$askers $!"
		started="$started $!"
	done
}
# end_asking WHEN PATH FILTER: stop the clients, and compare the ids that they
# received with those in the state.
end_asking() {
	local asker
	touch "$work/enough"
	for asker in $askers; do
		wait "$asker" || fail "$1: the token client failed"
	done
	diff <(told) <(ask n1 "$2" | jq -r "$3" | sort) ||
	    fail "$1: a secret was lost"
}

configure n1 "$(servers)"
for round in $(seq 12); do
	rm -rf "$work/n1/state"
	run_node n1
	await "n1 is ready" has n1 cluster/status \
	    '.state.nodes == 1 and .state.feature_level >= 5'
	ctl n1 account put ann viewer >/dev/null ||
	    fail "cannot create an account"
	begin_asking account token ann --expires 1h
	ctl n1 cluster init farm >"$work/init.out" 2>&1 &&
	    ctl n1 cluster token >"$work/token.out" 2>"$work/token.err" ||
	    fail "round $round: $(cat "$work/init.out" "$work/token.err")"
	grep -q '^drover1\.' "$work/token.out" ||
	    fail "round $round: $(cat "$work/token.err")"
	grep -q 'administer the whole cluster' "$work/token.err" &&
	    grep -q -- --plain "$work/token.err" ||
	    fail "the rights of the token are not stated"
	end_asking "round $round" accounts '.tokens[].id'
	[ "$round" -eq 12 ] || stop_node n1
done

echo "a core that dies has told nobody what it wrote down"
more_told() {
	[ "$(told | wc -l)" -ge $((before + 5)) ]
}
ctl n1 cluster revoke "$(ask n1 cluster/invitations |
    jq -r '.invitations[0].id')" >/dev/null ||
    fail "cannot revoke the invitation"
begin_asking cluster token
for round in 1 2 3; do
	before=$(told | wc -l)
	await "more tokens are issued" more_told
	kill_core n1
done
before=$(told | wc -l)
await "more tokens are issued" more_told
end_asking "a core that dies" cluster/invitations '.invitations[].id'
