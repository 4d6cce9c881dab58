#!/bin/bash
# Keys, tokens and invitations expire while droverd is down, and neither a
# restart nor a slow clock revives them.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
# shellcheck disable=SC2034 # The cluster library reads this.
routers=yes collect_interval=500ms
find_faketime

offset=
place_of() {
	[ -z "$offset" ] || echo env "LD_PRELOAD=${preload/.so/MT.so}" \
	    "FAKETIME=$offset" DONT_FAKE_MONOTONIC=1
}
# gets STATUS SECRET [PATH]
gets() {
	[ "$(curl -s -m 30 -o /dev/null -w '%{http_code}' \
	    -H "Authorization: Bearer $2" \
	    "$(router_of n1)/api/${3:-tags}")" = "$1" ]
}
restart_at() {
	kill_node n1
	rm -r "$work/n1/run"
	offset=$1
	run_node n1
	await "the log is open" ctl n1 note n1 restarted
	await "the lasting key works" gets 200 "$lasting"
}
issue() {
	invitation=$(invite n1 --expires "$2")
	token=$(ctl n1 account token ann --expires "$2")
	key=$(ctl n1 key put "$1" --expires "$2")
}
check_expired() {
	gets 401 "$key" || fail "$1: the key works"
	gets 401 "$token" v1/nodes || fail "$1: the token works"
	! join n2 "$invitation" || fail "$1: the invitation works"
	grep -q expire "$work/join.out" || fail "$1: $(cat "$work/join.out")"
}

found_cluster
configure n2
await "an account" ctl n1 account put ann viewer
lasting=$(ctl n1 key put lasting --expires 20d)

issue brief 5s
deadline=$(ask n1 keys | jq '.keys[] | select(.name == "brief").expires_ms')
await "the expiry is in the log" has n1 cluster/status \
    ".state.cluster_ms >= $deadline"
restart_at -10m
check_expired "with a slow clock"

restart_at ''
issue daily 1d
await "the new key works" gets 200 "$key"
gets 200 "$token" v1/nodes || fail "the new token does not work"
restart_at +7d
check_expired "after a week"

echo "the downtime does not count against later deadlines"
ctl n1 key put daily --expires 1h
await "the extended key works" gets 200 "$key"
former=$lasting
lasting=$(ctl n1 key rotate lasting --overlap 1h)
await "the new secret works" gets 200 "$lasting"
gets 200 "$former" || fail "the former secret has no overlap"
restart_at +8d
gets 401 "$key" || fail "the extended key has not expired"
gets 401 "$former" || fail "the overlap has not ended"
