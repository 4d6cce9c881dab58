#!/bin/bash
# Like systemd-mixed.sh, for 40 seeds or for those in DROVER_SOAK_SEED.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/intercept-library.sh"
. "$tests/lib/mixed-library.sh"

read -r -a seeds <<<"${DROVER_SOAK_SEED:-$(seq -s ' ' 0 39)}"
compare_workloads "${seeds[@]}"
