#!/bin/bash
# hang-nightly.sh PROGRAMS SERVER CALLER: hang-real at length.  It tries each way
# to hang, and a long prompt, which is no hang, DROVER_TRIALS times.
exec bash "$(dirname "$0")/hang-real.sh" "$1" -n "${DROVER_TRIALS:-20}" \
    -s "$2" -c "$3" -f 'prompt stop runner wait loop'
