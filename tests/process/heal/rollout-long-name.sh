#!/bin/bash
# A model whose name does not fit in a plan is refused, and the core survives.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

mkdir -m 0700 "$work/hooks"
install -m 0700 /bin/true "$work/hooks/backend.restart"
install -m 0700 /bin/true "$work/hooks/backend.restart.probe"
mock_server a ollama 0 "model-$(printf %0100d 1)"
configure n1 'healing:' "  hooks: $work/hooks" 'backends:' \
    "  - {name: a, url: \"$mock_url\"}"
run_node n1
await "the model" has n1 models '.models | length == 1'

is_refused() {
	! ctl n1 rollout all -r test >"$work/rollout.log" 2>&1 &&
	    grep -q 'model is too long' "$work/rollout.log"
}
await "the refusal" is_refused
has n1 rollouts '.rollouts == []' || fail "a refused rollout started"
