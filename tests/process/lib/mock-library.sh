# Mock model servers; see docs/dev/test-servers.md.  library.sh sources this
# file.

mock_program=${tests%/*}/mock/serve

# The port and its newline can arrive separately.
mock_has_port() {
	local line
	read -r line <"$1" && [[ $line = [0-9]* ]]
}

# mock_server NAME KIND PORT MODELS [SETTING=VALUE...]: start a mock and wait
# until it listens.  PORT 0 selects a free port.  Sets mock_port, mock_url and
# last, and logs to NAME.log.
mock_server() {
	start "$1" python3 "$mock_program" "${@:2}"
	await "$1 to listen" mock_has_port "$work/$1.log"
	read -r mock_port <"$work/$1.log"
	mock_url=http://127.0.0.1:$mock_port
}

# mock_control NAME [CURL OPTION...]: call the control endpoint.  Without
# options, print the recorded requests as a JSON array.
mock_control() {
	curl -sS --fail-with-body --noproxy '*' --max-time 60 "${@:2}" \
	    "http://127.0.0.1:$(head -n 1 "$work/$1.log")/mock"
}

# mock_set NAME JSON: change settings.
mock_set() {
	mock_control "$1" -d "$2" || fail "cannot configure the mock $1"
}
