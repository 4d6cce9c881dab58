#!/bin/bash
# Requests go through the router to a real Ollama and come back as they
# are made: also while the core is killed, while the router is replaced, and
# right after it is killed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

real_install
router_start ollama OLLAMA_NUM_PARALLEL=2

# The answer is that of the server.
generate 500 >"$work/long" || fail 'a stream was cut'
[ "$(wc -l <"$work/long")" -eq 501 ] || fail 'not 500 tokens and an end'
tail -n 1 "$work/long" | grep -q '"eval_count":500' || fail 'no end'

# Each token comes when it is made, and who goes away after the first stops
# what is generated for him.  All of them would take 15 s.
generate 3900 2>"$work/left" | grep -q '"done":false' || fail 'no first token'
await 30 'the end to be seen' jq -se \
    'any(.state == "cancelled" and .tokens < 3900)' "$work/state/access.log"
begin=$(date +%s%N)
model_answers || fail 'no answer after one that was left'
[ $((($(date +%s%N) - begin) / 1000000)) -lt 8000 ] ||
    fail 'the slot of one who left was not free'

# The core is killed while an answer runs, and nobody notices.
generate 300 >"$work/coreless" &
stream=$!
await 20 'the first tokens' [ -s "$work/coreless" ]
old=$(pid_of core)
kill -KILL "$old"
for _ in 1 2 3 4 5; do
	model_answers || fail 'no answer without a core'
done
wait $stream || fail 'a stream was cut with the core'
tail -n 1 "$work/coreless" | grep -q '"eval_count":300' || fail 'no end'
await 20 'another core' runs_anew core "$old"
backend_is_shown() {
	"$bin/droverstat" -d "$work/run" -j |
	    jq -e '.tables.backend[0].state == "up"' >/dev/null
}
asked=0
until [ $asked -ge 5 ] && backend_is_shown; do
	model_answers || fail 'no answer with a core that begins'
	asked=$((asked + 1))
done

# Another router takes over: the answer that runs is finished by the former.
generate 1500 >"$work/replaced" &
stream=$!
await 20 'the first tokens' [ -s "$work/replaced" ]
old=$(pid_of router)
kill -USR2 "$droverd"
while ! runs_anew router "$old"; do
	curl -sS "$router/api/version" >/dev/null || fail 'refused'
done
kill -0 $stream || fail 'the stream was too short to tell'
model_answers || fail 'no answer of the new router'
wait $stream || fail 'a stream was cut by a replacement'
tail -n 1 "$work/replaced" | grep -q '"eval_count":1500' || fail 'no end'
await 30 'the former router to leave' gone "$old"

# Killed, it is back at once, and who connects meanwhile waits.
old=$(pid_of router)
begin=$(date +%s%N)
kill -KILL "$old"
curl -sS --max-time 5 "$router/api/version" >/dev/null ||
    fail 'refused after the router was killed'
took=$((($(date +%s%N) - begin) / 1000000))
echo "back after $took ms"
[ $took -lt 1000 ] || fail "an answer only after $took ms"
model_answers || fail 'the next router does not know the models'

# An orderly end is as short as ever.
begin=$(date +%s%N)
kill -TERM "$droverd"
wait "$droverd" || fail "droverd ended with status $?"
[ $((($(date +%s%N) - begin) / 1000000)) -lt 2000 ] || fail 'a long end'
