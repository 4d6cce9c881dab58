#!/bin/bash
# With its default settings, droverd opens only the ports that SECURITY.md
# lists.  Only an admin can change keys and aliases, and no file of the node
# contains a secret that it has issued.
if [ -z "${DROVER_UNSHARED:-}" ] && unshare -rn true 2>/dev/null; then
	DROVER_UNSHARED=1 exec unshare -rn bash "$0" "$@"
fi
. "$(dirname "$0")/../lib/library.sh"
[ -n "${DROVER_UNSHARED:-}" ] || skip "cannot create a network namespace"
. "$tests/lib/cluster-library.sh"
ip link set lo up

# listens_on ADDRESS...: succeed if these are the only TCP and UDP listeners.
listens_on() {
	# A socket that also accepts IPv6 is shown as "*".
	ss -Hltun | awk '{ sub(/^[*]/, "0.0.0.0", $5); print $5 }' |
	    sort -u >"$work/ports.log"
	[ "$(xargs <"$work/ports.log")" = "$*" ]
}
# gives STATUS PATH: the header makes the request count as a remote one.
gives() {
	[ "$(curl -sS --max-time 20 -o "$work/response.log" -w '%{http_code}' \
	    -H 'X-Forwarded-For: 192.0.2.1' "http://127.0.0.1:11435$2")" = "$1" ]
}

mkdir "$work/n1"
echo 'node: {name: n1, address: 127.0.0.1}' >"$work/n1/drover.conf"
run_node n1
await "the node to be ready" has n1 cluster/status \
    '.state.nodes == 1 and .state.feature_level >= 6'
await "only the router's port to be open" listens_on 127.0.0.1:11435

for path in / /api/version /api/v1/health /api/v1/version; do
	await "$path without credentials" gives 200 $path
done
gives 503 /health || fail "/health does not report that there is no backend"
for path in /api/tags /metrics /api/v1/nodes; do
	await "$path to need credentials" gives 401 $path
done

ctl n1 cluster init farm >"$work/init.log" 2>&1 || fail "cluster init failed"
await "only the cluster's ports to be added" listens_on 0.0.0.0:7433 \
    0.0.0.0:7434 127.0.0.1:11435

await "an account" ctl n1 account put ann operator
token=$(ctl n1 account token ann --expires 1h 2>"$work/advice")
for path in keys/paid aliases/paid; do
	ask n1 $path -X PUT -H "Authorization: Bearer $token" -d '{}' \
	    -H 'Content-Type: application/json' |
	    jq -e '.reply.number == 4043' >/dev/null ||
	    fail "an operator can change $path"
done
key=$(ctl n1 key put shop 2>"$work/advice")
invitation=$(invite n1)
stop_node n1

# An invitation encodes "ID-SECRET" among other fields; see tls/token.h.
invitation=$(tr _- /+ <<<"${invitation#*.}" | base64 -d 2>/dev/null |
    LC_ALL=C grep -aoE '[0-9a-f]+-[0-9a-f]{64}') || fail "invalid invitation"
for secret in "$token" "$key" "$invitation"; do
	grep -rqa "$(printf %s "$secret" | sha256sum | cut -c 1-64)" \
	    "$work/n1/state" || fail "the state has no hash of $secret"
	no_match -rla -D skip "${secret##*-}" "$work/n1" "$work/n1.log" ||
	    fail "$secret is stored"
done
