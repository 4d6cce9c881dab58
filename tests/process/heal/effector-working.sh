#!/bin/bash
# The effector records the state in which a server has served, and not one in
# which it has merely started.  The record contains no secret.
. "$(dirname "$0")/../lib/library.sh"

port=$(free_port)
record=$work/state/working/one.json
mkdir "$work/state"
cat >"$work/server" <<END
#!/bin/sh
exec python3 "$mock_program" ollama $port a
END
chmod +x "$work/server"

now_ms() {
	date +%s%3N
}

# observe SERVED_MS [AFTER_MS]: send the request of the core.
observe() {
	echo "{\"backend\":\"one\",\"observe\":true,\"served_ms\":$1," \
	    "\"after_ms\":${2:-0}}" |
	    "$bin/drover-effector" --log "$work/state" "$work/drover.conf" |
	    jq -e '.restored == ""' >/dev/null || fail "invalid response"
}

# restart SLOTS
restart() {
	printf '%s\n' 'backends:' '  - name: one' \
	    "    url: http://127.0.0.1:$port" "    user: $(id -un)" \
	    "    command: env OLLAMA_NUM_PARALLEL=$1 KEY=hunter2 $work/server" \
	    >"$work/drover.conf"
	"$bin/drover-effector" --act "$work/state" "$work/drover.conf" \
	    backend.restart n1 1.1.1 5 n1/one '' 0 >"$work/effect.log" 2>&1
}

# worked_with SLOTS: check the working state.  "null" means that there is none.
worked_with() {
	[ "$(jq -r '.working.process["v:OLLAMA_NUM_PARALLEL"].value' \
	    "$record")" = "$1" ]
}

restart 1
observe 0
worked_with null || fail "a start counted as service"
served=$(now_ms)
observe "$served"
worked_with 1 || fail "the service was not recorded"

restart 64
observe $((served + 1))
worked_with 1 || fail "an earlier request counted for a new process"

# The core can report a request after the next restart.
restart 2
observe 0
served=$(now_ms)
restart 64
observe 0
observe "$served"
worked_with 2 || fail "a late report was attributed to the wrong process"

# A process can serve and be replaced before the effector has seen it.
restart 3
served=$(now_ms)
restart 64
observe "$served" "$served"
worked_with 2 || fail "a request counted for the process before its own"

finds '"v:KEY"' "$record" && ! finds hunter2 "$record" ||
    fail "the record has more or less than the name of the secret"
[ "$(stat -c %a "$record")" = 600 ] || fail "others can read the record"
[ "$(stat -c %a "${record%/*}")" = 700 ] || fail "the directory is open"

echo '{"working": [' >"$record"
observe "$(now_ms)"
worked_with 64 || fail "a damaged record was not replaced"
