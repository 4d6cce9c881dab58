# Functions for the tests of "droverctl intercept".  Source this file after
# machine-library.sh.  The server runs on n1, and the test itself is a remote
# client with the address 10.77.0.100.
ip address add 10.77.0.100/24 dev switch
# A real machine's services have these rights.
nspawn_options+=(--capability=CAP_NET_ADMIN --capability=CAP_BPF
    --system-call-filter=bpf)
export no_proxy='*'
short='{"model": "tiny", "prompt": "Hi", "stream": false,
    "options": {"num_predict": 3}}'

# set_ollama LINE...: restart the Ollama on n1 with these settings of its unit.
set_ollama() {
	put n1 /etc/systemd/system/ollama.service.d/test.conf '[Service]' "$@"
	on n1 systemctl daemon-reload
	on n1 systemctl restart ollama
	await 'Ollama' on n1 curl -sf 127.0.0.1:11434/api/version
}

intercept() {
	on n1 droverctl intercept "$@" </dev/null >"$work/intercept.log" 2>&1
}

# is_refused PATTERN ARGUMENT...: the command fails with this message.
is_refused() {
	! intercept "${@:2}" && grep -q -- "$1" "$work/intercept.log"
}

# answer local|remote PORT/PATH [CURL OPTION...]: print the status, followed by
# the backend if the router has served the request, as in "200 n1/ollama".
answer() {
	local client=(curl "10.77.0.1:$2")
	[ "$1" = remote ] || client=(on n1 curl "127.0.0.1:$2")
	"${client[@]}" -s --connect-timeout "${connect_seconds:-1}" \
	    -m "${patience:-60}" -o /dev/null \
	    -w '%{http_code} %header{drover-backend}' "${@:3}" | xargs
}

# gets ANSWER ARGUMENT...
gets() {
	answer "${@:2}" >"$work/answer.log"
	[ "$(<"$work/answer.log")" = "$1" ]
}

# expect ANSWER ARGUMENT...
expect() {
	[ "$1" = 000 ] || local connect_seconds=30
	gets "$@" || fail "\"${*:2}\" got $(<"$work/answer.log") instead of $1"
}

# These two give up quickly, so use them only with await.
is_routed() {
	patience=2 gets '200 n1/ollama' local 11434/api/version
}

is_direct() {
	patience=2 gets 200 local 11434/api/version
}

doctor_says() {
	on n1 droverctl doctor >"$work/doctor.log" 2>&1 || true
	grep -q -- "$1" "$work/doctor.log"
}
