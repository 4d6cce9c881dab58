#!/bin/bash
# hang-nightly.sh PROGRAMS SERVER CALLER FAULT...: hang-real at length.  It tries
# each fault DROVER_TRIALS times.
exec bash "$(dirname "$0")/hang-real.sh" "$1" -n "${DROVER_TRIALS:-20}" \
    -s "$2" -c "$3" -f "${*:4}"
