#!/bin/bash
# The management API through the router requires a token or a session, even for
# clients on the same machine.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"
allow_crash KILL core
command -v jq >/dev/null || skip "jq is not installed"

# ask METHOD PATH [TOKEN [BODY]]: set $answer to the response and $number to its
# reply code.
ask() {
	answer=$(curl -sS --max-time 20 -X "$1" -D "$work/head" \
	    ${3:+-H "Authorization: Bearer $3"} \
	    ${4:+-H "Content-Type: application/json" -d "$4"} \
	    "$router/api/v1/$2") || return 1
	number=$(jq -r .reply.number <<<"$answer")
}
# gives NUMBER METHOD PATH [TOKEN [BODY]]
gives() {
	ask "${@:2}" && [ "$number" = "$1" ]
}
must_give() {
	gives "$@" || fail "$*: $answer"
}
# Send a request as the owner of droverd, through its socket.
owns() {
	answer=$(curl -sS --max-time 20 --unix-socket "$work/run/core.sock" \
	    -X "$1" -H "Content-Type: application/json" -d "$3" \
	    "http://d/api/v1/$2")
	[ "$(jq .reply.number <<<"$answer")" = 1000 ]
}
must_own() {
	owns "$@" || fail "$*: $answer"
}

router_run
await "the core, through the router" gives 4040 GET holds
grep -qi '^WWW-Authenticate: Bearer' "$work/head" ||
    fail "no WWW-Authenticate header"
must_give 1000 GET version
[ "$(jq -r .caller.role <<<"$answer")" = none ] ||
    fail "an anonymous caller has a role: $answer"

# The check above can pass before the core has loaded its state, so wait.
await "the account to be created" \
    owns PUT accounts/ann '{"role": "operator"}'
must_own POST accounts/ann/tokens '{"expires_seconds": 600}'
token=$(jq -r .token <<<"$answer")
id=$(jq -r .id <<<"$answer")
must_give 1000 GET holds "$token"
must_give 1000 POST notes "$token" '{"object": "n1", "text": "by way of ann"}'
must_give 1000 GET 'audit?actor=ann' "$token"
[ "$(jq -r '.audit[0].origin' <<<"$answer")" = 127.0.0.1 ] ||
    fail "wrong origin: $answer"
must_give 4043 PUT accounts/bo "$token" '{"role": "admin"}'
[ "$(curl -sS --max-time 10 -I "$router/api/v1/health" | head -n 1 |
    cut -d ' ' -f 2)" = 200 ] || fail "HEAD failed"

# A session has the rights of its token, and ends when the token is revoked.
must_give 4041 POST auth/login "" '{"account": "bo", "token": "'"$token"'"}'
must_give 4040 POST auth/login "" '{"account": "ann"}'
must_give 1000 POST auth/login "" '{"account": "ann", "token": "'"$token"'"}'
session=$(jq -r .token <<<"$answer")
[ "$session" != "$token" ] || fail "the session reuses the token: $answer"
[ "$(jq -r .role <<<"$answer")" = operator ] || fail "$answer"
must_give 1000 GET holds "$session"
must_give 1000 POST auth/logout "$session"
must_give 4041 GET holds "$session"
must_give 1000 POST auth/login "$token"
session=$(jq -r .token <<<"$answer")
must_own DELETE "tokens/$id" ''
must_give 4041 GET holds "$session"

# posts STATUS PATH BODY [TOKEN]
posts() {
	[ "$(curl -sS --max-time 20 -o "$work/body" -w '%{http_code}' \
	    ${4:+-H "Authorization: Bearer $4"} -d "$3" "$router$2")" = "$1" ]
}
# An account's name can be longer than that of a caller in the request log.
account=$(printf 'a%.0s' {1..64})
must_own PUT "accounts/$account" '{"role": "viewer"}'
must_own POST "accounts/$account/tokens" '{"expires_seconds": 600}'
posts 403 /api/v1/models/m/download '{}' "$(jq -r .token <<<"$answer")" ||
    fail "a long account name is not handled: $(<"$work/body")"

# An alias can list a name that is too long for a request.
model=$(printf 'm%.0s' {1..300})
must_own PUT aliases/long '{"models": "'"$model"'"}'
resolves_alias() {
	posts 404 /v1/completions '{"model": "long", "prompt": "a"}' &&
	    grep -q 'model .*mmmm.* not found' "$work/body"
}
await "the alias to be resolved" resolves_alias

# The router responds with an error if there is no core.
core=$(pid_of core)
kill -STOP "$last"
kill -KILL "$core"
# The core's socket accepts connections until its last thread has exited.
await "the core to end" ended "$core"
ask GET health && [ "$number" = 5004 ] ||
    fail "wrong reply without a core: $answer"
kill -CONT "$last"
await "a new core" gives 1000 GET health
