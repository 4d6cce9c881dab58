# drover-capture without systemd.  Source this file after library.sh, and before
# droverd starts.  The variables work only in a build with tests.

[ "$(id -u)" -eq 0 ] || skip 'capture needs root'
export DROVER_TEST_CAPTURE_SOCKET=$work/capture.sock
export DROVER_TEST_CAPTURE_CONSENT=$work/capture-consent

# start_capture [PROGRAM]: give the consent, and act as drover-capture.socket.
# Sets $capture to the listener's pid, and logs to capture.log.
start_capture() {
	touch "$DROVER_TEST_CAPTURE_CONSENT"
	rm -f "$DROVER_TEST_CAPTURE_SOCKET"
	start capture python3 "$tests/helpers/accept-each" \
	    "$DROVER_TEST_CAPTURE_SOCKET" "${1:-$bin/drover-capture}"
	capture=$last
	await 'the capture socket' grep -qx listening "$work/capture.log"
}

# stop_capture: do what "droverctl capture off" does, but without waiting for
# the readers.
stop_capture() {
	rm "$DROVER_TEST_CAPTURE_CONSENT" "$DROVER_TEST_CAPTURE_SOCKET"
	kill "$capture"
}

# capture_readers: print the pids of the confined processes.
capture_readers() {
	local parents
	parents=$(pgrep -d , -P "$capture") && pgrep -P "$parents"
}

# is_captured BACKEND
is_captured() {
	"$bin/droverstat" -1 -d "$work/run" -j -t server_note |
	    jq -e --arg name "$1" 'any(.tables.server_note[];
	    .backend == $name and .topic == "capture" and .notable == "no")'
}

# await_capture BACKEND...: wait until the port of each is being read.
await_capture() {
	local backend
	for backend; do
		await "capture of $backend" is_captured "$backend"
	done
}
