#!/bin/bash
# A mixed workload that succeeds directly also succeeds through the router and
# intercepted, on a real Ollama whose models do not fit together.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/intercept-library.sh"
. "$tests/lib/mixed-library.sh"

compare_workloads "${DROVER_SOAK_SEED:-9}"
