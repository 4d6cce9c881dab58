#!/bin/bash
# The effector signals only processes that are known to be the model server: not
# a forwarder, not the runner of another model, and not a user's llama-server.
. "$(dirname "$0")/../lib/library.sh"
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -rn true 2>/dev/null || skip "cannot create a network namespace"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -rn bash "$0" "$@"
fi
ip link set lo up

mkdir -p "$work/state" "$work/bin" "$work/lib/ollama"
ln -s "$mock_program" "$work/bin/ollama"
ln -s "$tests/helpers/port-forwarder.py" "$work/bin/portfwd"
ln -s "$tests/helpers/port-forwarder.py" "$work/bin/docker-proxy"
echo 'import signal; signal.pause()' |
    tee "$work/bin/llama-server" >"$work/lib/ollama/llama-server"

# configure PORT SERVER-PORT
configure() {
	printf '%s\n' 'backends:' '  - name: one' \
	    "    url: http://127.0.0.1:$1" \
	    "    command: env OLLAMA_HOST=127.0.0.1:$2 $ollama" \
	    >"$work/drover.conf"
}
force=1	# STEP_FORCE
# effect CODE TEXT OPERATION [OPERAND [FLAGS]]
effect() {
	local rc=0
	timeout 60 "$bin/drover-effector" --act "$work/state" \
	    "$work/drover.conf" "$3" n1 1.1.1 5 n1/one "${4:-}" 0 "${5:-0}" 0 \
	    >"$work/effect.log" 2>&1 || rc=$?
	[ "$rc" -eq "$1" ] && grep -q "$2" "$work/effect.log" ||
	    fail "$3 exited with $rc: $(cat "$work/effect.log")"
}
await_port() {
	await "a response on port $1" curl -fs --noproxy '*' -m 2 \
	    "http://127.0.0.1:$1/api/version"
}
# runner SERVER MODEL
runner() {
	pgrep -P "$1" -f -- "--model [^ ]*sha256-$2"
}
has_exited() {
	! grep -qs . "/proc/$1/cmdline"
}
expect_running() {
	local pid
	for pid in "$@"; do
		! has_exited "$pid" || fail "process $pid was stopped"
	done
}
ollama="python3 $work/bin/ollama serve a,b version=0.30.0 loaded=2"
ollama+=" runners=$work"

# A forwarder with an unknown name answers like the server behind it.
# shellcheck disable=SC2086 # a list of words
start server env OLLAMA_HOST=127.0.0.1:11001 $ollama
server=$last
start forwarder python3 "$work/bin/portfwd" -host-port 11002 \
    -container-ip 127.0.0.1 -container-port 11001
forwarder=$last
await_port 11002
a=$(runner "$server" a) b=$(runner "$server" b)
configure 11002 11001
effect 20 "(pid $forwarder) has its port" backend.restart
effect 30 "(pid $forwarder) holds the port" model.unload b:latest "$force"
expect_running "$forwarder" "$server" "$a" "$b"

# A forced unload kills the llama-server of that model only.
configure 11001 11001
effect 0 "runner of b:latest" model.unload b:latest "$force"
await "the runner to exit" has_exited "$b"
expect_running "$server" "$a"

# A restart kills orphaned runners, but not a llama-server on the same file.
OLLAMA_HOST=127.0.0.1:11001 setsid sh -c '"$@" & echo $!' sh \
    python3 "$work/bin/llama-server" --model "$work/models/blobs/sha256-a" \
    --no-webui --offline >"$work/bystander"
kill -KILL "$server"
await "the server to exit" has_exited "$server"
effect 0 "1 leftover process killed" backend.restart
await "the orphan to exit" has_exited "$a"
expect_running "$(cat "$work/bystander")"

# A server that drover started can be restarted behind the forwarder.
read -r server _ <"$work/state/effector/children/one"
configure 11002 11001
effect 0 "the backend generates" backend.restart
has_exited "$server" || fail "the server was not restarted"
expect_running "$forwarder"

# An Ollama that comes up between two probes is still recognized as Ollama.
ollama="$ollama drop_first=1" configure 11001 11001
effect 0 "generates text with 1 model" backend.restart a:latest

# LM Studio responds to any path with status 200, and loads models on demand.
printf '%s\n' 'backends:' '  - name: one' '    url: http://127.0.0.1:11009' \
    "    command: python3 '$mock_program' lm-studio 11009 a" \
    >"$work/drover.conf"
effect 0 "loads its models on demand" backend.restart
read -r server _ <"$work/state/effector/children/one"
kill "$server"

# Two containers use the same port, and docker-proxy leads to the second.
has_own_network() {
	[ "$(readlink "/proc/$1/ns/net")" != "$(readlink /proc/$$/ns/net)" ]
}
for i in 1 2; do
	# shellcheck disable=SC2086 # a list of words
	start "container-$i" unshare -n env OLLAMA_HOST=0.0.0.0:11434 $ollama
	containers[i]=$last
	await "the namespace" has_own_network "$last"
	ip link add "host$i" type veth peer name eth0 netns "$last"
	ip address add "10.0.$i.1/24" dev "host$i"
	ip link set "host$i" up
	nsenter -n -t "$last" sh -c \
	    "ip address add 10.0.$i.2/24 dev eth0 && ip link set eth0 up"
done
start docker-proxy python3 "$work/bin/docker-proxy" -proto tcp \
    -host-port 11003 -container-ip 10.0.2.2 -container-port 11434
forwarder=$last
await_port 11003
await "the runner of the first container" runner "${containers[1]}" a
other=$(runner "${containers[1]}" a) a=$(runner "${containers[2]}" a)
configure 11003 11003
effect 0 "runner of a:latest" model.unload a:latest "$force"
await "the runner to exit" has_exited "$a"
expect_running "$forwarder" "$other" "${containers[@]}"
