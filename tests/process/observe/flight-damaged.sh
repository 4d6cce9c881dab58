#!/bin/bash
# Part of a flight log file is overwritten.  The records before and after it
# stay readable, and the damage raises one event.
. "$(dirname "$0")/../lib/library.sh"
export DROVER_RUNTIME_DIRECTORY=$work/run
mkdir -m 0700 "$work/run" "$work/state"
printf '%s\n' 'router:' '  listen: ""' 'backend:' '  discover: false' \
    >"$work/drover.conf"

# run NAME
run() {
	start "$1" "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
	    -s "$work/state"
	droverd=$last
	await "the flight log of $1" is_there "$1"
}
is_there() {
	"$bin/droverstat" -A "$(date -u +%FT%TZ)" -t node -c name &&
	    [ "$(find "$work/state/flight" -name '*.flight' | wc -l)" -ge \
	    "${#1}" ]
}
end() {
	kill -TERM "$droverd"
	await "droverd exits" gone "$droverd"
}

run a
end
run ab
# Only the second file contains this time.
past=$(date -u +%FT%TZ)
end
file=$(find "$work/state/flight" -name '*.flight' | sort | tail -n 1)
dd if=/dev/zero of="$file" bs=1024 seek=10 count=2 conv=notrunc 2>/dev/null
run abc
"$bin/droverstat" -A "$past" -t node -c name >"$work/node.log" 2>&1 ||
    fail "the earlier recording is lost: $(cat "$work/node.log")"
# If the recorder has not created its own file by its first check, it checks the
# previous file first and this one a minute later.
await_within 80 "the damage is reported" output_has \
    "store.trouble.*${file##*/} is partly corrupt" \
    "$bin/droverstat" -e
[ "$("$bin/droverstat" -e | grep -c "${file##*/} is partly")" -eq 1 ] ||
    fail "the damage was not reported exactly once: $("$bin/droverstat" -e)"
end
