#!/bin/bash
# In service mode the effector runs as root, but the state directory belongs to
# the service user.  The effector must write only to directories that root
# controls, whatever links that user creates.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"

[ "$(id -u)" -eq 0 ] || skip 'service mode needs root'
user=nobody
id -u $user >/dev/null 2>&1 || skip "the user $user does not exist"
chmod 0755 "$work" "$libexec"
install -m 0755 "$bin/drover-effector" "$libexec/drover-effector"

# This backend prints a line and listens.
port=$(free_port)
cat >"$work/server" <<END
#!/bin/sh
echo "it runs"
exec perl -MIO::Socket::INET -e 'my \$s = IO::Socket::INET->new(Listen => 5,
    LocalAddr => "127.0.0.1:$port", ReuseAddr => 1); 1 while \$s->accept'
END
chmod 0755 "$work/server"
printf '%s\n' 'backend:' '  discover: false' 'backends:' '  - name: one' \
    "    url: http://127.0.0.1:$port" "    command: $work/server" \
    >"$work/drover.conf"
chmod 0644 "$work/drover.conf"

run_service() {
	start_droverd --service --user $user -f "$work/drover.conf"
	await 'the effector up' logged 'effector: up'
	await 'the effector to finish starting backends' has_looked
}
# Succeed once the helper that starts backends has exited.  It logs nothing if
# all of them are already running.
has_looked() {
	! pgrep -f "^drover-effector --act $work/state " >/dev/null
}

# Set up what the user nobody could have left: links to a directory of root, and
# the journal of a droverd that ran as that user.
state=$work/state
mkdir -m 0750 "$state"
mkdir -m 0700 "$state/effector"
mkdir "$work/roots"
echo precious >"$work/roots/journal"
ln -s "$work/roots" "$state/backends"
ln -s "$work/roots" "$state/effector/children"
fence='fence {"type":"ack","plan":0,"step":0,"attempt":0,"token":4711,'
fence="$fence\"timeout_ms\":0,\"code\":0,\"op\":\"\",\"node\":\"\","
fence="$fence\"target\":\"n1/one\",\"argument\":\"\",\"text\":\"\"}"
echo "$fence" >"$state/effector/journal"
chown -h $user "$state" "$state"/* "$state"/effector/*

is_closed() {
	[ "$(stat -c '%F %U %a' "$1")" = 'directory root 700' ] ||
	    fail "$1: $(stat -c '%F %U %a' "$1")"
}
untouched() {
	[ "$(ls "$work/roots")" = journal ] &&
	    [ "$(cat "$work/roots/journal")" = precious ] ||
	    fail "root wrote through a link $(ls "$work/roots")"
}
run_service
await 'the backend to be started' \
    logged 'effector.*: started.* and listening'
untouched
is_closed "$state/effector"
is_closed "$state/backends"
grep -q '"token":4711' "$state/effector/journal" ||
    fail 'the journal was lost'
grep -q 'it runs' "$state/backends/one.log" || fail 'no log of the backend'
test -s "$state/effector/children/one" || fail 'no record of the backend'
logged 'effector can be written by others: set aside as effector.former.1' ||
    fail 'the log has no such message'

# The directory now belongs to root, so it is kept and reused.
kill -TERM "$droverd"
wait "$droverd"
run_service
logged 'set aside' && fail 'the effector set its own directory aside'

# Replace the directory while the effector runs.
mv "$state/effector" "$state/moved"
ln -s "$work/roots" "$state/effector"
kill -TERM "$droverd"
wait "$droverd"
untouched
run_service
untouched
is_closed "$state/effector"
