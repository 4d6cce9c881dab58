#!/bin/bash
# Three machines with real systemd are upgraded from the last release, one at a
# time, without losing a request.  Their servers, which are mocks, can then be
# repaired without configuration, even while the leader has the old version.
# The second argument is the release's commit.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
time_scale 4

stage_release "$2"

request() {
	on "$1" curl -sS -m 100 -w '%{http_code}\n' "${@:3}" \
	    "127.0.0.1:11435/api/generate#[1-$2]" \
	    -d '{"model": "mock", "prompt": "Hi"}'
}

send_traffic() {
	while [ ! -e "$work/enough" ]; do
		request "$1" 5 --rate 2/s || echo "curl: status $?"
	done >"$work/$1.responses" 2>&1
}

for machine in n1 n2 n3; do
	add_machine $machine
	put $machine /etc/systemd/system/ollama.service '[Service]' \
	    "ExecStart=$known_mock" Restart=always
	on $machine systemctl start ollama
	install_drover $machine old
done
on n1 droverctl cluster init farm >"$work/init.log"
for machine in n2 n3; do
	await "an invitation" eval \
	    'token=$(on n1 droverctl cluster token | grep -om1 "drover1\.\S*")'
	on $machine systemctl stop droverd
	on $machine droverd join --service "${token:?}" >"$work/join.log" 2>&1
	on $machine systemctl start droverd
done
# A core restarts when its node becomes a member, which would withdraw a plan.
await_within 120 "three voters" has n1 cluster/status \
    '[.members[] | select(.kind == "voter")] | length == 3'
clients=()
for machine in n1 n2 n3; do
	await_within 120 "$machine to list all servers" has $machine backends \
	    ".backends | map(select(.state == \"up\" and
	    .repair == \"unit\")) | length == 3"
	await "$machine to serve" request $machine 1 -f
	start "$machine-client" send_traffic $machine
	clients+=("$last")
done

upgrade() {
	install_drover "$1"
	await_within 120 "the owner on $1" has n1 backends \
	    ".backends | any(.node == \"$1\" and .repair == \"unit\")"
}

upgrade n3
on n3 systemctl kill -s STOP ollama
await_proposal n1 n3/ollama
approve n1
upgrade n2
upgrade n1
on n2 systemctl kill -s STOP ollama
await_proposal n1 "n2/ollama: restart the backend through the unit"
approve n1

# The unit's own filter must let the new router confine itself.
await "the router's protections" output_has \
    'filter: allow-list; Landlock: \(active\|unavailable\)$' \
    on n1 droverctl doctor

touch "$work/enough"
wait "${clients[@]}"
cat "$work"/n?.responses >"$work/all"
no_match -Ev '^(\{.*\}|200)$' "$work/all" || fail "requests failed"
served=$(grep -c '"done": *true' "$work/all")
[ "$served" -eq "$(grep -cx 200 "$work/all")" ] || fail "responses were cut"
echo "$served requests were served"
