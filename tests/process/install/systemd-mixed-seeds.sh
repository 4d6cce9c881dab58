#!/bin/bash
# Like systemd-mixed.sh, for every Nth of 40 seeds, where N is $2, or for those
# in DROVER_SOAK_SEED.  DROVER_TEST_SEED chooses the first.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/intercept-library.sh"
. "$tests/lib/mixed-library.sh"

step=${2:-1}
first=$((${DROVER_TEST_SEED:-0} % step))
read -r -a seeds <<<"${DROVER_SOAK_SEED:-$(seq -s ' ' $first "$step" 39)}"
compare_workloads "${seeds[@]}"
