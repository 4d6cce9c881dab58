#!/bin/bash
# A backend that exits right after its start can be started again without
# waiting for minutes.  While the earlier plan blocks that, the error says how
# to end the plan.
. "$(dirname "$0")/../lib/library.sh"
command -v ss >/dev/null || skip "ss is not installed"

port=$(free_port)
cat >"$work/server" <<END
#!/bin/sh
exec python3 "$mock_program" ollama $port m1-1
END
chmod +x "$work/server"
mkdir -m 0700 "$work/run" "$work/state"
printf '%s\n' 'node:' '  name: n1' 'router:' '  listen: ""' 'backend:' '  discover: false' \
    'policies:' '  - name: none' '    class: "*"' '    stage: observe' \
    'backends:' '  - name: one' "    url: http://127.0.0.1:$port" \
    "    command: $work/server" >"$work/drover.conf"
# By default, a plan succeeds once its server has been up for 5 s, which a busy
# machine may need to kill the server.
echo 'fault_tolerance: {self_healing: {monitoring_interval: 20s}}' \
    >>"$work/drover.conf"
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}
# end: wait until the server is up, and kill it.
end() {
	await "the backend is up" output_has ' up ' ctl backends
	kill -KILL "$(ss -Hltnp "sport = :$port" |
	    sed -n 's/.*pid=\([0-9]*\).*/\1/p')"
	await "the backend is down" output_has ' down ' ctl backends
}

end
ctl start n1/one -r 'it died' >"$work/first" || fail "$(cat "$work/first")"
id=$(sed -n 's/^plan \([0-9]*\) .*/\1/p' "$work/first")
# If the server exited before the step saw it respond, the plan would fail at
# once.
await "the plan's steps have run" output_has "^$id .*verifying" ctl plans
end
rc=0
ctl start n1/one -r 'it died again' >"$work/second" 2>&1 || rc=$?
[ "$rc" -eq 3 ] && grep -q "plan $id; stop it with droverctl rollback $id.*3027" \
    "$work/second" || fail "$rc, $(cat "$work/second")"
ctl why "$id" >"$work/why" || fail "droverctl why failed: $(cat "$work/why")"
grep -q ", not caused by a fault: 'it died'" "$work/why" ||
    fail "$(cat "$work/why")"
sed -i /^fault_tolerance/d "$work/drover.conf"
ctl config reload >"$work/reload.log" 2>&1 || fail "cannot reload"
await "the plan has failed" output_has "^$id .*\(failed\|rolled-back\)" \
    ctl plans --ended
ctl start n1/one -r 'it died again' >"$work/third" || fail "$(cat "$work/third")"
await "the backend is up" output_has ' up ' ctl backends
