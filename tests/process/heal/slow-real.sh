#!/bin/bash
# Three real llama-servers serve one model, and one gets a ninth of the CPU time
# of each of the others.  It is reported as slow, and the others are not.
#
# All three are pinned to one CPU, where their nice values fix the ratio of
# their speeds regardless of what else runs on the machine.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"

command -v jq >/dev/null || skip "jq is not installed"
real_install
export DROVER_RUNTIME_DIRECTORY=$work/run
mkdir -m 0700 "$work/run" "$work/state"

slow() {
	"$bin/droverctl" -j faults | jq -r '.faults[] |
	    select(.class == "backend.slow") | .target'
}

# Send requests until $work/quiet exists.
call() {
	until [ -e "$work/quiet" ]; do
		curl -sS --noproxy '*' "$1/completion" -d '{"prompt":"on we go",
		    "n_predict":500,"ignore_eos":true}' || exit 1
	done
}

generates() {
	"$bin/droverstat" -j | jq -e ".tables.backend[] |
	    select(.name == \"$1\") | .slots_busy > 0 and .tokens > 0"
}

processor=$(taskset -cp $$ | sed 's/.*[ ,-]//')
echo 'backends:' >"$work/drover.conf"
for name in a b c; do
	real_start llama-server 0
	taskset -acp "$processor" "$real_pid" >>"$work/taskset.log"
	printf '  - name: %s\n    url: %s\n' "$name" "$real_url" \
	    >>"$work/drover.conf"
	start "caller-$name" call "$real_url"
done
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
droverd=$last
for name in a b c; do
	await "$name to generate tokens" generates "$name"
done

# Ten nice levels are a factor of 9.3 in scheduler weight.
niceness=$(($(nice) + 10))
for task in /proc/"$real_pid"/task/*; do
	renice "$niceness" -p "${task##*/}" >>"$work/renice.log"
done
begun=$SECONDS
# The fault needs a minute of slow samples in a row.  Other work on that CPU
# can distort a sample, and the minute then starts again.
await_within 190 "c to be slow" output_has '/c$' slow
echo "found after $((SECONDS - begun)) s"
[ "$(slow)" = "$(slow | grep '/c$')" ] ||
    fail "other backends are reported as slow: $(slow)"
touch "$work/quiet"
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"
