#!/bin/bash
# Manage the models of two nodes through a third.  A pull goes to the backend
# that lacks the model, shows its progress and can be cancelled.  Copy and
# delete apply to all backends.  The backends are stand-ins, because a real
# Ollama would contact the registry on the internet.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/conformance-library.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
stand_in_install
stand_in_start ollama 0
first=$real_url
mv "$work/server.log" "$work/first.log"
stand_in_start ollama 0
second=$real_url
found_cluster 'backends:' '  - name: one' "    url: $first"
# shellcheck disable=SC2034 # for cluster-library.sh
seat=--plain
join_node n2 'backends:' '  - name: two' "    url: $second"
join_node n3
at_n1=http://$(router_of n1)
at_n3=http://$(router_of n3)

# post PATH BODY [CURL OPTION...]: post to n3, which has no backend, with the
# key if one is set.
post() {
	local path=$1 body=$2
	shift 2
	curl -sS --max-time 40 ${DROVER_KEY:+-H "X-Api-Key: $DROVER_KEY"} \
	    "$@" "$at_n3$path" -d "$body"
}

# names URL: print the sorted names of all models.
names() {
	curl -fsS "$1/api/tags" | jq -r '[.models[].name] | sort | join(" ")'
}

# row ID FILTER: check a transfer as n3 sees it.
row() {
	has n3 "transfers/$1" ".transfers[0] | $2"
}

# running MODEL: print the id of the model's running transfer.
running() {
	ask n3 transfers | jq -r "[.transfers[] | select(.model == \"$1\" and
	    .state == \"running\")][0].id // empty" | grep .
}

# refused URL KEY ID: succeed if the key may not cancel that transfer.
refused() {
	local status
	status=$(curl -sS --max-time 40 -o "$work/answer" -w '%{http_code}' \
	    -H "X-Api-Key: $2" "$1/api/v1/transfers/$3/cancel" -d '{}')
	[ "$status" = 403 ] && grep -q 'not allow this model' "$work/answer"
}

both_known() {
	post /api/show '{"model": "tiny"}' -o "$work/shown" -w '%{http_code}' |
	    grep -q 200 && has n3 models \
	    '[.models[] | select(.name == "tiny:latest")] | length == 2'
}
await 'n3 to know both backends' both_known
[ "$(names "$at_n3")" = tiny:latest ] ||
    fail "the model is not listed exactly once: $(names "$at_n3")"

# Without a key, local clients can manage only the models of their own node.
#
# must_give STATUS WORDS URL PATH BODY [CURL OPTION...]
must_give() {
	local status
	status=$(curl -sS --max-time 40 -o "$work/answer" -w '%{http_code}' \
	    "${@:6}" "$3$4" -d "$5")
	[[ "$status $(cat "$work/answer")" =~ ^$1\ .*$2 ]] ||
	    fail "$4 $5: $status, $(cat "$work/answer")"
}
theirs='on node n2 requires a key, .* see drover-keys'
for _ in 1 2; do
	must_give 200 success "$at_n1" /api/pull \
	    '{"model": "here", "stream": false}'
done
[ "$(names "$first")" = 'here:latest tiny:latest' ] || fail 'wrong models on n1'
[ "$(names "$second")" = tiny:latest ] || fail 'wrong models on n2'
must_give 200 '' "$at_n1" /api/delete '{"model": "here"}' -X DELETE
must_give 403 "$theirs" "$at_n1" /api/pull '{"model": "there"}' \
    -H 'Drover-Backend: n2/two'
must_give 403 "$theirs" "$at_n1" /api/delete '{"model": "tiny"}' -X DELETE
must_give 403 "$theirs" "$at_n1" /api/copy \
    '{"source": "tiny", "destination": "other"}'
must_give 200 '' "$at_n1" /api/copy \
    '{"source": "tiny", "destination": "other"}' -H 'Drover-Backend: n1/one'
must_give 200 '' "$at_n1" /api/delete '{"model": "other"}' -X DELETE
must_give 503 'no Ollama on this node .* drover-keys' "$at_n3" /api/pull \
    '{"model": "there"}'
[ "$(names "$first") $(names "$second")" = 'tiny:latest tiny:latest' ] ||
    fail "the model lists changed: $(names "$first") $(names "$second")"
take_key n1 "$at_n1" "$at_n3"

calls direct "$first" registry
calls n3 "$at_n3" registry
same n3

# A pull goes to the named backend, and the next one to the backend that lacks
# the model.
post /api/pull '{"model": "new", "stream": false}' \
    -H 'Drover-Backend: n2/two' | grep -q success ||
    fail 'the pull to n2 failed'
[ "$(names "$second")" = 'new:latest tiny:latest' ] || fail 'wrong models on n2'
[ "$(names "$first")" = tiny:latest ] || fail 'wrong models on n1'
post /api/pull '{"model": "new", "stream": false}' | grep -q success ||
    fail 'the second pull failed'
[ "$(names "$first")" = 'new:latest tiny:latest' ] || fail 'wrong models on n1'

# A model is created where its blobs were uploaded, even if its base model is
# elsewhere.
post /api/copy '{"source": "new", "destination": "base"}' -f \
    -H 'Drover-Backend: n2/two' || fail 'the copy on n2 failed'
