# A usage error is reported in one line with status 64, and the shell completion
# of each program matches its options.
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
refuses '--colums: no such option' --colums
refuses 'option requires an argument' -t
refuses 'only one of' -j -o
refuses '-i cannot be combined with -f' -i x -f
refuses '-f can only be used with' -o -f
refuses '-e cannot be combined with' -e -t node
ends 0 "$stat" -h
has '^usage: droverstat'
ends 0 "$stat" -V

# completed PROGRAM WORD...: print the completions of the last word.
completed() {
	local program=$1
	bash -c '. "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1))
	    "_$1"; printf "%s\n" "${COMPREPLY[@]}"' \
	    "$DROVER_BUILD/console/stat/completions/$program" "$@"
}
completed droverstat --open | grep -qx -- --openmetrics || fail options
completed droverstat -S g | grep -qx gpu || fail words
completed droverstat -t node,dev | grep -qx node,device || fail tables
completed droverstat -c node.name,node.psi_io_f |
    grep -qx node.name,node.psi_io_full || fail columns
touch "$work/some.image"
(cd "$work" && completed droverstat -i some.i | grep -qx some.image) ||
    fail files
[ -z "$(completed droverstat --nothing-like-this)" ] ||
    fail "an unknown option was completed"
completed droverctl mod | grep -qx models || fail verbs
completed droverctl -j help st | grep -qx status ||
    fail "help does not complete verbs"
(cd "$work" && completed droverctl image some.i | grep -qx some.image) ||
    fail "a verb does not complete file names"
[ -z "$(completed droverctl models no)" ] || fail "a second verb was completed"
# offers WORDS PROGRAM WORD...: require exactly these completions, in any order.
offers() {
	local words=$1
	shift
	[ "$(completed "$@" | sort | paste -sd ' ')" = "$words" ] ||
	    fail "$*: $(completed "$@")"
}
offers 'confirm get reload rollback set unset' droverctl config ''
offers 'reload rollback' droverctl -j config r
offers 'put remove revoke token' droverctl help account ''
offers '--overwrite' droverctl backup --o
offers '' droverctl nodes --o
offers '--node' droverctl -t 3 models --n
offers '--reason --replace --request' droverctl drain n1 --re
# An option's argument is not mistaken for the verb that follows it.
offers 'model models' droverctl -c nodes mod
offers 'operator' droverctl account put ann o
offers 'maintenance' droverctl hold --kind m
offers 'node.name' droverctl config get node.n
offers 'collect.interval' droverctl config set collect.i
offers '' droverctl config set node.n
# The completion lists exactly the options that --help shows.
for program in drover droverctl droverd droverstat; do
	[ -x "$bin/$program" ] || continue
	"$bin/$program" --help |
	    grep -o -e '--[a-z][a-z-]*[a-z]' | sort -u >"$work/help"
	completed "$program" -- | sort -u >"$work/table"
	grep -v -x -e --help -e --version "$work/help" >"$work/help.rest"
	grep -v -x -e --help -e --version "$work/table" |
	    diff "$work/help.rest" - >"$work/diff.log" ||
	    fail "$program --help and its table of options differ"
done
