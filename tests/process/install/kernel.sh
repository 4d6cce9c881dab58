#!/bin/bash
# Check what only a distribution's kernel can show: the installation, the
# confinement, interception, a kill for memory, a full root file system and a
# power cut.  The checks share one boot, so a failure does not skip the rest.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/kernel-library.sh"

alerts=$work/alerts.log
store=/usr/share/ollama/.ollama/models

# new_alerts: print the alerts since the current check began, one on each line.
new_alerts() {
	tail -n +$((alerts_before + 1)) "$alerts"
}

# alerted PATTERN [PATTERN]: one new alert matches both.
alerted() {
	new_alerts | grep -iE "$1" | finds -iE "${2:-.}"
}

# generate PORT MODEL: print the status, and the backend if it was routed.
generate() {
	on curl -s -m 300 -o /dev/null "127.0.0.1:$1/api/generate" \
	    -w '%{http_code} %header{drover-backend}\n' -d '{"model": "'"$2"'",
	    "prompt": "Hi", "stream": false,
	    "options": {"num_predict": 3, "num_ctx": 256}}'
}

await_service() {
	patiently "Ollama's unit" has backends \
	    '.backends | any(.state == "up" and .repair == "unit")'
	patiently 'a routed response' output_has '^200 n1/ollama' \
	    generate 11435 tiny
}

install_drover() {
	zcat "$DROVER_TARBALL" | on tar -x -C /srv
	on sh -c "/srv/drover-*/install --form slack \
	    --webhook http://10.0.2.2:$(<"$work/webhook.port")/" \
	    >"$work/install.log" 2>&1
	await_service
}

check_confinement() {
	local router
	patiently 'the protections' has doctor '.confinement |
	    .filter == "allow-list" and .landlock == "active"'
	router=$(on pgrep -o -u drover-router)
	on cat "/proc/$router/status" >"$work/status"
	grep -q '^Seccomp:\s2$' "$work/status" || fail 'no filter is active'
	grep -q '^CapEff:\s0*$' "$work/status" || fail 'it has capabilities'
}

check_interception() {
	output_has '^200 $' generate 11434 tiny || fail 'no direct response'
	on droverctl intercept --yes </dev/null
	patiently 'an intercepted response' output_has '^200 n1/ollama' \
	    generate 11434 tiny
	on systemctl stop droverd
	patiently 'a direct response' output_has '^200 $' generate 11434 tiny
}

check_memory() {
	on systemctl set-property --runtime ollama MemoryMax=300M
	generate 11435 large || true
	patiently 'the kill' output_has 'cgroup out of memory: Killed' on dmesg
	patiently 'an alert with the model and the limit' \
	    alerted 'kill.*large|large.*kill' '300 ?M'
}

check_full_disk() {
	local blob core plan='.plans[] | select(.strategy == "disk.clean" and
	    .state == "proposed") | .id'
	blob=$store/blobs/sha256-$(printf 'b%.0s' {1..64})
	core=$(on pgrep -x drover-core)
	on sh -ec "fallocate -l 1500M $blob; touch -d '3 days ago' $blob
	    chown ollama: $blob"
	# ext4 keeps the blocks that a failed call has allocated.
	on sh -c 'fallocate -l 6G /var/log/big; cat /dev/zero >>/var/log/big' ||
	    true
	patiently 'an alert about the disk' alerted 'disk\.full|short of space'
	on systemctl kill -s STOP ollama
	patiently 'an alert about the hang' alerted 'backend\.stuck|is hung'
	on systemctl kill -s CONT ollama
	await_service
	patiently 'a plan to clean the disk' has plans "$plan"
	on droverctl approve -r full </dev/null \
	    "$(jq -r "[$plan][0]" "$work/response.log")"
	patiently 'the cleaning' on test ! -e "$blob"
	patiently 'the end of the fault' has faults '.faults |
	    all(.class != "disk.full" or .end_ms > 0)'
	[ "$(on pgrep -x drover-core)" = "$core" ] || fail 'the core has exited'
	! alerted 'leader|quorum' || fail 'an alert speaks of a cluster'
}

check_power_cut() {
	local starts
	on droverctl store flush
	on sync
	starts=$(on droverctl events --since 3h | grep -c core.start)
	power_cut
	power_on
	await_service
	patiently 'an alert about the outage' alerted 'down for up to'
	patiently 'the report' output_has 'n1 lost power or crashed' \
	    on droverctl report
	[ "$(on droverctl events --since 3h | grep -c core.start)" -gt \
	    "$starts" ] || fail 'the events do not reach across the boot'
	on cat /var/lib/drover/access.log >"$work/access"
	jq . "$work/access" >/dev/null || fail 'the access log is invalid'
	[ "$(new_alerts | grep -c 'down for up to')" = 1 ] ||
	    fail 'the outage was announced more than once'
}

# run_check NAME [COMMAND]: run a check, and then a shell command on the machine
# that undoes its changes.
run_check() {
	local status
	await_service
	alerts_before=$(wc -l <"$alerts")
	set +e
	(set -e; "check_$1")
	status=$?
	set -e
	echo "$1: status $status after $SECONDS s"
	if [ $status != 0 ]; then
		failed+=" $1"
		on sh -c 'droverctl faults; droverctl plans; droverctl doctor
		    dmesg | tail -n 30
		    journalctl -n 60 -u droverd' >"$work/$1.log" 2>&1 || true
	fi
	on sh -c "${2:-:}"
}

failed=
: >"$alerts"
start webhook python3 "$mock_program" webhook "$work/webhook.port" "$alerts"
await 'the receiver' test -s "$work/webhook.port"
power_on
install_drover
run_check confinement
run_check interception 'systemctl start droverd'
run_check memory 'systemctl set-property --runtime ollama MemoryMax=infinity'
run_check full_disk 'rm /var/log/big; systemctl kill -s CONT ollama'
run_check power_cut
collect_unexpected_calls <(on journalctl -u droverd)
collect_crashes <(on journalctl -u droverd)
[ -z "$failed" ] || fail "these checks failed:$failed"
