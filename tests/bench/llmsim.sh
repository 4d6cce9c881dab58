#!/bin/bash
# llmsim.sh [-co] [-n COUNT] [-w PREDICTOR] [DATA]
#
# Report how many failures of the simulated nodes are predicted, and the number
# of false warnings.  DATA, or $DROVER_DATA, contains score.py and llmsim,
# packed or unpacked.  -w selects a mode of llmsim_main.c, or "baseline" (see
# llmsim_baseline.py).  -o uses only the inputs of a single Ollama, and -n only
# the first COUNT files.  -c fails if a result is below its minimum.
set -euo pipefail

build=${DROVER_BUILD:-$(dirname "$0")/../../build/test}
what=unseen check=no count=1000000 inputs=()
while getopts cn:ow: option; do
	case $option in
	c)	check=yes ;;
	n)	count=$OPTARG ;;
	o)	inputs=(-o) ;;
	w)	what=$OPTARG ;;
	*)	exit 2 ;;
	esac
done
shift $((OPTIND - 1))
data=${1:-${DROVER_DATA:-$(dirname "$0")/../../../shared/data}}

leave()
{
	echo "llmsim.sh: $2" >&2
	exit "$1"
}

[[ $count =~ ^[1-9][0-9]{0,8}$ ]] || leave 2 "-n $count: a number of files"
[[ $what =~ ^(unseen|shipped|shadow|models|trends|baseline)$ ]] ||
    leave 2 "-w $what: a mode of bench-llmsim, or baseline"
if [ ! -f "$data/score.py" ] || [ ! -f "$data/llmsim/manifest.csv" ]; then
	echo "NOT RUN: prediction of simulated failures: $data lacks" \
	    "score.py or llmsim; see docs/dev/test-data.md" >&2
	exit 77
fi
for python in python3 /usr/bin/python3 ''; do
	[ -n "$python" ] || leave 77 "score.py needs Python with numpy"
	! "$python" -c 'import numpy' 2>/dev/null || break
done
data=$(realpath "$data")
program=("$(realpath "$build/bench/bench-llmsim")" "${inputs[@]}" "$what")
if [ "$what" = baseline ]; then
	program=("$python" "$(realpath "$(dirname "$0")")/llmsim_baseline.py"
	    predict)
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
head -n $((count + 1)) "$data/llmsim/manifest.csv" >manifest.csv
# The simulator's precursors of these two failures have no basis in real data.
for file in forecast.csv kinds.csv; do
	grep -vwE 'gpu_fail|node_death' "$data/llmsim/$file" >"$file"
done
mapfile -t files < <(sed '1d; s/,.*//' manifest.csv)
if [ -d "$data/llmsim/FORECAST" ]; then
	ln -s "$data/llmsim/FORECAST" .
else
	tar -xJf "$data/llmsim/FORECAST.tar.xz" "${files[@]}"
fi

"${program[@]}" "${files[@]}" >out.csv
"$python" "$data/score.py" predict --root . --out out.csv \
    --json score.json >/dev/null
"$python" - "$check" <<'END'
import json, sys

figures = json.load(open("score.json"))
columns = ("failures", "warned", "recall_with_precursor", "false_warnings",
           "precision", "lead_median_s", "brier_skill")
print("%-11s" % "kind", *columns)
for kind, row in figures.items():
    print("%-11s" % kind,
          *(str(row.get(name, "-")).rjust(len(name)) for name in columns))
print("false warnings per node and day:", figures["ALL"]["fa_per_node_day"])
floors = {"recall_with_precursor": 0.8, "precision": 0.7}
for name, least in floors.items():
    if sys.argv[1] == "yes" and figures["ALL"][name] < least:
        sys.exit("FAIL: %s is below %s" % (name, least))
END
