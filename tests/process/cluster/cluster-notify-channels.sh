#!/bin/bash
# One node notifies a real Alertmanager, SMTP servers, a heartbeat monitor and a
# mock of PagerDuty.  Failures are reported without revealing secrets.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

command -v prometheus-alertmanager >/dev/null ||
    skip "prometheus-alertmanager is not installed"
/usr/bin/python3 -c 'import aiosmtpd' || skip "aiosmtpd is not installed"
time_scale 10
manager=127.0.0.1:$((port_base + 9))
smtp=$((port_base + 13))

start_manager() {
	start manager prometheus-alertmanager --config.file="$work/am.yml" \
	    --storage.path="$work/am" --cluster.listen-address= \
	    --web.listen-address="$manager"
	manager_pid=$last
	await "Alertmanager to start" curl -sf "$manager/-/ready"
}
start_models() {
	mock_server models ollama $((port_base + 12)) m1-1
	models=$last
}
# firing COUNT: Alertmanager has that many alerts for the backend.
firing() {
	curl -sf "$manager/api/v2/alerts" | jq -e "map(select(.labels.alertname
	    == \"backend.crash\")) | length == $1"
}
# keys ACTION CLASS: print the keys of the matching PagerDuty events.
keys() {
	sed -n 's|^/pd ||p' "$work/seen" | jq -r "select(.event_action == \"$1\"
	    and .payload.class == \"$2\") | .dedup_key" | sort -u
}
resolved() {
	[ -n "$(keys trigger "$1")" ] &&
	    [ "$(keys trigger "$1")" = "$(keys resolve "$1")" ]
}
passes() {
	ctl n1 notify test "$1" >"$work/out" 2>&1 ||
	    fail "the test of $1 failed: $(cat "$work/out")"
}
fails() {
	local status=0
	ctl n1 notify test "$1" >"$work/out" 2>&1 || status=$?
	if [ $status != 1 ] || ! grep -q "^$1 .*$2" "$work/out"; then
		fail "the test of $1 exited with $status: $(cat "$work/out")"
	fi
}
refuses() {
	echo "notify: [{name: m, mail: a@b, $1}]" >"$work/bad.conf"
	output_has "$2" "$bin/droverd" -n -f "$work/bad.conf" ||
	    fail "droverd -n did not refuse $1"
}

refuses 'smtp: "mail:25"' 'must begin with smtp://'
refuses 'smtp: "smtp://u:p@h"' 'contains credentials'
refuses 'smtp: "smtp://h"' 'mail and from must be set'
login='smtp: "smtp://h", from: a@b, login: u, password_file: /missing'
refuses "$login" 'password_file: "/missing" cannot be read'
refuses "$login, starttls: false" 'requires TLS'
[ -e /usr/sbin/sendmail ] || refuses 'delay: 1s' 'sendmail is missing'

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
    -subj /CN=mail -addext subjectAltName=IP:127.0.0.1 \
    -keyout "$work/mail.key" -out "$work/mail.pem" 2>/dev/null
echo 'open sesame' >"$work/password"
echo SECRET >"$work/key"
printf 'route: {receiver: r}\nreceivers: [{name: r}]\n' >"$work/am.yml"
start mail /usr/bin/python3 "$tests/helpers/mail-server.py" "$work" $smtp
start receiver python3 "$mock_program" webhook "$work/port" \
    "$work/seen"
start_manager
start_models
await "the receiver to start" test -e "$work/port"
await "the mail server to start" grep -q ready "$work/mail.log"
hook=http://127.0.0.1:$(cat "$work/port")
from='from: "Drover <drover@example.org>", delay: 0s'
trusted="$from, ca: $work/mail.pem"
tested='mail: a@example.org, class: disk.full'
starttls="smtp: 'smtp://127.0.0.1:$((smtp + 1))', login: ann"
configure n1 "backends: [{name: only, url: 'http://127.0.0.1:$((port_base +
    12))'}]" "fault_tolerance: {self_healing: {enabled: false}}" "notify:" \
    "- {name: am, webhook: 'http://$manager/api/v2/alerts'," \
    "   form: alertmanager, delay: 0s}" \
    "- {name: pd, webhook: '$hook/pd', form: pagerduty, delay: 0s," \
    "   key_file: $work/key}" \
    "- {name: beat, webhook: '$hook/SECRET', form: heartbeat, repeat: 2s}" \
    "- {name: login, $starttls, $trusted, password_file: $work/password," \
    "   mail: 'Ann <a@example.org>, nobody@example.org, b@example.org'}" \
    "- {name: wrong, $starttls, $trusted, password_file: $work/key, $tested}" \
    "- {name: tls, smtp: 'smtps://127.0.0.1:$((smtp + 2))', $trusted," \
    "   $tested}" \
    "- {name: untrusted, smtp: 'smtps://127.0.0.1:$((smtp + 2))', $from," \
    "   $tested}" \
    "- {name: plain, smtp: 'smtp://127.0.0.1:$smtp', starttls: false," \
    "   $from, $tested}" \
    "- {name: stripped, smtp: 'smtp://127.0.0.1:$smtp', $from, $tested}"
run_node n1
await "a heartbeat" grep -q '^/SECRET' "$work/seen"

passes tls
passes plain
fails wrong 'Login denied; check login'
: >"$work/key"
fails wrong 'it is empty'
echo SECRET >"$work/key"
fails untrusted 'certificate.*set ca'
fails stripped 'STARTTLS.*check the scheme'
fails login 550
passes am
passes pd
resolved test || fail "the test incident is open: $(cat "$work/seen")"

await "the backend to be up" has n1 backends 'any(.backends[]; .state == "up")'
kill -KILL "$models"
await "the alert" firing 1
await "mail to the valid addresses" grep -qx \
    'drover@example.org to a@example.org b@example.org' "$work/mail"
await "the audit entry of the incident" has n1 audit \
    'any(.audit[]; .new | startswith("pd: open"))'

# Alertmanager forgets its alerts when it restarts.
kill -KILL "$manager_pid"
await "Alertmanager to exit" gone "$manager_pid"
start_manager
await "the alert to be sent again" firing 1

touch "$work/seen.closed"
fails beat '503: Cannot serve'
{ ctl n1 notify; ctl n1 config; ctl n1 audit; } >"$work/shown"
grep -q 'pagerduty 127\.0\.0\.1' "$work/shown" ||
    fail "the list of receivers does not show the form"
no_match SECRET "$work/shown" "$work/n1.log" || fail "a secret is shown"

# The fault ends while the receiver is down, and after a restart.
stop_node n1
start_models
run_node n1
await_within 90 "the alert to be resolved" firing 0
rm "$work/seen.closed"
await_within 90 "the incident to be resolved" resolved backend.crash
