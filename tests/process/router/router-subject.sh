#!/bin/bash
# A JWT subject is locked out when its key expires.  This also holds on a
# non-member node, even if that node starts while no member is reachable.
# A subject that is not a valid key name can be limited and blocked too.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/mock-library.sh"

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

mock_server one vllm 0 m cpu=0 prompt_tokens=3 tokens=7
found_cluster 'backends:' '  - name: one' "    url: $mock_url"
# shellcheck disable=SC2034 # for join_node
seat=--plain
join_node n2
await "a subject without a key to be let in" gives 200 bo
await "eve to have a key" ctl n1 key put eve --subject --expires 2s
await "her to be locked out" gives 401 eve
grep -q 'your key has expired' "$work/answer" || fail "$(<"$work/answer")"
gives 200 bo || fail "bo is refused: $(<"$work/answer")"

# posts STATUS SUBJECT: check the status of an inference request to n2.
posts() {
	[ "$(curl -sS --max-time 10 -o "$work/answer" -w '%{http_code}' \
	    -H "Authorization: Bearer $(token "$2")" \
	    -d '{"model": "m", "input": "a"}' \
	    "http://$(router_of n2)/v1/responses" 2>"$work/curl.err")" = "$1" ]
}
# 255 bytes, each of which must be encoded in a URL.
long=$(printf '\303\251%.0s' {1..127})'|'
for subject in 'google-oauth2|1' 'Ann Lee+x@example.org' \
    'https://example.org/u?id=1#a' "$long"; do
	await "a response for $subject" posts 200 "$subject"
	ctl n1 key put "$subject" --subject --models none >"$work/put" ||
	    fail "cannot limit $subject"
	await "$subject to be blocked" posts 403 "$subject"
	ctl n1 key revoke "$subject" >"$work/put" ||
	    fail "cannot revoke the key of $subject"
	await "$subject to be admitted" posts 200 "$subject"
done
! ctl n1 key put 'auth0|123' >"$work/put" 2>&1 ||
    fail 'a key with a secret got an invalid name'

# A subject of 64 bytes is a valid key name, but routers know it by a derived
# one.  Both names must denote one key, whichever it is stored under.
subject=$(printf 'a%.0s' {1..64})
derived=${subject:0:46}.$(printf %s "$subject" | sha256sum | cut -c 1-16)
# blocks_and_admits ONE OTHER: block the subject by one name, and revoke its key
# by the other.
blocks_and_admits() {
	ctl n1 key put "$1" --subject --models none >"$work/put" ||
	    fail "cannot limit $1"
	await "$1 to be blocked" posts 403 "$subject"
	ctl n1 key revoke "$2" >"$work/put" || fail "cannot revoke $1 as $2"
	await "$1 to be admitted" posts 200 "$subject"
}
blocks_and_admits "$derived" "$subject"
blocks_and_admits "$subject" "$derived"

# Subjects that differ in case do not share stored responses.
await 'a response for Bo' posts 200 Bo
id=$(jq -r .id "$work/answer")
for reader in Bo:200 bo:404; do
	[ "$(curl -sS --max-time 10 -o "$work/answer" -w '%{http_code}' \
	    -H "Authorization: Bearer $(token "${reader%:*}")" \
	    "http://$(router_of n2)/v1/responses/$id")" = "${reader#*:}" ] ||
	    fail "expected $reader: $(<"$work/answer")"
done

# The usage keeps the subject's name, and counts against the key's budget.
ctl n1 key put 'auth0|123' --subject >"$work/put" || fail 'cannot create a key'
ctl n1 key put 'auth0|123' --daily-tokens 5 >"$work/put" ||
    fail 'cannot set a budget'
await 'the budget to be used up' posts 429 'auth0|123'
posts 200 'auth0_123' || fail "another subject is refused: $(<"$work/answer")"
await_within 90 'the usage of the subject' has n1 'usage?by=key' \
    'any(.. | objects; .key == "auth0|123" and .output_tokens > 0)'
counts_budget() {
	"$bin/droverstat" -1 -d "$work/n1/run" -j -t key | jq -e 'any(
	    .tables.key[]; .day_limit == 5 and .day_tokens > 0)' >"$work/row"
}
await "the cluster's total for the key" counts_budget

# If only the core restarts, the router keeps the keys, even after it has
# noticed the new core.
kill_node n1
kill_core n2
await "a new core" has n2 version .reply
curl -sS --max-time 20 --rate 20/s -o "$work/answer" -w '%{http_code}\n' \
    -H "Authorization: Bearer $(token eve)" \
    "http://$(router_of n2)/metrics?[1-40]" >"$work/statuses"
[ "$(grep -cx 401 "$work/statuses")" = 40 ] ||
    fail "eve was admitted: $(sort "$work/statuses" | uniq -c)"

kill_node n2
run_node n2
await "n2 to have no keys" gives 503 eve
grep -q 'has not received the cluster' "$work/answer" || fail "$(<"$work/answer")"
run_node n1
await "n2 to have the keys again" gives 401 eve
gives 200 bo || fail "bo is refused: $(<"$work/answer")"
# The restarted router has no counts, so these come from the stored usage.
await "the usage of the key" has n1 keys 'any(.usage[];
    (.key | startswith("jwt:auth0_123.")) and .tokens > 0)'
