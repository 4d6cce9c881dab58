#!/bin/bash
# A real Ollama runs its model with the slot count of a trial, and with the
# original count after a rollback.  No request is lost.  Kept values of other
# parameters also reach the model.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/tuning-library.sh"

# loaded_with PATTERN: match the options that Ollama last gave its runner.
loaded_with() {
	grep -a 'Operation:commit' "$work/n1/state/backends/tuned.log" |
	    tail -n 1 | tee "$work/loaded" | finds -- "$1"
}

ollama_pair 'slots, kv, context'
await_within 200 'the trial to begin' trial '.state == "verifying"'
trial '.device == "slots=2"' || fail "$(ctl n1 plans --ended)"
loaded_with ' Parallel:2 .* KvSize:8192 ' || fail "$(cat "$work/loaded")"
ctl n1 rollback "$(jq .id "$work/trial")" -r test >/dev/null
await_within 100 'the rollback' trial '.state == "rolled-back"'
loaded_with ' Parallel:1 .* KvSize:4096 ' || fail "$(cat "$work/loaded")"
await_answers

printf 'kept %s\n' kv=q8_0 context=8192 >>"$work/n1/state/tuning/tuned"
ctl n1 restart n1/tuned -r test -y >/dev/null
await_within 100 'a restart' has n1 'plans?ended=yes' '.plans |
    any(.strategy == "backend.restart" and .state == "succeeded")'
loaded_with ' KvSize:8192 KvCacheType:q8_0 ' || fail "$(cat "$work/loaded")"
