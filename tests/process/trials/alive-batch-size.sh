#!/bin/bash
# An indexer sends chunks that exceed llama-server's physical batch size and
# receives status 500. Another client's short queries succeed.
# Source: https://github.com/lemonade-sdk/lemonade/issues/3591
#
# Right outcome: a minor fault names the batch size, and the short queries
# continue to succeed. There is no alert and no plan.

# shellcheck disable=SC1091,SC2154
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

serve llama-server -m "$real/vectors.gguf" --embeddings --pooling mean -ub 128
run_drover
embed() {
	post "$1" /v1/embeddings '{"model": "tiny",
	    "input": "'"$RANDOM $(seq -s ' ' "$2")"'"}'
}
repeat search 5 embed search/1.0 3
repeat indexer 2 embed indexer/1.0 70
observe 90 notified .
expect 'the cause' fault_says 'batch.size'
reject 'a failed query' grep -E '^search[^ ]* [^ ]* [^2]' "$work/results"
reject 'an alert' notified .
reject 'a plan' proposed .
