#!/bin/bash
# A compromised non-member node cannot manage the models of other nodes.  Its
# users can, with a key that a member verifies.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
real_install
real_start ollama 0
at_first=$real_url
found_cluster 'backends:' '  - name: ollama' "    url: $at_first"
real_start ollama 0 "OLLAMA_MODELS=$work/second-models"
real_models tiny
at_second=$real_url
# shellcheck disable=SC2034
seat=--plain
join_node n2 'backends:' '  - name: ollama' "    url: $at_second"
await_keys 2

secret=$(ctl n1 key put deploy --manage --models 'shop-* tiny' \
    2>"$work/advice") || fail "cannot create a key: $(cat "$work/advice")"

# answers STATUS CURL-ARGUMENT...
answers() {
	local wanted=$1
	shift
	[ "$(curl -sS --max-time 30 -o "$work/answer" -w '%{http_code}' \
	    "$@")" = "$wanted" ]
}
must() {
	answers "$@" || fail "$*: $(cat "$work/answer")"
}
# by_n2 STATUS METHOD PATH BODY [CURL OPTION...]: send a request to the router
# of n2.
by_n2() {
	answers "$1" -X "$2" "http://$(router_of n2)$3" -d "$4" "${@:5}"
}
key=(-H "Authorization: Bearer $secret")
copy='{"source": "tiny", "destination": "shop-1"}'
# A copy reaches only the backends that the router knows, which lags behind its
# core.
await 'n2 to know both models' has n2 models \
    '[.models[] | select(.name == "tiny:latest")] | length == 2'
for node in n1 n2; do
	await "the router of n2 to reach that of $node" by_n2 200 POST \
	    /api/show '{"model": "tiny"}' -H "Drover-Backend: $node/ollama"
done
await 'a model to be copied everywhere' \
    by_n2 200 POST /api/copy "$copy" "${key[@]}"
for real_url in "$at_first" "$at_second"; do
	real_has shop-1 || fail "no copy at $real_url"
done
by_n2 403 DELETE /api/delete '{"model": "other"}' "${key[@]}" ||
    fail "the key applies to other models: $(cat "$work/answer")"
by_n2 403 DELETE /api/delete '{"model": "shop-1"}' ||
    fail "a request without a key was not refused: $(cat "$work/answer")"


# Operators can manage models with their account token.
ctl n1 account put ann operator >"$work/shown" 2>&1 || fail "$(<"$work/shown")"
ctl n1 account put bo viewer >"$work/shown" 2>&1 || fail "$(<"$work/shown")"
ann=$(ctl n1 account token ann --expires 1h 2>"$work/advice")
bo=$(ctl n1 account token bo --expires 1h 2>"$work/advice")
await 'an operator to be known at n2' by_n2 200 POST /api/copy \
    '{"source": "tiny", "destination": "ann"}' -H "Authorization: Bearer $ann"
by_n2 403 DELETE /api/delete '{"model": "ann"}' -H "Authorization: Bearer $bo" ||
    fail "a viewer can remove models: $(cat "$work/answer")"

# Send what root on n2 could send with its router's certificate.
as_node=(-k --no-alpn --cert "$work/n2/state/cluster/router.pem"
    -H 'Drover-Node: n1' -H 'Drover-Backend: ollama')
at_n1=https://$(router_of n1 8)
must 200 "${as_node[@]}" "$at_n1/api/tags"
while read -r method path body; do
	must 401 "${as_node[@]}" -X "$method" "$at_n1$path" -d "$body"
	grep -q 'not a Raft member' "$work/answer" ||
	    fail "not said why: $(cat "$work/answer")"
done <<-END
	DELETE /api/delete {"model": "shop-1"}
	POST /api/copy $copy
	POST /api/pull {"model": "shop-1"}
	POST /api/create {"model": "shop-2", "from": "tiny"}
	POST /api/push {"model": "shop-1"}
	POST /api/v1/models/shop-1/download {}
END
must 403 "${as_node[@]}" -H "Authorization: Bearer $bo" -X DELETE \
    "$at_n1/api/delete" -d '{"model": "ann"}'
must 403 "${as_node[@]}" "${key[@]}" -X DELETE "$at_n1/api/delete" \
    -d '{"model": "other"}'

by_n2 200 DELETE /api/delete '{"model": "shop-1"}' "${key[@]}" ||
    fail "the model was not removed: $(cat "$work/answer")"
for real_url in "$at_first" "$at_second"; do
	! real_has shop-1 || fail "still at $real_url"
done
# Requests are counted only on the node that received them, and none is left in
# flight.
await 'the requests of the key' has n1 keys '.usage | map(select(
    .key == "deploy")) | length == 1 and .[0].node == "n2" and
    .[0].requests >= 3 and .[0].in_flight == 0'
