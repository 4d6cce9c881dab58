#!/bin/bash
# The cluster port refuses every key that a router holds or has held.  Nodes that
# were off while the keys were replaced return by themselves.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/router-key-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes

# reaches_n1 NODE: succeed if the router of NODE gets a response from n1's.
reaches_n1() {
	local router
	router=$(router_of "$1")
	answers "${router#*:}"
}

mock b001 "$(backend_port 1)"
found_cluster "$(backend_lines 1)"
join_node n2
join_node n3
seat=--plain join_node n4
await "three voters" members n1 voter 3
await_keys 4
for node in n2 n3 n4; do
	await "$node to reach n1's router" reaches_n1 "$node"
	refuses n1 "$(pem_of "$node" router)" ||
	    fail "n1 accepts the router of $node"
done
refuses n4 "$(pem_of n1 router)" || fail "n4 accepts the router of n1"
greets n1 "$(pem_of n2 node)" || fail "n1 refuses the core of n2"
has n1 'audit?limit=1000' '[.audit[] | select(.verb == "node.pin")] |
    length == 8 and all(.old == "")' || fail "a new node has shared its key"

# accepts_as_n2 KEY: certify a key as that of n2's router, and succeed if the
# router of n1 then responds to its holder.
accepts_as_n2() {
	local ca=$work/n1/state/cluster/ca
	openssl x509 -in "$(pem_of n2 router)" -x509toreq -copy_extensions copy \
	    -signkey "$(pem_of n2 router)" -out "$work/request.pem"
	key_in "$1" >"$work/public.pem"
	openssl x509 -req -in "$work/request.pem" -copy_extensions copy \
	    -force_pubkey "$work/public.pem" \
	    -CA "$ca.crt" -CAkey "$ca.key" -out "$work/signed.crt" ||
	    fail "cannot sign a certificate"
	curl -sk --no-alpn --max-time 30 --cert "$work/signed.crt" \
	    --key "$1" "https://$(router_of n1 8)/api/version"
}
openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 \
    -out "$work/other.key"
accepts_as_n2 "$(pem_of n2 router)" || fail "a router refuses a pinned key"
! accepts_as_n2 "$work/other.key" || fail "a router accepts an unpinned key"

# Without router.pem, the router uses the core's key, as older versions do.
# Every member that n3 and n4 can return to then has a key that they do not know.
stop_node n3
stop_node n4
for node in n1 n2; do
	stop_node "$node"
	rm "$(pem_of "$node" router)"
	keep_key "$node"
	run_node "$node"
done
for node in n1 n2; do
	await "$node to replace its key" has_replaced "$node"
done
await "n1 to refuse the old key of n2" refuses n1 "$work/n2.held"
await "n2 to refuse the old key of n1" refuses n2 "$work/n1.held"

# A non-member has its new key certified by a member.  That also replaces
# a router.pem that is not its own.
cp "$(pem_of n3 router)" "$(pem_of n4 router)"
keep_key n4
run_node n3
run_node n4
await "n4 to replace its key" has_replaced n4
! cmp -s "$(pem_of n3 router)" "$(pem_of n4 router)" ||
    fail "n4 has kept the router.pem of another node"
await "n1 to refuse the old key of n4" refuses n1 "$work/n4.held"
for node in n3 n4; do
	await "$node to return" is_up n1 "$node"
	await "$node to refuse the old key of n1" \
	    refuses "$node" "$work/n1.held"
done
shares_keys n1 '[]' || fail "keys are shared: $(ask n1 cluster/status)"
! warns_of_open_boundary n1 || fail "doctor: $(cat "$work/doctor.out")"

# A new CA certifies the routers too, and they keep their keys.
is_certified_anew() {
	! cmp -s "$work/former.crt" "$work/$1/state/cluster/ca.crt" &&
	    openssl verify -CAfile "$work/$1/state/cluster/ca.crt" \
	    "$(pem_of "$1" router)"
}
cp "$work/n1/state/cluster/ca.crt" "$work/former.crt"
ctl n1 cluster rekey >"$work/out" 2>&1 || fail "rekey: $(cat "$work/out")"
for node in n1 n2 n4; do
	await "a new certificate for $node" is_certified_anew "$node"
	has_replaced "$node" || fail "the router of $node has another key"
done
for node in n2 n3 n4; do
	await "$node to reach n1's router" reaches_n1 "$node"
done
