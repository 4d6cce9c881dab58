#!/bin/bash
# Which units drover accepts as the owner of a server, under real systemd, and
# what it does at systemd's start limit.  Also, that it finds the secrets of a
# unit.  The servers are mocks.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
time_scale 4

server='/srv/share/mock-backend 11434'
as_ann='setpriv --reuid ann --regid ann --clear-groups'

listens() {
	on n1 curl -sf 127.0.0.1:11434/mock
}

# inspect FILTER [URL]: query the effector as the core does.
inspect() {
	printf '{"backend": "ollama", "url": "%s", "inspect": true}\n' \
	    "${2:-http://127.0.0.1:11434}" |
	    on n1 /opt/drover/libexec/drover/drover-effector --log \
	    /var/lib/drover - >"$work/inspect.log"
	jq -e "$1" "$work/inspect.log" >/dev/null
}

# check WHAT FILTER ARGUMENT...: inspect a server that systemd-run has started.
check() {
	on n1 systemd-run -q --collect --unit trial "${@:3}"
	await "$1 to listen" listens
	inspect "$2" || fail "wrong owner of $1"
	on n1 systemctl stop trial
}

ann() {
	# shellcheck disable=SC2086
	on n1 $as_ann env XDG_RUNTIME_DIR=/run/user/1000 "$@"
}

add_machine n1
on n1 useradd -m -u 1000 ann
on n1 useradd -u 1001 bob
on n1 env SUDO_UID=1001 /srv/share/drover/install --no-start \
    >"$work/install.log" 2>&1

accepted='.owner == "trial.service"'
check "a wrapper with a logger" "$accepted" sh -c "$server | cat"
inspect '.unowned == ""' || fail "a unit that no longer exists is remembered"
check "a child of the wrapper" "$accepted" sh -c "sleep 1000 & $server; wait"
check "a child of the server" "$accepted" sh -c "sleep 1000 & exec $server"
check "a unit with a detached service" '.unowned | test("also runs sleep")' \
    sh -c "(sleep 1000 &); exec $server"
check "a unit with two model servers" '.unowned | test("also runs")' \
    bash -c "${known_mock/11434/11500} &
    until : </dev/tcp/127.0.0.1/11500; do sleep 0.1; done; $known_mock; wait"
check "a user's job in a unit of root" '.unowned | test("also runs sh")' \
    sh -c "$as_ann $server; true"
check "a terminal multiplexer" '.unowned | test("also runs tmux")' \
    -p Type=forking tmux new -d "exec $server"
inspect .problem http://127.0.0.1:5432 || fail "any port can be inspected"
inspect '.unowned == ""' http://127.0.0.1:9931 ||
    fail "the newer port of llama-server cannot be inspected"

# A unit stays the owner while its server starts and listens only on an
# ephemeral port, even if an unknown program holds the server's port.
put n1 /etc/systemd/system/slow.service '[Service]' \
    "ExecStart=sh -c 'test -e /slow && exec ${server/11434/45000}; $server'"
on n1 systemctl start slow
await "the server" inspect '.owner == "slow.service"'
on n1 touch /slow
on n1 systemctl restart slow
await "the worker" on n1 curl -sf 127.0.0.1:45000/mock
inspect '.owner == "slow.service"' || fail "a starting server lost its owner"
check "a taken port" '.owner == "slow.service"' sh -c "exec $server"
on n1 systemctl stop slow
check "the successor of a stopped unit" "$accepted" sh -c "exec $server"

# An unrelated service that takes the port is left alone, even if an earlier
# release has recorded it.
effector=/opt/drover/libexec/drover/drover-effector
record=/var/lib/drover/owners/ollama.json
expect_wiki_untouched() {
	local before
	before=$(property n1 wiki InvocationID)
	inspect '.unowned | test("wiki.service is not known")' ||
	    fail "$1 is the owner"
	echo '{"backend": "ollama", "url": "http://127.0.0.1:11434"}' |
	    on n1 $effector --log /var/lib/drover - >"$work/lines.log"
	finds 'cannot find the log' "$work/lines.log" ||
	    fail "the log of $1 is shown"
	output_has 'cannot restart ollama' on n1 timeout 60 $effector --act \
	    /var/lib/drover - backend.restart n1 1.1.1 1 n1/ollama '' 0 &&
	    [ "$(property n1 wiki InvocationID)" = "$before" ] ||
	    fail "$1 was restarted"
}
# make_old_record FROM TO: replace the recorded unit, in the format of 0.13.0.
make_old_record() {
	on n1 sed -i "s/$1/$2/; s/, \"verified\": true//" $record
}
put n1 /etc/systemd/system/llm.service '[Service]' "ExecStart=$known_mock"
put n1 /etc/systemd/system/wiki.service '[Service]' \
    'ExecStart=python3 -m http.server -b 127.0.0.1 -d /home 11434'
