# The OpenMetrics output passes openmetrics.awk, which must reject invalid
# input.  The Prometheus output has the same samples, and passes promtool if
# that is installed.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/stat-library.sh"

sound() {
	awk -f "$tests/helpers/openmetrics.awk" "$1" >"$work/awk.log"
}

start_writer
ends 0 "$stat" -o
cp "$work/out" "$work/om"
sound "$work/om" || fail "invalid OpenMetrics output"
has '^# TYPE drover_node_cpu_busy_ratio gauge$'
has '^# UNIT drover_node_cpu_busy_ratio ratio$'
has '^drover_node_cpu_busy_ratio{node="n01"} 0\.125$'
has '^drover_node_context_switches_total{node="n01"} 123456789012$'
has '^drover_node_memory_total_bytes{node="n01"} 68719476736$'
has '^drover_node_sample_cost_seconds{node="n01"} 0\.00025$'
has '^drover_node_state{node="n01",drover_node_state="up"} 1$'
has 'system="Linux \\"test\\" \\\\ 6\.1"'
has '^drover_device_busy_ratio{device="disk/sdc",node="n01"} 0\.99$'
[ "$(tail -n 1 "$work/om")" = "# EOF" ] || fail "no # EOF"
if grep -q -e 'cpu_user' -e 'device="disk/sda".*busy' -e NaN "$work/om"; then
	fail "an absent value has a sample"
fi

# The checker must detect errors.
broken() {
	sed "$1" "$work/om" >"$work/broken"
	cmp -s "$work/om" "$work/broken" && fail "$1 changes nothing"
	if sound "$work/broken"; then
		fail "the checker accepts '$1'"
	fi
}
broken '$d'
broken 's/^drover_node_context_switches_total/drover_node_context_switches/'
broken 's/^\(# UNIT drover_node_cpu_busy_ratio\) .*/\1 percent/'
broken 's/^\(drover_node_load1{.*}\) .*/\1 NULL/'
broken 's/\\"test/"test/'
broken 's/device="disk\/sdc",node/device="disk\/sdb",node/'
broken '/^# TYPE drover_node_load1 /d'

# The Prometheus format has the same samples and no OpenMetrics-only syntax.
ends 0 "$stat" -p "$work/drover.prom"
[ ! -s "$work/out" ] ||
    fail "-p also wrote to standard output: $(cat "$work/out")"
[ "$(stat -c %a "$work/drover.prom")" = "$(printf %o $((0644 & ~0$(umask))))" ] ||
    fail "other users cannot read the file: $(stat -c %a "$work/drover.prom")"
samples() {
	grep -v -e '^#' -e '^drover_segment_' -e '^drover_audit_' \
	    -e '^drover_note_' "$1"
}
samples "$work/om" >"$work/om.samples"
samples "$work/drover.prom" | cmp - "$work/om.samples" ||
    fail "-p and -o have different samples"
awk '/^# TYPE / {
	if ($4 !~ /^(counter|gauge|histogram)$/ || ($3 in type))
		exit bad = 1
	type[$3] = $4
	family = $3
	next
}
/^# HELP / && $3 == family { next }
/^#/ { exit bad = 1 }
{
	sub(/[{ ].*/, "")
	if ($0 != family)
		exit bad = 1
}
END {
	if (bad)
		print "line " NR ": " $0
	exit bad
}' "$work/drover.prom" || fail "not in the Prometheus text format"
if have promtool; then
	promtool check metrics <"$work/drover.prom" ||
	    fail "promtool rejects the file"
fi
ends 0 "$stat" -p - -t node
has '^# TYPE drover_node_context_switches_total counter$'
has '^# TYPE drover_node_info gauge$'

# The file is replaced atomically, and a failed write is reported.
exec 4<"$work/drover.prom"
ends 0 "$stat" -p "$work/drover.prom" -t device
samples /dev/fd/4 | cmp -s - "$work/om.samples" ||
    fail "the file changed under a reader"
exec 4<&-
set -- "$work"/drover.prom?*
[ ! -e "$1" ] || fail "left behind: $*"
ends 1 "$stat" -p "$work/none/drover.prom"
complains 'none/drover.prom": No such file'
ends 1 "$stat" -p "$work"
complains 'not a regular file'