blob=sha256:$(printf weights | sha256sum | cut -d ' ' -f 1)
post "/api/blobs/$blob" weights -f || fail 'the upload failed'
post /api/create '{"model": "tuned", "from": "base", "stream": false,
    "files": {"a.gguf": "'"$blob"'"}}' -f -o "$work/created.log" ||
    fail 'the model was not created from its blob'
# Ollama also accepts a digest in the form of the blob's file name.
post /api/create '{"model": "tuned", "from": "base", "stream": false,
    "files": {"a.gguf": "'"${blob/:/-}"'"}}' -f -o "$work/created.log" ||
    fail 'a digest with a hyphen was not recognized as a blob'

# If the backend with the base model has the blobs from an earlier upload, the
# model is created there, because no registry has that base model.
blob=sha256:$(printf adapter | sha256sum | cut -d ' ' -f 1)
post "/api/blobs/$blob" adapter -f -H 'Drover-Backend: n2/two' ||
    fail 'the upload to n2 failed'
post /api/create '{"model": "adapted", "from": "base", "stream": false,
    "adapters": {"a.gguf": "'"$blob"'"}}' -f -o "$work/created.log" ||
    fail 'the model was not created where its base model is'
for name in adapted base tuned; do
	post /api/delete "{\"model\": \"$name\"}" -f -X DELETE
done

# Copy and delete apply to every backend that has the model.
post /api/copy '{"source": "new", "destination": "other"}' -f ||
    fail 'the copy failed'
post /api/delete '{"model": "new"}' -f -X DELETE || fail 'the deletion failed'
for url in "$first" "$second" "$at_n3"; do
	[ "$(names "$url")" = 'other:latest tiny:latest' ] ||
	    fail "$url has $(names "$url")"
done

# A copy is usable at once, even if its node's router learns of it later than
# n3.
for i in $(seq 20); do
	post /api/copy "{\"source\": \"other\", \"destination\": \"copy$i\"}" -f
	status=$(post /api/generate "{\"model\": \"copy$i\", \"prompt\": \"a\"}" \
	    -o "$work/used.log" -w '%{http_code}')
	[ "$status" = 200 ] || fail "copy $i cannot be used: $status"
	post /api/delete "{\"model\": \"copy$i\"}" -f -X DELETE
done

# Create the key first, because the pull below takes only ten seconds.
other=$(ctl n1 key put other --manage --models 'shop-*' 2>"$work/advice") ||
    fail "cannot create a key: $(cat "$work/advice")"
for url in "$at_n1" "http://$(router_of n2)" "$at_n3"; do
	await "$url to accept the other key" \
	    curl -fsS -H "X-Api-Key: $other" \
	    "$url/api/tags"
done

# A transfer shows its progress and can be cancelled from another node.
post /api/pull '{"model": "endless"}' \
    -H "X-Request-Id: $(printf 'i%.0s' {1..63})" >"$work/slow" &
slow=$!
await 'the transfer to be shown' running endless
id=$(running endless)
await 'its progress' row "$id" '.done > 0 and .done < .size'
# A key for other models cannot cancel it, even on the node where it runs.
for url in "$at_n1" "http://$(router_of n2)" "$at_n3"; do
	await "the key to be refused at $url" refused "$url" "$other" "$id"
done
post "/api/v1/transfers/${id}2/cancel" '{}' | grep -q 'no such transfer' ||
    fail 'a longer ID was taken for that of the transfer'
post "/api/v1/transfers/$id/cancel" '{}' | grep -q '"number":1000' ||
    fail 'the cancellation failed'
wait $slow || fail 'the stream broke off'
tail -n 1 "$work/slow" | grep -q '"error":"the transfer was cancelled"' ||
    fail \
    "the stream does not report the cancellation: $(tail -n 1 "$work/slow")"
await_within 30 'the transfer to be shown as cancelled' \
    row "$id" '.state == "cancelled"'
post /api/v1/transfers/none/cancel '{}' | grep -q 'no such transfer' ||
    fail 'an unknown transfer was cancelled'

# leave_pull BODY COMMAND...: start a pull and disconnect once COMMAND succeeds.
leave_pull() {
	start left curl -sSN -H "X-Api-Key: $DROVER_KEY" "$at_n3/api/pull" \
	    -d "$1"
	await "the pull of $1 to begin" "${@:2}"
	kill "$last" 2>/dev/null || true
}

# A disconnect cancels a streaming pull, but not a non-streaming one.
leave_pull '{"model": "endless-watched"}' grep -q pulling "$work/left.log"
await_within 30 'the pull to end when its client leaves' has n3 transfers \
    '.transfers[] | select(.model == "endless-watched") | .state == "cancelled"'
leave_pull '{"model": "slow-awaited", "stream": false}' has n3 transfers \
    'any(.transfers[]; .model == "slow-awaited")'
post /api/v1/models/slow-asked/download '{}' >"$work/asked"
id=$(jq -r 'select(.reply.number == 1002).transfer' "$work/asked")
[ -n "$id" ] || fail "no transfer: $(cat "$work/asked")"
await 'the requested pull to finish' row "$id" '.state == "done"'
await 'the non-streaming pull to finish' has n3 transfers \
    '.transfers[] | select(.model == "slow-awaited") | .state == "done"'
