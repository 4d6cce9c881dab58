#!/bin/bash
# "droverctl logs" reads the logs of droverd and of backends from a configured
# file, the journal or the server's output, on any node.  It can follow them,
# and requires the right role.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

ports=()
for i in 1 2 3; do
	mock_server "models$i" ollama 0 "m$i-1"
	ports+=("$mock_port")
done

# Mock journalctl.  The cursor of an entry is its line number.
mkdir "$work/path"
cat >"$work/path/journalctl" <<'END'
#!/bin/bash
lines=1000 after=0 unit=
for word; do
	case $word in
	--lines=*)		lines=${word#*=} ;;
	--after-cursor=*)	after=${word##*=} ;;
	--unit=*|--user-unit=*)	unit=${word#*=} ;;
	esac
done
[ "$unit" = fake.service ] || exit 1
# Read one snapshot, because the journal may grow.
mapfile -t entries <"$DROVER_TEST_DIRECTORY/journal"
count=${#entries[@]}
[ "$after" -gt 0 ] || after=$((count > lines ? count - lines : 0))
last=$((after + lines < count ? after + lines : count))
for ((; after < last; after++)); do
	echo "${entries[after]}"
done
echo "-- cursor: s=$last"
END
chmod +x "$work/path/journalctl"
printf 'entry %s\n' 1 2 3 >"$work/journal"
export PATH=$work/path:$PATH

printf 'line %s\n' $(seq 300) >"$work/named"
printf '\033[32mgreen\033[0m \001 \377 end\r\nand no end' >>"$work/named"
found_cluster "backends:" \
    "  - name: named" "    url: http://127.0.0.1:${ports[0]}" \
    "    log: $work/named" \
    "  - name: unit" "    url: http://127.0.0.1:${ports[1]}" \
    "    unit: fake.service" \
    "  - name: other" "    url: http://127.0.0.1:${ports[2]}"
join_node n2
# The core of n2 restarts when it becomes a member.
await "n2 is a standby" members n2 standby 1

# logs NODE NAME [OPTION...]
logs() {
	local node=$1
	shift
	ctl "$node" logs "$@"
}

[ "$(logs n1 n1/named -l 3)" = "line 300
green � � end
and no end" ] || fail "wrong lines: $(logs n1 n1/named -l 3)"
# Only root on the server's node gets the words that may be from a prompt.
[ "$(logs n2 n1/named -l 3)" = "line 300
[...] end
and no end" ] || fail "wrong filtered lines: $(logs n2 n1/named -l 3)"
for node in n1 n2; do
	[ "$(logs $node n1/named | wc -l)" -eq 100 ] ||
	    fail "$node: expected 100 lines"
	[ "$(logs $node n1/named | head -n 1)" = 'line 203' ] ||
	    fail "$node: these are not the last lines"
	[ "$(logs $node n1/unit -l 2)" = $'entry 2\nentry 3' ] ||
	    fail "$node: $(logs $node n1/unit)"
	logs $node n1 | grep -q ' core\[' ||
	    fail "$node: droverd's log is missing"
done
logs n2 n1/other | finds -x "${ports[2]}" ||
    fail "wrong log for the other backend: $(logs n2 n1/other)"
logs n2 n1/other -j | jq -e --arg log "$work/models3.log" \
    '.source == $log and .node == "n1" and .backend == "other"' >/dev/null ||
    fail "wrong log source: $(logs n2 n1/other -j)"

# Following from another node prints each line once, even across log rotation.
start file "$bin/droverctl" -d "$work/n2/run" logs n1/named -l 1 -f
start unit "$bin/droverctl" -d "$work/n2/run" logs n1/unit -l 1 -f
await_within 10 "the last line" grep -q 'and no end' "$work/file.log"
await_within 10 "the last entry" grep -q 'entry 3' "$work/unit.log"
printf ' is no line\nanother\n' >>"$work/named"
printf 'entry 4\nentry 5\n' >>"$work/journal"
await_within 10 "the appended line" grep -qx 'another' "$work/file.log"
await_within 10 "the appended entry" grep -qx 'entry 5' "$work/unit.log"
# Replace the file atomically, because a missing file would be reported.
ln "$work/named" "$work/named.1"
echo "a new file" >"$work/new"
mv "$work/new" "$work/named"
await_within 10 "the new file" grep -qx 'a new file' "$work/file.log"
[ "$(cat "$work/file.log")" = "and no end
and no end is no line
another
a new file" ] || fail "wrong output while following: $(cat "$work/file.log")"
[ "$(cat "$work/unit.log")" = $'entry 3\nentry 4\nentry 5' ] ||
    fail "wrong output while following: $(cat "$work/unit.log")"
mv "$work/named" "$work/named.2"
await "a message about the lost connection" \
    grep -q 'waiting for the log' "$work/file.log"
echo "the server has started" >"$work/named.3"
mv "$work/named.3" "$work/named"
await_within 10 "the output of the restarted server" \
    grep -qx 'the server has started' "$work/file.log"

# When there are more lines than fit in a response, -f prints each line once,
# and a plain request prints the newest.  The journal is replaced atomically
# because a real one never shows a partial entry.
cp "$work/journal" "$work/new"
seq -f 'long %.0f' 600 | sed "s/\$/ $(printf '%01000d' 0)/" >>"$work/new"
mv "$work/new" "$work/journal"
await "the last long line" grep -q '^long 600 ' "$work/unit.log"
[ "$(sed -n 's/^long \([0-9]*\) .*/\1/p' "$work/unit.log")" = "$(seq 600)" ] ||
    fail "wrong output while following: $(cut -c 1-9 "$work/unit.log")"
logs n2 n1/unit -l 1000 | tail -n 1 | grep -q '^long 600 ' ||
    fail "the newest line is missing"

# Polls are hidden unless they are requested, or a program reads the output.
poll='INFO: 127.0.0.1:5000 - "GET /health HTTP/1.1" 200 OK'
printf '%s\n' 'the last word' "$poll" "$poll" >>"$work/journal"
[ "$(logs n1 n1/unit -l 1)" = 'the last word' ] || fail "a poll is shown"
[ "$(logs n1 n1/unit -l 1 --polls)" = "$poll" ] || fail "--polls hides a poll"
[ "$(logs n1 n1/unit -l 1 -j | jq -r '.lines[]')" = "$poll" ] ||
    fail "the JSON output lacks a poll"

# refused NODE NAME NUMBER
refused() {
	local said
	! said=$(logs "$1" "$2" 2>&1) && [[ $said == *" ($3 "* ]] ||
	    fail "$2: not $3: $said"
}
refused n2 n9/named 5012
refused n2 n1/nobody 4036
refused n1 n1/../named 4036
rm "$work/named"
ln -s /etc/hostname "$work/named"
refused n2 n1/named 4036

# Viewers cannot read logs, which may contain prompts.
ctl n1 account put ann viewer >/dev/null
token=$(ctl n1 account token ann --expires 1h 2>/dev/null)
# as_ann NODE PATH NUMBER: succeed if ann's request gets that reply code.
as_ann() {
	[ "$(ask "$1" "$2" -H "Authorization: Bearer $token" |
	    jq .reply.number)" = "$3" ]
}
for node in n1 n2; do
	await "$node accepts ann's token" as_ann $node nodes 1000
	as_ann $node logs/n1 4043 || fail "$node: a viewer can read logs"
done

# Following the log of a node ends with a message when the node is removed.
start removed "$bin/droverctl" -d "$work/n1/run" logs n2 -f
following=$last
await_within 10 "the log of n2" grep -q ' core\[' "$work/removed.log"
ctl n1 cluster remove n2 --force n2 >/dev/null || fail "cannot remove n2"
await "droverctl to exit" gone "$following"
tail -n 1 "$work/removed.log" | grep -q 'n2 is no longer in the cluster' ||
    fail "the removal is not reported"
