#!/bin/bash
# healthy.sh [FIRST_SEED [NODES [DAYS]]]
#
# Count the faults of any class on simulated nodes where nothing fails; see
# llmsim_healthy.py.  As in score.py, at most one warning per node and hour
# counts.  The detectors were tuned on the seeds 1 to 30.
set -euo pipefail

here=$(realpath "$(dirname "$0")")
kinds=$(realpath "${DROVER_BUILD:-$here/../../build/test}/bench/bench-kinds")
seed=${1:-1001} nodes=${2:-50} days=${3:-3}
for python in python3 /usr/bin/python3 ''; do
	if [ -z "$python" ]; then
		echo "NOT RUN: the simulator needs Python with numpy" >&2
		exit 77
	fi
	! "$python" -c 'import numpy' 2>/dev/null || break
done

count() {
	awk -F, -v title="$1" -v days=$((nodes * days)) '
	    $4 == 1 && $2 - last[$1] >= 3600 { last[$1] = $2; n++; of[$6]++ }
	    END {
		printf "%s: %.3f per node and day (%d)\n", title, n / days, n
		for (class in of)
			if (class != "")
				printf "  %d %s\n", of[class], class
	    }'
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
"$python" "$here/llmsim_healthy.py" . "$seed" "$nodes" "$days"
"$kinds" -e . ./*.csv | count "default settings"
"$kinds" -eo . ./*.csv | count "default settings, single Ollama"
"$kinds" -em . ./*.csv | count "all models promoted"
"$python" "$here/llmsim_baseline.py" both ./*.csv | count "baseline"
