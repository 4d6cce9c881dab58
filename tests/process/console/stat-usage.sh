# A usage error is reported in one line with status 64.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/stat-library.sh"

start_writer
refuses() {
	local pattern=$1
	shift
	ends 64 "$stat" "$@"
	complains "$pattern"
}
refuses 'unknown table "nodes"' -t nodes
refuses 'unknown column "node.cpu"' -c cpu
refuses 'unknown column "device.load1"' -t device -c load1
refuses '-c: the list contains an empty name' -c name,,load1
refuses 'sort column "nothing" is not in any' -s nothing
refuses 'invalid interval "0": expected 0.1' 0
refuses 'invalid interval "nan"' nan
refuses 'invalid count "0"' 1 0
refuses 'unexpected argument "3"' 1 2 3
refuses '-Q: no such option' -Q
refuses '--colums: no such option; did you mean --columns' --colums
refuses 'option requires an argument' -t
refuses 'only one of' -j -o
refuses '-i cannot be combined with -f' -i x -f
refuses '-f can only be used with' -o -f
refuses '-e cannot be combined with' -e -t node
ends 0 "$stat" -h
has '^usage: droverstat'
ends 0 "$stat" -V
ends 0 "$stat" -f -h
ends 0 "$stat" -e -V
ends 0 "$bin/drovergraph" --csv --step 1m -h
has '^usage: drovergraph'
ends 0 "$bin/drovergraph" --csv -V
