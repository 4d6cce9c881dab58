# droverctl reports every error in one line, with an exit status that identifies
# the kind of error.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/ctl-library.sh"

# Usage errors.
ends 64 "$ctl"
complains 'no verb was given'
ends 64 "$ctl" dance
complains 'dance: no such verb'
ends 64 "$ctl" nod
complains 'nod: ambiguous verb; could be nodes, node'
ends 64 "$ctl" node
complains 'node: too few arguments; expected name'
ends 64 "$ctl" nodes n1
complains 'nodes takes no argument'
ends 64 "$ctl" -f nodes
complains '-f cannot be used with nodes'
ends 64 "$ctl" -t 0 nodes
complains 'invalid timeout "0": expected 0.1'
ends 64 "$ctl" -s x events
complains '-s "x" is not a whole number'
ends 64 "$ctl" --jason nodes
complains '--jason: no such option'
ends 0 "$ctl" --help
has '^usage: droverctl'
ends 0 "$ctl" drain n1 --help
has '^usage: .* drain name'
ends 64 "$ctl" usage --csv -j
complains 'cannot be combined'
ends 64 "$ctl" rollout all --version 2
complains 'did you mean --to'
ends 64 "$ctl" -c localhost restore none --state-directory "$work/none"
complains 'runs locally'
ends 0 "$ctl" help image
has 'GET /api/v1/image'
ends 0 "$ctl" help incident
has '^usage: .* incident export'
has '^usage: .* incident report'
ends 64 "$ctl" incident export F1 --file -
complains 'cannot export to standard output'
ends 64 "$ctl" help incident dance
ends 64 "$ctl" help dance
complains 'no such verb'

# A model server's address is not what these programs expect.
ends 64 "$ctl" localhost:11434
complains 'no such verb; .*droverctl host add'
ends 64 "$ctl" -c http://localhost:11434 nodes
complains 'HOST:PORT of droverd; .*droverctl host add'
ends 69 "$ctl" -d localhost:11434 nodes
complains 'no such directory; .*droverctl host add'
for words in localhost localhost:11434 http://gpu:11434 '-d gpu:11434' \
    '-c http://gpu:11434'; do
	# shellcheck disable=SC2086
	ends 64 "$bin/drover" $words
	complains 'droverctl host add NAME HOST:PORT'
done

# droverd is not running.
ends 69 "$ctl" nodes
complains 'core.sock: no such socket; start droverd'
ends 69 "$ctl" -d "$work/nowhere" nodes
complains 'nowhere: No such file'
touch "$work/file"
ends 69 "$ctl" -d "$work/file" nodes
complains 'file: not a directory'
ends 69 "$ctl" -d "$run" nodes
complains 'is this the runtime directory'
touch "$run/core.sock"
ends 69 "$ctl" nodes
complains 'droverd is no longer running'
rm "$run/core.sock"
long=$work/$(printf '%0110d' 0)
mkdir "$long"
touch "$long/core.sock"
ends 64 "$ctl" -d "$long" nodes
complains 'longer than 107 bytes'

start_server

# The user has no permission for the socket, and then for the directory.
as_another=
if [ "$(id -u)" -eq 0 ]; then
	as_another="setpriv --reuid 65534 --regid 65534 --clear-groups"
	chmod 0755 "$work" "$run"
fi
if $as_another "$ctl" -V >/dev/null 2>&1; then
	chmod 0 "$run/core.sock"
	ends 77 $as_another "$ctl" nodes
	complains 'permission denied'
	chmod 0600 "$run/core.sock"
	chmod 0 "$run"
	ends 77 $as_another "$ctl" nodes
	complains 'Permission denied'
	ends 77 $as_another "$ctl" -d "$run" nodes
	complains 'Permission denied'
	chmod 0700 "$run"
fi
# The service's runtime directory is closed to users outside its group.
if [ -n "$as_another" ] && $as_another "$ctl" -V >/dev/null 2>&1 &&
    unshare -m true 2>/dev/null; then
	# outside PROGRAM...
	outside() {
		# shellcheck disable=SC2016	# the inner shell expands it
		if unshare -m env -u DROVER_RUNTIME_DIRECTORY sh -c '
		    mount -t tmpfs drover /run && mkdir -m 0750 /run/drover &&
		    chgrp daemon /run/drover && exec "$@"' sh \
		    $as_another "$@" 2>"$work/err"; then
			fail "$1: access was not denied"
		fi
	}

	for program in "droverctl nodes" droverstat; do
		outside "$bin"/$program
		complains 'only group daemon has .*sudo usermod -aG daemon'
	done
	outside "$ctl" doctor >"$work/out"
	has 'fix: repeat the command with sudo'
	# libdrover reports a missing segment, so that its users keep waiting.
	outside "$DROVER_BUILD/tests/example-nodes"
	complains 'core.seg: No such file'
