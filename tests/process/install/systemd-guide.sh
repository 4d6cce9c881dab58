#!/bin/bash
# Follow "Install on two machines" with the test build, while another version is
# unpacked too.  Then try a downgrade, and uninstall the only voter.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
time_scale 4

release=drover-9.9.9-linux-test
older=drover-0.6.0-linux-test

# step NUMBER MACHINE: run the commands of a step of the guide.
step() {
	local commands
	commands=$(sed -n '/^## Install on two/,/^## /p' \
	    "$DROVER_SOURCE/docs/getting-started.md" | awk -v n="$1" '
	    /^#/ { step = 0 } /^\*\*[0-9]/ { step = substr($1, 3) + 0 }
	    step == n && sub(/^    /, "")' |
	    sed "s|https://ntfy.example.org|$receiver|; s|TOKEN|${token-}|
	    s|drover-VERSION-linux-ARCH|$release|")
	[ -n "$commands" ] || fail "the guide has no step $1"
	count=$((${count:-0} + $(grep -cv '\\$' <<<"$commands")))
	on "$2" bash -ec "cd /srv; $commands" >"$work/step.log" 2>&1 </dev/null ||
	    fail "step $1 on $2"
	cut -c 1-160 "$work/step.log"
}

# refused PATTERN MACHINE COMMAND...
refused() {
	! on "${@:2}" >"$work/refused.log" 2>&1 </dev/null &&
	    grep -q -- "$1" "$work/refused.log" || fail "not refused: ${*:3}"
}

tar -C "$work/share" --transform "s|^drover|$release|S" \
    -cf "$work/$release.tar.gz" drover
for machine in n1 n2; do
	add_machine $machine
	ln "$work/$release.tar.gz" "$work/$machine/root/srv"
	# Only its version distinguishes this from the test build.
	put $machine /srv/$older/sbin/droverd '#!/bin/sh' 'echo droverd 0.6.0'
	on $machine chmod +x /srv/$older/sbin/droverd
	on $machine cp /srv/share/drover/install /srv/$older
	on $machine touch /srv/$older.tar.gz
done
start backend on n2 /srv/share/mock-backend -m llama3 11434
start receiver nsenter --net="$work/n1/net" python3 \
    "$DROVER_SOURCE/tests/mock/serve" webhook "$work/port" "$work/alerts.log"
await 60 "the receiver" test -s "$work/port"
receiver=http://127.0.0.1:$(cat "$work/port")

refused 'invalid --webhook' n1 /srv/share/drover/install --webhook nonsense
refused 'invalid --cluster' n1 /srv/share/drover/install --cluster 'a b'
! on n1 test -e /opt/drover || fail "a refused installation made changes"

step 1 n1
token=$(grep -o 'drover1\.[^ ]*' "$work/step.log")
step 2 n2
step 3 n1
[ "$count" -le 6 ] || fail "with building and copying, that is over 8 commands"
grep -q '^n2 ' "$work/step.log" || fail "n2 is not listed"
grep -qi test "$work/alerts.log" || fail "no test alert"
await 120 "the model of n2" output_has llama3 on n1 \
    curl -s 127.0.0.1:11435/api/tags
step 4 n1
grep -q '"done":true' "$work/step.log" || fail "no response in step 4"
await 120 "n2 to become a standby" has n1 nodes \
    '.nodes | any(.name == "n2" and .role == "standby")'
step 5 n2
await 120 "an alert about n2" grep drover-node-down "$work/alerts.log"
on n2 systemctl start droverd

echo "step 1 can be repeated"
step 1 n1
[ "$(on n1 grep -c webhook /etc/drover/drover.conf)" = 1 ] ||
    fail "the receiver was added twice"
refused 'already has a notify list' n1 /srv/$release/install \
    --webhook "$receiver/other"
refused 'has not joined' n2 /srv/$release/install --join nonsense
await 120 "n2 to return" has n1 nodes '.nodes | all(.state == "up")'

refused 'needs at least version' n1 /srv/$older/install
refused 'its only voter' n1 /opt/drover/uninstall --purge
on n1 droverctl cluster role n1 plain
await 120 "the uninstallation" on n1 /opt/drover/uninstall --purge
await 60 "n2 to accept commands alone" on n2 droverctl note cluster alone
