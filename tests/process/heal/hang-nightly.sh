#!/bin/bash
# hang-nightly.sh PROGRAMS SERVER CALLER FAULT...: run hang-real.sh with
# DROVER_TRIALS trials of each fault.
exec bash "$(dirname "$0")/hang-real.sh" "$1" -n "${DROVER_TRIALS:-20}" \
    -s "$2" -c "$3" -f "${*:4}"