fi

# Invalid responses.
ends 76 "$ctl" nodes
complains 'closed without a response'
printf 'SSH-2.0-mole\r\n' | raw api/v1/nodes
ends 76 "$ctl" nodes
complains 'invalid response'
printf 'HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{' | raw api/v1/nodes
ends 76 "$ctl" nodes
complains 'truncated'
answer api/v1/nodes 200 '{"nodes":'
ends 76 "$ctl" nodes
complains 'not valid JSON'
answer api/v1/nodes 404 ''
ends 4 "$ctl" nodes
complains 'HTTP status 404 without a reply code'
printf 'HTTP/1.1 302 Found\r\nLocation: http://localhost/x\r\n%s\r\n\r\n' \
    'Content-Length: 0' | raw api/v1/nodes
ends 76 "$ctl" nodes
complains 'HTTP status 302'
printf 'HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{' | raw api/v1/hang
ends 75 "$ctl" -t 0.2 api get hang
complains 'no complete response within 0.2 s'

# For a refusal, the exit status is the first digit of the reply code.
rm "$work/answers/api/v1/nodes"
for number in 3001 4021 5003; do
	answer api/v1/nodes/n1 409 "{\"reply\":{\"number\":$number,
\"name\":\"X\",\"text\":\"it\\u001b[2J\",\"detail\":\"n1\"}}"
	ends "${number%???}" "$ctl" node n1
	complains "^droverctl: it.*\[2J: n1.* ($number X)\$"
	no_match -q "$(printf '\033')" "$work/err" ||
	    fail "the error contains an escape character"
	[ ! -s "$work/out" ] || fail "a refusal was printed on standard output"
	ends "${number%???}" "$ctl" -j node n1
	has "\"number\":$number"
done

# Names are percent-encoded and cannot break the request line.
ends 76 "$ctl" node '../a b%'
grep -qx 'GET /api/v1/nodes/..%2Fa%20b%25' "$work/server.log" ||
    fail "the name was not URL-encoded: $(cat "$work/server.log")"
ends 64 "$ctl" api GET 'a HTTP/1.1'
complains 'invalid path'
ends 64 "$ctl" api 'GET /' a
complains 'invalid method'

# An image is saved completely or not at all.
printf 'HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nab' | raw api/v1/image
echo old >"$work/image"
chmod 600 "$work/image"
ends 76 "$ctl" image --overwrite "$work/image"
grep -qx old "$work/image" || fail "a partial download replaced the image"
printf 'HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nabcd' | raw api/v1/image
ends 0 "$ctl" image --overwrite "$work/image"
[ "$(cat "$work/image")" = abcd ] || fail "the image has the wrong contents"
[ "$(stat -c %a "$work/image")" = 600 ] || fail "the image lost its mode"
ends 0 "$ctl" image -
[ "$(cat "$work/out")" = abcd ] || fail "the image has the wrong contents"
ends 74 "$ctl" image "$work/nowhere/image"
complains 'No such file'
[ -z "$(find "$work" -name 'image.*')" ] || fail "a temporary file was left"
answer api/v1/image 503 '{"reply":{"number":5003,"text":"t","detail":""}}'
ends 5 "$ctl" image --overwrite "$work/image"
[ "$(cat "$work/image")" = abcd ] || fail "a refusal was saved as the image"

# A rollout that has halted fails, although its only plan has succeeded.
answer api/v1/rollouts 200 '{"reply":{"number":1000},"index":7}'
plan='"plans":[{"id":7,"target":"n1/a","state":"succeeded","end_ms":1,
    "series_rest":"","end_reason":"halted: requests failed"}]'
answer api/v1/plans/7 200 "{$plan}"
ends 0 "$ctl" rollout all --to 2 -r test -w
answer api/v1/plans/7 200 "{$plan,\"halted\":true}"
ends 3 "$ctl" rollout all --to 2 -r test -w
grep -qx 'droverctl: plan 7 on n1/a halted: requests failed' "$work/err" &&
    grep -q 'droverctl rollback R7 ' "$work/err" || fail "$(cat "$work/err")"

# The output cannot be written.
rm -r "$work/answers/api/v1/nodes"
answer api/v1/nodes 200 '{"reply":{"number":1000},"nodes":[]}'
ends 74 bash -c '"$0" -j nodes >/dev/full' "$ctl"
complains 'standard output'
