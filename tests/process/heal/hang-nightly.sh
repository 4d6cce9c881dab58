#!/bin/bash
# hang-nightly.sh PROGRAMS TRIALS SERVER CALLER FAULT...: run hang-real.sh with
# so many trials of each fault, unless DROVER_TRIALS gives another number.
exec bash "$(dirname "$0")/hang-real.sh" "$1" -n "${DROVER_TRIALS:-$2}" \
    -s "$3" -c "$4" -f "${*:5}"
