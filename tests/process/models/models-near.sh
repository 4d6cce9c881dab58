#!/bin/bash
# An ordinary pull copies a model from the Ollama of one node to that of
# another, without internet access.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
real_install
real_start ollama 0 "OLLAMA_MODELS=$work/first-models"
real_models large
at_first=$real_url
found_cluster 'transfers:' '  bandwidth: 0B' \
    'backends:' '  - name: ollama' "    url: $at_first"
# The proxy setting blocks internet access.
real_start ollama 0 "OLLAMA_MODELS=$work/second-models" \
    HTTPS_PROXY=http://127.0.0.1:9
at_second=$real_url log=$work/server-$real_port.log
# Becoming a Raft member would restart the core, which then measures anew.
seat=--plain join_node n2 'backends:' '  - name: ollama' "    url: $at_second"
await_keys 2

# A file is uploaded only to a store that has been measured.  The router knows
# the measurement once it lists a model that was added afterwards.
is_measured() {
	"$bin/droverstat" -1 -d "$work/n2/run" -j -t device | jq -e '
	    .tables.device | any(.node == "n2" and
	    .name == "filesystem/models" and .free > 0)'
}
await 'n2 to measure its store' is_measured
real_post /api/copy '{"source": "tiny", "destination": "own"}'

# pull NODE MODEL: pull through the node's router, with the response in
# $work/pull.
pull() {
	curl -sSN --max-time 200 "http://$(router_of "$1")/api/pull" \
	    -d "{\"model\": \"$2\"}" >"$work/pull"
}
is_whole() {
	tail -n 1 "$work/pull" | grep -qx '{"status":"success"}'
}
knows() {
	curl -sS "http://$(router_of "$1")/api/tags" | grep -q "$2:latest"
}
# A router that has not yet seen its own Ollama would send the pull to the
# other.
knows_both() {
	knows n2 large && knows n2 own
}
# digest URL MODEL: print the digest of the model's manifest.
digest() {
	curl -sS "$1/api/tags" | jq -r ".models[] |
	    select(.name == \"$2:latest\").digest"
}
no_name_is_left() {
	curl -sS "$at_second/api/tags" >"$work/tags" &&
	    no_match -q 127.0.0.1 "$work/tags"
}
# has_only_blobs COUNT: succeed if the store of n2 has no temporary or partial
# file, and that many large files.
has_only_blobs() {
	! find "$work/second-models/blobs" -type f |
	    grep -Ev '/sha256-[0-9a-f]{64}$' &&
	    [ "$(find "$work/second-models/blobs" -size +99M | wc -l)" = "$1" ]
}
has_partial_file() {
	compgen -G "$work/second-models/blobs/*-partial"
}
await 'n2 to list the models' knows_both
pull n2 large
grep -q '"status":"pulling from node n1"' "$work/pull" && is_whole ||
    fail "no pull from n1: $(cat "$work/pull")"
[ "$(digest "$at_first" large)" = "$(digest "$at_second" large)" ] ||
    fail 'the copied model differs'
no_name_is_left || fail "a damaged model is still listed: $(cat "$work/tags")"
no_match 'msg="downloading' "$log" || fail 'a file was not uploaded'

# The sending node is killed and returns.
remove() {
	curl -sSf -X DELETE "http://$(router_of n2)/api/delete" \
	    -H 'Drover-Backend: n2/ollama' -d "{\"model\": \"$1\"}" ||
	    fail "cannot remove $1"
	rm -f "$work/pull"
}
# At this rate the transfer takes minutes, so a kill always interrupts it.
slow=3MB
set_bandwidth() {
	sed -i "s/bandwidth: .*/bandwidth: $1/" "$work/n1/drover.conf"
}
give_at() {
	set_bandwidth "$1"
	ctl n1 config reload >"$work/reload.log"
}
give_at $slow
remove large
pull n2 large &
client=$!
await 'the transfer to make progress' \
    grep -q '"completed":[1-9]' "$work/pull"
kill_node n1
set_bandwidth 0B
run_node n1
wait "$client" && is_whole ||
    fail "the transfer did not resume: $(grep -v completed "$work/pull")"
[ "$(digest "$at_first" large)" = "$(digest "$at_second" large)" ] ||
    fail 'the copied model differs'

# A slow upload is replaced by a download.  The receiving node is killed, and a
# new pull resumes that download.
give_at $slow
remove large
pull n2 large 2>"$work/cut" &
client=$!
await 'the download to start' has_partial_file
kill_node n2
wait "$client" && fail 'the pull survived the kill of its router'
give_at 0B
run_node n2
await 'n2 to list the models' knows_both
pull n2 large
is_whole || fail "the transfer did not resume: $(tail -n 5 "$work/pull")"
await 'no temporary name to be there' no_name_is_left
has_only_blobs 1 || fail 'the interrupted transfers left files behind'

# A copy that an operator requested resumes by itself when the node returns.
remove large
is_gone() {
	"$bin/droverstat" -1 -d "$work/n1/run" -j -t model | jq -e '[
	    .tables.model[] | select(.node == "n2" and
	    (.name | startswith("large")))] | length == 0'
}
await 'n1 to see that the model is gone' is_gone
await 'a feature level that supports these plans' has n1 cluster/status \
    '.state.feature_level >= 11'
give_at $slow
ctl n1 model copy large n2 --wait --timeout 200 -r 'for the evening' --yes \
    >"$work/copy" 2>&1 &
client=$!
await 'the transfer to make progress' grep -q '^n2: [1-9]' "$work/copy"
kill_node n2
give_at 0B
run_node n2
wait "$client" || fail "the plan did not continue: $(cat "$work/copy")"
grep -q 'plan [0-9]* copies large to n2' "$work/copy" &&
    grep -q '^n2: .*' "$work/copy" ||
    fail "no progress was reported: $(cat "$work/copy")"
curl -sS "$at_second/api/tags" | grep -q large:latest ||
    fail 'the model was not copied'
ctl n1 model copy large n2 -r again >"$work/copy" 2>&1 ||
    fail "$(cat "$work/copy")"
! ctl n1 model copy none n2 -r 'what is it?' >"$work/copy" 2>&1 ||
    fail 'an unknown model was copied'
# Wait for the plan, whose step would fetch the model again if it were deleted.
await 'the plan to have acted' has n1 plans \
    '.plans | all(.state != "running")'

# A corrupt model is rejected and is not listed.
remove large
blob=$(find "$work/first-models/blobs" -size +100M)
printf damaged | dd of="$blob" bs=1 seek=300000000 conv=notrunc 2>"$work/dd"
pull n2 large
! is_whole && grep -q 'digest mismatch' "$work/pull" ||
    fail "a wrong digest was not refused: $(tail -n 5 "$work/pull")"
curl -sS "$at_second/api/tags" >"$work/tags"
no_match -q large "$work/tags" ||
    fail "the damaged model is listed: $(cat "$work/tags")"
no_name_is_left && has_only_blobs 0 || fail 'the corrupt file was kept'
