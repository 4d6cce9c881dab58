#!/bin/bash
# detect-data.sh [SET ...] | --cross | --check
#
# Run drover-detect on labelled public time series, and evaluate its scores and
# alarms with score.py.  The sets are NAB, SMD, ASD, JS2 and JS3, by default
# all.  --cross compares several thresholds and a simple baseline, and
# cross-validates them by file; see detect_cross.py.  --check uses a small
# subset and fails if a result is outside its limits.
#
# DROVER_DATA is the directory with score.py and detect/ (default
# ../shared/data, relative to the tree).  DROVER_BUILD is the build tree
# (default build/test).
set -euo pipefail
tree=$(cd "$(dirname "$0")/../.." && pwd)
data=${DROVER_DATA:-$tree/../shared/data}
program=${DROVER_BUILD:-$tree/build/test}/bin/drover-detect
known="NAB SMD ASD JS2 JS3"
cross=false check=false python=

skip() { echo "SKIP: $*"; exit 77; }
# The data sets are not part of the repository.
no_data() {
	echo "NOT RUN: anomaly detection on real series: $1 is missing;" \
	    "see docs/dev/test-data.md"
	exit 77
}
refuse() { echo "detect-data.sh: $*" >&2; exit 64; }

case ${1:-} in
--check)	check=true; set -- NAB ASD ;;
--cross)	cross=true; set -- ;;
esac
read -ra sets <<<"${*:-$known}"
for set in "${sets[@]}"; do
	[[ " $known " = *" $set "* ]] || refuse "$set: not one of $known"
	[ -f "$data/detect/$set.tar.xz" ] ||
	    no_data "$data/detect/$set.tar.xz"
done
[ -f "$data/score.py" ] || no_data "$data/score.py"
for tried in python3 /usr/bin/python3; do
	"$tried" -c 'import numpy' 2>/dev/null && python=$tried && break
done
[ -n "$python" ] || skip "no python3 with numpy, which score.py needs"
[ -x "$program" ] || { echo "FAIL: $program is not built"; exit 1; }
program=$(realpath "$program") data=$(realpath "$data")

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cp "$data/detect/labels.csv" .
for set in "${sets[@]}"; do
	tar xJf "$data/detect/$set.tar.xz"
done
awk -F, -v sets=" ${sets[*]} " 'NR == 1 || index(sets, " " $2 " ")' \
    "$data/detect/manifest.csv" >manifest.csv
if $cross; then
	PYTHONPATH=$data "$python" -B "$tree/tests/bench/detect_cross.py" \
	    "$program"
	exit
fi
mapfile -t files < <(tail -n +2 manifest.csv | cut -d, -f1)
"$program" --scores "${files[@]}" >scores.csv
"$python" "$data/score.py" detect --root . --out scores.csv --json figures.json
$check || exit 0

"$python" - <<'END'
import json, sys

figures = json.load(open("figures.json"))
nab, asd = figures["NAB"], figures["ASD"]
missed = [f"FAIL: {name} is {value}, not from {least} to {most}"
    for name, value, least, most in [
        ("NAB standard", nab["standard"]["alarm_as_is"], 71, 100),
        ("ASD recall of the alarms", asd["alarm"]["recall"], 0.65, 1),
        ("ASD false alarms a day", asd["alarm"]["fa_per_day"], 0, 0.5),
    ] if not least <= value <= most]
sys.exit("\n".join(missed) or 0)
END
