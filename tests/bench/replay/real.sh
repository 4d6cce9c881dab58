#!/bin/bash
# Compare the mock servers of run.sh with real llama-servers.
#
# real.sh calibrate
#	Fit the model of a server to llama-server, and print the fitted SERVER
#	and the model's error.
# real.sh confirm SERVER TRACE [PROXY...]
#	Replay the trace through each proxy in turn, to two new llama-servers.
# real.sh predict SERVER TRACE [PROXY...]
#	Replay it in the same way to two mocks with the speed of SERVER.
#
# The last two print the runs for report.py.  REPLAY_REQUESTS and REPLAY_LOAD
# set the length and the load.  fitted.h describes the scene.
set -eu
. "$(dirname "$0")/common.sh"
case ${1:-}:$# in
calibrate:1|confirm:[3-9]|predict:[3-9]) ;;
*)	sed -n '4,13s/^# \?//p' "$0" >&2
	exit 64 ;;
esac
require "$DROVER_BUILD/bench/bench-replay"{,-calibrate} droverd jq curl ip
# The installation needs the network, so it precedes the namespace.
if [ -z "${REPLAY_SERVERS:-}" ]; then
	REPLAY_SERVERS=$("$DROVER_SOURCE/tests/real/install" servers) ||
	    { echo "SKIP: $REPLAY_SERVERS"; exit 77; }
	export REPLAY_SERVERS
	exec "${isolate[@]}" "$0" "$@"
fi
use_test_library
. "$DROVER_SOURCE/tests/process/lib/real.sh"
real=$REPLAY_SERVERS

# Each word of trace_text() is one token of this model.  As in a large model,
# the feed-forward layers cost more than attention.  Its weights are random.
make_model() {
	local words='for (const a of "abcdefghijklmnop")\
for (const b of "abcdefghijklmnop")\
for (const c of ["", ..."abcdefghijklmnop"])\
vocabulary.push(["\\u2581" + a + b + c, NORMAL]);'
	sed -e 's/large: \[.*\]/large: [32, 16384, 1, 1]/' \
	    -e "/^const parts = /i $words" \
	    "$DROVER_SOURCE/tests/real/model.mjs" >"$work/model.mjs"
	"$real/node" "$work/model.mjs" "$work/model.gguf" large
}

# serve PORT.  The slots and the batch size must match fitted.h.
serve() {
	OPENBLAS_NUM_THREADS=1 OMP_NUM_THREADS=1 start "server-$1" \
	    "$real/bin/llama-server" --offline --host 127.0.0.1 --port "$1" \
	    -m "$work/model.gguf" --alias model0 -c 65536 -np 4 -b 512 -t 1 \
	    -fa off --ignore-eos --log-verbosity 1
	await 60 'llama-server to be ready' answers_at \
	    "http://127.0.0.1:$1/health"
}

# replay PROXIES [OPTION].  The default load is low, because the real servers
# have much less capacity on a trace than the fitted ones.
replay() {
	"$here/job.sh" "$1" "$trace" equal "${REPLAY_LOAD:-0.35}" 1 \
	    -n "${REPLAY_REQUESTS:-600}" -f "$server" "${@:2}"
}

server=${2:-} trace=${3:-} proxies=${*:4}
: "${proxies:=drover nginx-least nginx-hash haproxy-4}"
case $1 in
calibrate)
	make_model
	serve "$first_port"
	"$DROVER_BUILD/bench/bench-replay-calibrate" "$first_port"
	;;
confirm)
	make_model
	for proxy in $proxies; do
		serve $((first_port + 1))
		first=$last
		serve $((first_port + 2))
		replay "$proxy" -x
		kill "$first" "$last"
		wait
	done
	;;
predict)
	replay "$proxies"
	;;
esac
