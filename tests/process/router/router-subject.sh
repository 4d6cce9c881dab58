#!/bin/bash
# A JWT subject is locked out when its key expires.  This also holds on a
# non-member node, even if that node starts while no member is reachable.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
# shellcheck disable=SC2034 # for cluster-library.sh
router_lines="  jwks: $work/jwks.json
  audience: drover"
secret=0123456789abcdef0123456789abcdef
base64url() {
	base64 -w 0 | tr '+/' '-_' | tr -d '='
}
printf '{"keys":[{"kty":"oct","alg":"HS256","k":"%s"}]}' \
    "$(printf %s $secret | base64url)" >"$work/jwks.json"

# token SUBJECT: print a JWT that is valid for an hour.
token() {
	local text
	text=$(printf '{"alg":"HS256"}' | base64url).$(printf \
	    '{"sub":"%s","aud":"drover","exp":%d}' "$1" \
	    $(($(date +%s) + 3600)) | base64url)
	echo "$text.$(printf %s "$text" |
	    openssl dgst -sha256 -hmac $secret -binary | base64url)"
}
# gives STATUS SUBJECT: check the status of a request to n2.
gives() {
	[ "$(curl -sS --max-time 10 -o "$work/answer" -w '%{http_code}' \
	    -H "Authorization: Bearer $(token "$2")" \
	    "http://$(router_of n2)/metrics" 2>"$work/curl.err")" = "$1" ]
}

found_cluster
# shellcheck disable=SC2034 # for join_node
seat=--plain
join_node n2
await 30 "a subject without a key to be let in" gives 200 bo
await 30 "eve to have a key" ctl n1 key put eve --subject --expires 2s
await 30 "her to be locked out" gives 401 eve
grep -q 'your key has expired' "$work/answer" || fail "$(<"$work/answer")"
gives 200 bo || fail "bo is refused: $(<"$work/answer")"

# If only the core restarts, the router keeps the keys, even after it has
# noticed the new core.
kill_node n1
kill_core n2
await 30 "a new core" has n2 version .reply
curl -sS --max-time 20 --rate 20/s -o "$work/answer" -w '%{http_code}\n' \
    -H "Authorization: Bearer $(token eve)" \
    "http://$(router_of n2)/metrics?[1-40]" >"$work/statuses"
[ "$(grep -cx 401 "$work/statuses")" = 40 ] ||
    fail "eve was admitted: $(sort "$work/statuses" | uniq -c)"

kill_node n2
run_node n2
await 30 "n2 to have no keys" gives 503 eve
grep -q 'has not received the cluster' "$work/answer" || fail "$(<"$work/answer")"
run_node n1
await 60 "n2 to have the keys again" gives 401 eve
gives 200 bo || fail "bo is refused: $(<"$work/answer")"
