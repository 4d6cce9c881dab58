#!/bin/bash
# kinds.sh [-abcemo] [-p all|even|odd|COUNT] [DATA]
#
# Report how many faults of the simulated nodes are detected and classified
# correctly, and the number of false alarms.  DATA, or $DROVER_DATA, contains
# score.py and llmsim, packed or unpacked.  -p selects every second file or the
# first COUNT files.  -a, -e, -m and -o are passed to kinds.c.  -b runs
# llmsim_baseline.py instead.  -c fails if a result is outside its limits.
set -euo pipefail

build=${DROVER_BUILD:-$(dirname "$0")/../../build/test}
part=all check=no baseline=no program=("$build/bench/bench-kinds")
while getopts abcemop: option; do
	case $option in
	[aemo])	program+=("-$option") ;;
	b)	baseline=yes ;;
	c)	check=yes ;;
	p)	part=$OPTARG ;;
	*)	exit 2 ;;
	esac
done
shift $((OPTIND - 1))
data=${1:-${DROVER_DATA:-$(dirname "$0")/../../../shared/data}}

skip() {
	echo "kinds.sh: $1" >&2
	exit 77
}

case $part in
all)	rows='1' ;;
even)	rows='NR % 2 == 0' ;;
odd)	rows='NR % 2 == 1' ;;
''|0*|*[!0-9]*)
	echo "kinds.sh: -p $part: all, even, odd or a number of files" >&2
	exit 2 ;;
*)	rows="NR <= $part + 1" ;;
esac
if [ ! -f "$data/score.py" ] || [ ! -f "$data/llmsim/manifest.csv" ]; then
	echo "NOT RUN: detection of simulated failures: $data lacks" \
	    "score.py or llmsim; see docs/dev/test-data.md" >&2
	exit 77
fi
for python in python3 /usr/bin/python3 ''; do
	[ -n "$python" ] || skip "score.py needs Python with numpy"
	! "$python" -c 'import numpy' 2>/dev/null || break
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
awk "NR == 1 || $rows" "$data/llmsim/manifest.csv" >"$work/manifest.csv"
cp "$data/llmsim/labels.csv" "$work"
mapfile -t files < <(sed '1d; s/,.*//' "$work/manifest.csv")
if [ -d "$data/llmsim/FORECAST" ]; then
	ln -s "$(realpath "$data/llmsim/FORECAST")" "$work"
else
	tar -xJf "$data/llmsim/FORECAST.tar.xz" -C "$work" "${files[@]}"
fi

if [ "$baseline" = yes ]; then
	baseline=$(realpath "$(dirname "$0")")/llmsim_baseline.py
	[[ ${program[*]} = *' -e'* ]] && rules=both || rules=detect
	(cd "$work" && "$python" "$baseline" "$rules" "${files[@]}")
else
	"${program[@]}" "$work" "${files[@]}"
fi >"$work/out.csv"
"$python" "$data/score.py" detect --root "$work" --out "$work/out.csv" \
    --json "$work/score.json" >/dev/null
"$python" - "$work/score.json" "$check" <<'END'
import json, sys

score = json.load(open(sys.argv[1]))["FORECAST"]
alarm = score["alarm"]
right = score.get("kind_accuracy_on_detected", 0)
print("files          %d" % score["files"])
print("found          %.3f (%d of %d)" %
      (alarm["recall"], alarm["hit"], alarm["events"]))
print("named rightly  %.3f" % right)
print("false alarms   %.3f per node and day (%d)" %
      (alarm["fa_per_day"], alarm["false_alarms"]))
for kind, found in score["alarm_recall_by_kind"].items():
    if not kind.endswith(("_near", "_secondary")):
        print("  %-13s%s" % (kind, found))
for pair, count in score.get("confusion", {}).items():
    print("  %d %s" % (count, pair.replace("->", " named ")))
if sys.argv[2] == "yes" and (alarm["recall"] < .95 or right < .95 or
                             alarm["fa_per_day"] > .3):
    sys.exit("kinds.sh: missed a limit: .95 found, .95 right, .3 false")
END
