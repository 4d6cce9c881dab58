#!/bin/bash
# droverd restores its runtime directory, or single files in it, and serves
# requests meanwhile.  As root, this tests service mode.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
# shellcheck disable=SC2034 # The cluster library reads this.
routers=yes collect_interval=500ms
run=$work/n1/run

# The old router cannot enter the new directory, and is replaced.
# shellcheck disable=SC2034 # for library.sh
calls_expected="access to $work/n1/run"

backend=$(free_port)
start mock "$DROVER_BUILD/tests/mock-backend" -m mock:latest "$backend"
configure n1 'backends:' "  - {name: mock, url: 'http://127.0.0.1:$backend'}"
service=()
if have_root; then
	chmod 0755 "$work"
	chmod 0600 "$work/n1/drover.conf"
	install -D -t "$work/libexec" \
	    "$bin"/drover-{core,router,effector,recorder,rrd,gpu}
	service=(--service --user nobody --router-user daemon
	    --libexec-directory "$work/libexec")
fi
start n1 "$bin/droverd" "${service[@]}" -r "$run" -s "$work/n1/state" \
    -f "$work/n1/drover.conf"

# gets STATUS KEY
gets() {
	[ "$(curl -s -m 60 -o /dev/null -w '%{http_code}' \
	    -H "Authorization: Bearer $2" "$(router_of n1)/api/generate" \
	    -d '{"model":"mock","prompt":"x","options":{"num_predict":1}}')" = "$1" ]
}
list_files() {
	find "$run" -type s -o -type l -o -name '*.seg' -o -name '*.pid' | sort
}
is_restored() {
	gets 200 "$lasting" || touch "$work/failed"
	[ "$(list_files)" = "$files" ] && ctl n1 store flush
}
# survives NAME PATH...: remove the paths, then revoke a key of that name.
survives() {
	local key
	key=$(ctl n1 key put "$1")
	await "the key works" gets 200 "$key"
	await "the files are removed" rm -rf "${@:2}"
	await "the files are restored" is_restored
	await "the key is revoked" ctl n1 key revoke "$1"
	await "the router refuses the key" gets 401 "$key"
	[ ! -e "$work/failed" ] || fail "a request failed"
}

await "droverd is ready" has n1 cluster/status '.state.feature_level >= 18'
lasting=$(ctl n1 key put lasting)
await "the router serves" gets 200 "$lasting"
for process in effector recorder; do
	await "the $process is up" grep -q "$process: up" "$work/n1.log"
done
files=$(list_files)
survives directory "$run"
survives segment "$run/core.seg" "$run/recorder.sock"
output_has 'another droverd' timeout 60 "$bin/droverd" "${service[@]}" \
    -r "$run" -s "$work/other" -f "$work/n1/drover.conf" ||
    fail "the new directory is not locked"
