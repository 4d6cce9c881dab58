#!/bin/bash
# Of three real llama-servers that serve one model, one gets a twentieth of a
# processor: it is found slow within two minutes, and the others are not.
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

# Whoever asks it asks again, until there is a file quiet.
call() {
	until [ -e "$work/quiet" ]; do
		curl -sS --noproxy '*' "$1/completion" -d '{"prompt":"on we go",
		    "n_predict":2000,"ignore_eos":true}' || exit 1
	done
}

generates() {
	"$bin/droverstat" -j | jq -e ".tables.backend[] |
	    select(.name == \"$1\") | .slots_busy > 0 and .tokens > 0"
}

echo 'backends:' >"$work/drover.conf"
for name in a b c; do
	real_start llama-server 0
	printf '  - name: %s\n    url: %s\n' "$name" "$real_url" \
	    >>"$work/drover.conf"
	start "caller-$name" call "$real_url"
done
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
droverd=$last
for name in a b c; do
	await 60 "work of $name" generates "$name"
done

# The last of them shares one processor with somebody of 19 times its weight.
processor=$(taskset -cp $$ | sed 's/.*[ ,-]//')
taskset -acp "$processor" "$real_pid" >"$work/taskset.log"
for task in /proc/"$real_pid"/task/*; do
	renice -n 13 -p "${task##*/}" >>"$work/renice.log"
done
start rival taskset -c "$processor" sh -c 'while :; do :; done'
begun=$SECONDS
await 120 "c to be slow" output_has '/c$' slow
echo "found after $((SECONDS - begun)) s"
[ "$(slow)" = "$(slow | grep '/c$')" ] || fail "others too: $(slow)"
touch "$work/quiet"
kill -TERM "$droverd"
wait "$droverd" || fail "droverd ended with status $?"
