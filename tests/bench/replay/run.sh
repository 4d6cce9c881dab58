#!/bin/bash
# Replay request traces through drover, nginx and HAProxy to mock servers.
# The proxies are taken from PATH.
# README.md describes the method.
set -eu
. "$(dirname "$0")/common.sh"
replay=$DROVER_BUILD/bench/bench-replay
scenes='' loads='0.7 1.1' repeats=3 requests=2000 compression=10
proxies='drover nginx-least nginx-hash haproxy-12 haproxy-16 haproxy-24'
jobs=$((7 * $(nproc) / 2)) results='' format=()

usage() {
	cat >&2 <<END
usage: run.sh [OPTION]... TRACE...

  -s SCENES    default: all
  -l LOADS     shares of the capacity; default: $loads
  -p PROXIES   default: $proxies
  -r REPEATS   each uses another window of the trace; default: $repeats
  -n REQUESTS  in each window; default: $requests
  -c FACTOR    time compression; default: $compression
  -j JOBS      scenes that run at once; default: $jobs
  -o FILE      keep the result of each run, for report.py
  -m           print a Markdown table instead of JSON lines

Separate the items of a list with commas or spaces.
END
	exit 64
}

# Print a trace of short conversations, in which each turn extends the last.
generate_trace() {
	jq -nc 'range(120) | (. % 20) as $chat | (. / 20 | floor) as $turn | {
	    timestamp: (. * 100), input_length: (512 * ($turn + 2)),
	    output_length: (20 + . % 7 * 10),
	    hash_ids: ([0] + [range($turn + 1) | 1 + $chat * 10 + .])}'
}

# Check that requests were served, that the caches and the failure had an
# effect, and that drover understood both kinds of mock.
check_smoke() {
	jq -es 'length == 8 and all(.[]; .served > 0.5) and
	    all(.[] | select(.proxy == "drover"); .served == 1) and
	    any(.[]; .scene == "failing" and .served < 1) and
	    any(.[]; .hit_rate > 0.3)' "$results" >/dev/null ||
	    { cat "$results"; echo "FAIL: implausible results"; exit 1; }
}

smoke=false
[ "${1:-}" != --smoke ] || { smoke=true; shift; }
while getopts s:l:p:r:n:c:j:o:m option; do
	case $option in
	s)	scenes=${OPTARG//,/ } ;;
	l)	loads=${OPTARG//,/ } ;;
	p)	proxies=${OPTARG//,/ } ;;
	r)	repeats=$OPTARG ;;
	n)	requests=$OPTARG ;;
	c)	compression=$OPTARG ;;
	j)	jobs=$OPTARG ;;
	o)	results=$OPTARG ;;
	m)	format=(--markdown) ;;
	*)	usage ;;
	esac
done
shift $((OPTIND - 1))
$smoke || [ $# -gt 0 ] || usage
[[ $repeats =~ ^[1-9][0-9]*$ && $jobs =~ ^[1-9][0-9]*$ ]] || usage
require "$replay" droverd droverctl droverstat nginx haproxy jq python3 ip
work=$(mktemp -d)
trap 'kill -HUP $(jobs -p) 2>/dev/null || true; wait; rm -rf "$work"' EXIT
if $smoke; then
	scenes='ollama failing' loads=0.7 repeats=1 compression=5
	proxies='drover nginx-least nginx-hash haproxy-16'
	generate_trace >"$work/generated.jsonl"
	set -- "$work/generated.jsonl"
fi
: "${scenes:=$("$replay" -L)}" "${results:=$work/results}"
# Report a mistake now, instead of in the middle of the runs.
for trace; do
	"$replay" -p -n "$requests" -W "$repeats" -c "$compression" -- \
	    "$trace" "$first_port" >/dev/null
done
for scene in $scenes; do
	for load in $loads; do
		"$replay" -p -n 2 -s "$scene" -l "$load" -- "$1" \
		    "$first_port" >/dev/null
	done
done
: >"$results"

running=0
await_job() {
	wait -n || exit 1
	running=$((running - 1))
}

# Alternate the traces and loads, to spread the expensive runs over the time.
for window in $(seq "$repeats"); do
	for scene in $scenes; do
		for load in $loads; do
			for trace; do
				[ "$running" -lt "$jobs" ] || await_job
				"${isolate[@]}" "$here/job.sh" "$proxies" \
				    "$trace" "$scene" "$load" "$window" \
				    -W "$repeats" -n "$requests" \
				    -c "$compression" >>"$results" &
				running=$((running + 1))
			done
		done
	done
done
while [ "$running" -gt 0 ]; do
	await_job
done
! $smoke || check_smoke
"$here/report.py" "${format[@]}" "$results"
