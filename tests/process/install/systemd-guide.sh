#!/bin/bash
# Follow the numbered steps of the guide with the test build, beside the tarball
# of another version.  Then try a downgrade, and uninstall the only voter.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/guide-library.sh"
time_scale 4

release=drover-9.9.9-linux-test
older=drover-0.6.0-linux-test

# step NUMBER MACHINE: run the commands of a step of the guide.
step() {
	local commands
	commands=$(guide_step "$1" "$receiver" "${token-}")
	[ -n "$commands" ] || fail "the guide has no step $1"
	count=$((${count:-0} + $(grep -cv '\\$' <<<"$commands")))
	on "$2" bash -ec "cd /srv/clone; $commands" >"$work/step.log" 2>&1 \
	    </dev/null || fail "step $1 on $2"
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
	make_clone "$work/$machine/root/srv/clone" "$work/$release.tar.gz"
	# Only its version distinguishes this from the test build.
	put $machine /srv/$older/sbin/droverd '#!/bin/sh' 'echo droverd 0.6.0'
	on $machine chmod +x /srv/$older/sbin/droverd
	on $machine cp /srv/share/drover/install /srv/$older
	on $machine touch /srv/clone/build/packages/$older.tar.gz
done
start first-backend on n1 /srv/share/mock-backend -m qwen3 11434
start backend on n2 /srv/share/mock-backend -m llama3 11434
start receiver nsenter --net="$work/n1/net" python3 \
    "$DROVER_SOURCE/tests/mock/serve" webhook "$work/port" "$work/alerts.log"
await "the receiver" test -s "$work/port"
receiver=http://127.0.0.1:$(cat "$work/port")

refused 'invalid --webhook' n1 /srv/share/drover/install --webhook nonsense
refused 'invalid --cluster' n1 /srv/share/drover/install --cluster 'a b'
! on n1 test -e /opt/drover || fail "a refused installation made changes"

step 1 n1
[ "$count" = 1 ] || fail "the installation takes more than one command"
on n1 diff -r -x installed /srv/share/drover /opt/drover ||
    fail "the installation differs from the tarball"
droverd=$(property n1 droverd MainPID)
await "the server of n1" backend_is n1 ollama '.state == "up"'
step 2 n1
grep -q ollama "$work/step.log" || fail "the server is not listed"
conf=/etc/drover/drover.conf
put n1 $conf 'log: {level: info}'
on n1 chmod 644 $conf
exec {reader}<"$work/n1/root$conf"
step 3 n1
[ "$(on n1 stat -c %a $conf)" = 600 ] &&
    output_lacks webhook cat <&"$reader" || fail "other users can read the URL"
await "the receiver to be listed" output_has alerts on n1 droverctl notify
step 4 n1
grep -qi test "$work/alerts.log" || fail "no test alert"
step 5 n1
token=$(grep -o 'drover1\.[^ ]*' "$work/step.log")
grep -q -- --plain "$work/step.log" || fail "--plain is not offered"
no_match -E -- '--join drover1|http:' "$work/step.log" ||
    fail "a secret is part of the suggested command"
step 6 n2
[ "$count" -le 8 ] || fail "a cluster with alerts takes over 8 commands"
await_within 120 "the model of n2" output_has llama3 on n1 \
    curl -s 127.0.0.1:11435/api/tags
step 7 n1
grep -q '^n2 ' "$work/step.log" || fail "n2 is not listed"
grep -q '"done":true' "$work/step.log" || fail "no response in step 7"
await_within 120 "n2 to become a standby" has n1 nodes \
    '.nodes | any(.name == "n2" and .role == "standby")'
step 8 n2
await_within 120 "an alert about n2" grep drover-node-down "$work/alerts.log"
on n2 systemctl start droverd

echo "the installer's steps can be repeated"
step 3 n1
step 5 n1
[ "$(on n1 grep -c webhook /etc/drover/drover.conf)" = 1 ] ||
    fail "the receiver was added twice"
refused 'already has a notify list' n1 /srv/clone/quickstart --install \
    --webhook "$receiver/other"
refused 'has not joined' n2 /srv/share/drover/install --join nonsense
await_within 120 "n2 to return" has n1 nodes '.nodes | all(.state == "up")'

echo "a reload applies the guide's list of servers"
sed -n '/^    backends:/,/^$/s/^    //p' "$DROVER_SOURCE/docs/getting-started.md" |
    sed 's/name: ollama/name: listed/' >>"$work/n1/root/etc/drover/drover.conf"
on n1 droverctl config reload
await "the listed server" backend_is n1 listed '.state == "up"'
[ "$(property n1 droverd MainPID)" = "$droverd" ] || fail "droverd was restarted"
[ "$(on n1 cat /srv/clone/builds)" = tarball ] || fail "the build was repeated"

refused 'needs at least version' n1 /srv/$older/install
refused 'its only voter' n1 /opt/drover/uninstall --purge
on n1 droverctl cluster role n1 plain
await_within 120 "the uninstallation" on n1 /opt/drover/uninstall
on n1 test -e /var/lib/drover/usage.db || fail "the state was not kept"
on n1 /opt/drover/uninstall --purge
[ -z "$(on n1 find /etc /opt /var/lib -maxdepth 1 -name drover)" ] ||
    fail "the purge left files"
await "n2 to accept commands alone" on n2 droverctl note cluster alone