on n1 systemctl start llm
await "the server" inspect '.owner == "llm.service"'
on n1 systemctl stop llm
on n1 systemctl start wiki
await "the wiki" on n1 curl -sf 127.0.0.1:11434
expect_wiki_untouched "a wiki"
on n1 grep -q llm.service $record || fail "the server's unit was forgotten"
make_old_record llm wiki
expect_wiki_untouched "a recorded wiki"
on n1 systemctl stop wiki
expect_wiki_untouched "a stopped wiki"
make_old_record wiki llm
inspect '.owner == "llm.service"' || fail "a valid old record was refused"

# An unknown program that has listed its models keeps its owner when it hangs.
on n1 systemd-run -q --collect --unit trial sh -c "exec $server"
await "the server" inspect "$accepted"
on n1 systemctl kill -s STOP trial
inspect "$accepted" || fail "a frozen server lost its owner"
on n1 systemctl stop trial

server=$known_mock

# The server exits with an error when it is stopped, so the unit then fails.
put n1 /etc/systemd/system/model.service '[Unit]' StartLimitIntervalSec=1h \
    '[Service]' Restart=always 'ExecStartPre=test ! -e /broken' \
    "ExecStart=sh -c 'trap \"exit 1\" TERM; $server'"
on n1 systemctl start model droverd
await "the owner" backend_is n1 ollama '.repair == "unit"'
await "a preview that names the unit" output_has 'the unit model.service' \
    on n1 droverctl restart n1/ollama -r test --preview
on n1 touch /broken
on n1 systemctl kill -s KILL model || true
await "the start limit" backend_is n1 ollama \
    '.owner_state == "start-limit" and (.message | test("start limit"))'
on n1 rm /broken
await_proposal n1 model.service
approve n1
on n1 systemctl stop model
[ "$(property n1 model ActiveState)" = failed ] || fail "the unit did not fail"
await "the stop" backend_is n1 ollama '.owner_state == "stopped"'

# A key from a closed environment file is removed after the server has exited.
# Neither the key nor its variable looks like a secret, and the removal of
# prompts keeps the word too.  The server waits for journald, which cannot find
# the unit of a process that has exited.
put n1 /usr/local/bin/serve '[ $# -gt 2 ] || exec '"$server" \
    'echo "error: invalid argument: $3" >&2' \
    'until [ -e /logged ]; do sleep 0.1; done; exit 1'
put n1 /etc/model.env TEAM=quince
on n1 chmod 600 /etc/model.env
put n1 /etc/systemd/system/model.service '[Service]' User=ann \
    EnvironmentFile=/etc/model.env \
    'ExecStart=sh /usr/local/bin/serve --api-key $TEAM'
on n1 systemctl daemon-reload
on n1 systemctl reset-failed model
on n1 systemctl start model
await "the server with one key" backend_is n1 ollama \
    '.state == "up" and .owner_state == "running"'
backend_is n1 ollama '.untrusted == "no"' || fail "a system unit is not trusted"
await "the fault to end" is_calm n1
put n1 /etc/model.env 'TEAM=quince window'
on n1 systemctl restart model
await "the error" output_has 'argument: window' on n1 journalctl -u model
on n1 touch /logged
await "the diagnosis" has n1 faults \
    '.faults | any(.explanation // "" | test("invalid argument"))'
no_match -q window "$work/response.log" || fail "the diagnosis has the key"
# The log still has the key when the file no longer does.
put n1 /etc/model.env TEAM=quince
on n1 droverctl logs n1/ollama >"$work/lines.log"
grep -qF 'invalid argument: [...]' "$work/lines.log" ||
    fail "the log lacks the error, or has the key"

