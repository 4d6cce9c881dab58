#!/bin/bash
# A node forwards a model while it is still receiving it.  Transfers resume and
# complete when senders and receivers are killed, and no node accepts a corrupt
# file.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/models-library.sh"
allow_crash KILL router

real_install
# No transfer finishes until the bandwidth of n1 is raised.
models_cluster 60 400kB 0B n2 n3 n4

download() {
	curl -fsS -X POST -H "X-Request-Id: $round-$1" \
	    -H "Drover-Backend: $1/ollama" \
	    "http://$(router_of "$1")/api/v1/models/padded/download" \
	    >"$work/download.log" || fail "cannot start the download on $1"
}
# transfer NODE FILTER
transfer() {
	has "$1" transfers ".transfers[] | select(.id == \"$round-$1\") | $2"
}
# flows NODE [OTHER]: succeed if OTHER, or NODE itself, sees data arriving at
# NODE.
flows() {
	has "${2:-$1}" transfers ".transfers | any(.id == \"$round-$1\" and
	    .state == \"running\" and .done > 0)"
}
lists() {
	curl -sS "${url_of[$1]}/api/tags" | grep -q padded:latest
}
arrives() {
	await_within 120 "$1 to finish the download" \
	    transfer "$1" '.state == "done"'
	lists "$1" && cmp "$blob" "$(blob_at "$1")" ||
	    fail "the model is incomplete on $1"
}
# pull NODE: start a pull in the background and set $client.
pull() {
	curl -sSN "http://$(router_of "$1")/api/pull" -d '{"model": "padded"}' \
	    -H "X-Request-Id: $round-$1" -H "Drover-Backend: $1/ollama" \
	    >"$work/$1.pull" &
	client=$!
}

# n2 and n3 occupy the upload slots of n1, so n4 gets the model from the one
# that came second.
begin_all() {
	for node in n2 n3; do
		download $node
	done
	for node in n2 n3; do
		await "n4 to see the transfer to $node" flows $node n4
	done
	pull n4
	await 'the transfer to n4 to start' flows n4
	await 'the client to receive progress' \
	    grep -q '"completed"' "$work/n4.pull"
	giver=$(sed -n 's/.*"pulling from node \(n[23]\)".*/\1/p' \
	    "$work/n4.pull")
	[ -n "$giver" ] ||
	    fail "no source node $(grep -v completed "$work/n4.pull")"
	! lists "$giver" || fail "$giver has the complete model"
	other=n$((5 - ${giver#n}))
	[ -z "$(find "/proc/$(pgrep -P "$(pid_of_node "$other")" \
	    -x drover-router)/fd" -lname '*/downloads/#*' 2>/dev/null)" ] ||
	    fail "$other buffers the model, although it was the first receiver"
}
set_bandwidth() {
	sed -i "s/bandwidth: .*/bandwidth: $1/" "$work/n1/drover.conf"
}

round=damaged
cp "$blob" "$work/sound"
printf damaged | dd of="$blob" bs=1 seek=30000000 conv=notrunc 2>"$work/dd"
begin_all
set_bandwidth 0B
ctl n1 config reload >"$work/reload.log"
for node in n2 n3 n4; do
	await_within 120 "$node to reject the download" \
	    transfer $node '.state == "failed"'
	! lists $node && [ ! -e "$(blob_at $node)" ] ||
	    fail "$node has the model"
done
wait "$client"
grep -q 'digest mismatch' "$work/n4.pull" || fail "$(<"$work/n4.pull")"

# Restart the router of n1, so that all its upload slots are free.
round=sound
mv "$work/sound" "$blob"
set_bandwidth 400kB
ctl n1 config reload >"$work/reload.log"
former=$(pgrep -P "$(pid_of_node n1)" -x drover-router)
kill -KILL "$former"
await 'the router of n1 to end' ended "$former"
await 'the new router of n1' knows_padded n1
begin_all

# A replacement router resumes a download.
kill -USR2 "$(pid_of_node "$other")"
await "the new router of $other to resume" \
    grep -q 'resuming the download of padded' "$work/$other.log"

# Kill the forwarding node and leave it down.  Kill the origin and restart it.
kill_node "$giver"
kill_node n1
set_bandwidth 0B
run_node n1
arrives n4
wait "$client" && tail -n 1 "$work/n4.pull" | grep -q success ||
    fail \
    "the client got no success message: $(grep -v completed "$work/n4.pull")"
arrives "$other"

# The forwarding node was also receiving the model, and must resume that.
! lists "$giver" || fail "$giver lists an incomplete model"
run_node "$giver"
arrives "$giver"
for node in n2 n3; do
	[ -z "$(ls "$work/$node/state/downloads")" ] ||
	    fail "$node kept its download record"
done
