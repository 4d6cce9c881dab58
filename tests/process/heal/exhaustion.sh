#!/bin/bash
# Real servers run out of disk space, memory, descriptors and slots, and a
# certificate expires.  Score the warnings of droverd with its default settings,
# and check that its plans prevent the outages; see tests/real/exhaustion.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
[ "$(id -u)" -eq 0 ] || skip "control groups and mounts need root"
real_install
trained_install

python3 -Bu "$DROVER_SOURCE/tests/real/exhaustion/run.py" --bin "$bin" \
    --servers "$real" --trained "$trained" --work "$work" \
    --seed "${DROVER_SOAK_SEED:-$RANDOM}" "${@:2}"
