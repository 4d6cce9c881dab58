#!/bin/bash
# An idle backend is stopped, stays listed, and is started by a request.  A hold
# keeps it awake, and a failed start is a fault.  systemctl is a mock.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/healing-library.sh"
time_scale 10

router=127.0.0.1:$((port_base + 3))
cleanup_test() {
	kill_marked "DROVER_TEST=$work"
}
mkdir "$work/path"
cat >"$work/server" <<END
#!/bin/sh
[ ! -e "$work/broken" ] || exit 1
echo \$\$ >"$work/\$1.pid"
DROVER_TEST="$work" exec "$DROVER_BUILD/tests/mock-backend" "\$2"
END
cat >"$work/path/systemctl" <<END
#!/bin/sh
case "\$2 \$3 \$4" in
"start -- two.service")
	setsid "$work/server" two $((port_base + 2)) >/dev/null 2>&1 & ;;
"stop -- two.service") kill "\$(cat "$work/two.pid")" ;;
*) exit 1 ;;
esac
END
chmod +x "$work/server" "$work/path/systemctl"
PATH=$work/path:$PATH
cat >"$work/drover.conf" <<END
node:
  name: n1
collect:
  interval: 200ms
backend:
  discover: false
  probe_interval: 200ms
router:
  listen: $router
  peers: ""
backends:
  - name: one
    url: http://127.0.0.1:$((port_base + 1))
    command: $work/server one $((port_base + 1))
    idle_stop: 1s
  - name: two
    url: http://127.0.0.1:$((port_base + 2))
    unit: two.service
    idle_stop: 1s
END

is_stopped() {
	backend_is asleep "$1" && gone "$(cat "$work/$1.pid")"
}
chat() {
	curl -sS --noproxy '*' --max-time 60 -o "$work/response" \
	    -w '%{http_code}' "$router/v1/chat/completions" \
	    -d "{\"model\": \"$model\", \"max_tokens\": 2,
	    \"messages\": [{\"role\": \"user\", \"content\": \"hi\"}]}"
}

sed '/unit:/d' "$work/drover.conf" >"$work/bad.conf"
! "$bin/droverd" -n -f "$work/bad.conf" 2>"$work/bad.err" ||
    fail "idle_stop was accepted without a way to start the backend"
grep 'backends\[1\].idle_stop: ' "$work/bad.err"

# The unit is not running, so it is started once to list its models.
launch
await "one to be stopped" is_stopped one
await "two to be stopped" is_stopped two
model=$(curl -fsS --noproxy '*' "$router/v1/models" | jq -er '.data[0].id')
curl -fsS --noproxy '*' "$router/api/tags" | jq -e '.models | length == 1 and
    (.[0].modified_at | startswith("1970") | not)'
curl -fsS --noproxy '*' "$router/api/show" -d "{\"model\": \"$model\"}" |
    jq -e .capabilities
"$bin/drover" -d "$work/run" --once -s nodes >"$work/screen"
grep asleep "$work/screen" || fail "$(cat "$work/screen")"

"$ctl" hold n1 --for 1h -r "a test"
[ "$(chat)" = 200 ] || fail "$(cat "$work/response")"
is_stopped one || is_stopped two || fail "one request started both backends"
output_lacks -E 'backend\.|model\.' "$ctl" faults || fail "a fault was raised"

# The held backend stays up while the other is woken by a reload.
sed -i '$d' "$work/drover.conf"
"$ctl" config reload
await "two to be started" backend_is up two
backend_is up one || fail "a held backend was stopped"
"$ctl" release "$("$ctl" -j holds | jq '.holds[0].id')" -r "a test"
await "one to be stopped again" is_stopped one

touch "$work/broken"
kill "$(cat "$work/two.pid")"
await "two to be down" backend_is down two
[ "$(chat)" = 503 ] || fail "$(cat "$work/response")"
await "a fault" fault backend.crash '.ended == 0 or .ended == null' n1/one
"$ctl" events | grep 'backend.wake failed: the server exited immediately'
finish