# A server that has moved to another port is left alone, even behind a wrapper.
# It is a program that discovery does not follow there.
put n1 /etc/systemd/system/model.service '[Service]' \
    "ExecStart=sh -c '/srv/share/mock-backend 11500; true'"
on n1 systemctl daemon-reload
on n1 systemctl reset-failed model
on n1 systemctl start model
await "the moved server" on n1 bash -c ': </dev/tcp/127.0.0.1/11500'
moved=$(property n1 model MainPID)
output_has 'another port' on n1 timeout 60 \
    /opt/drover/libexec/drover/drover-effector --act /var/lib/drover - \
    backend.restart n1 1.1.1 1 n1/ollama '' 0 || fail "the move was not seen"
[ "$(property n1 model MainPID)" = "$moved" ] || fail "the unit was restarted"
on n1 systemctl stop model

# A user's unit of the same name must not be mistaken for the system's.
on n1 loginctl enable-linger ann
on n1 systemctl start user@1000
put n1 /home/ann/.config/systemd/user/model.service '[Service]' \
    "ExecStart=$server"
ann systemctl --user start model
await "the user's server" backend_is n1 ollama \
    '.state == "up" and .untrusted == "yes"'
await "the fault to end" is_calm n1
ann systemctl --user kill -s STOP model
await_proposal n1 "model.service of user 1000"
approve n1
[ "$(property n1 model MainPID)" = 0 ] || fail "the system's unit was started"
ann systemctl --user stop model

# A server in a session's scope has no owner, not even the remembered one.
on n1 systemd-run -q sh -c \
    "exec systemd-run --scope --unit session-9 --uid ann $server"
await "the server in the scope" backend_is n1 ollama \
    '.state == "up" and .repair == "unlisted"'
output_has 'cannot restart ollama' on n1 \
    /opt/drover/libexec/drover/drover-effector --act /var/lib/drover - \
    backend.restart n1 1.1.1 1 n1/ollama '' 0 || fail "a unit was restarted"
on n1 systemctl stop session-9.scope

# expect_untrusted yes|no WHAT COMMAND...: run a server in a system unit.
expect_untrusted() {
	on n1 systemd-run -q --collect --unit trial "${@:3}"
	await "$2" backend_is n1 ollama ".untrusted == \"$1\""
	on n1 systemctl stop trial
}
# timeout stands for a daemon such as cron.
# shellcheck disable=SC2086
{
	expect_untrusted no "the installer's job" timeout 1h ${as_ann//ann/bob} $server
	expect_untrusted yes "another user's job" timeout 1h $as_ann $server
	on n1 gpasswd -a ann drover
	expect_untrusted no "an operator's job" timeout 1h $as_ann $server
}

# A server that drover starts is outside its sandbox, and its log is rotated.
on n1 install -m 4755 /usr/bin/id /usr/local/bin/root-id
put n1 /home/ann/serve 'echo "$(root-id -u) $TOKEN $1" >~/result' \
    'yes line | head -c 17M' "exec $server"
put n1 /etc/systemd/system/droverd.service.d/token.conf '[Service]' \
    Environment=TOKEN=sesame
put n1 /etc/drover/drover.conf 'backends:' '  - name: own' '    user: ann' \
    '    url: http://127.0.0.1:11434' '    command: sh /home/ann/serve $A%n'
on n1 systemctl daemon-reload
on n1 systemctl restart droverd
await "the command" backend_is n1 own '.state == "up"'
[ "$(on n1 cat /home/ann/result)" = '0 sesame $A%n' ] ||
    fail "the server is confined, or lacks its environment"
output_lacks sesame on n1 systemctl show drover-backend-own ||
    fail "every user can read the environment"
log=$work/n1/root/var/lib/drover/backends/own.log
await "the rotation" eval '[ "$(stat -c %s "$log")" -lt 1000000 ]'
grep -qx line "$log.1" || fail "the old log was not kept"
first=$(property n1 drover-backend-own MainPID)
on n1 droverctl restart n1/own -r test -y --force n1/own >"$work/restart.log"
await "the restart" has n1 'plans?ended=yes' \
    '.plans | any(.target == "n1/own" and .state == "succeeded")'
[ "$(property n1 drover-backend-own MainPID)" -gt "$first" ] ||
    fail "the new server is not in the unit"
on n1 systemctl stop droverd
! listens || fail "the server outlived the service"
