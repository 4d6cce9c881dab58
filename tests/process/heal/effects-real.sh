#!/bin/bash
# Test the effector's built-in operations on real servers.  It loads and unloads
# models, kills a hung runner, and verifies a restart by generating a token.  A
# restart kills the leftovers of the previous server and no other process.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
command -v jq >/dev/null || skip "jq is not installed"
real_install
short='{"model":"tiny:latest","prompt":"a","options":{"num_predict":3}}'
mkdir -p "$work/state/effector/children" "$work/state/backends" "$work/path"
cleanup_test() {
	real_end
}

force=1	# STEP_FORCE
# effect CODE TEXT OPERATION [OPERAND [FLAGS]]: require that exit status and output.
effect() {
	local code=$1 text=$2 rc=0
	PATH=$work/path:$PATH timeout 60 "$bin/drover-effector" --act \
	    "$work/state" "$work/drover.conf" "$3" n1 1.1.1 5 n1/one \
	    "${4:-}" 0 "${5:-0}" 0 >"$work/effect.out" 2>&1 || rc=$?
	[ "$rc" -eq "$code" ] && grep -q "$text" "$work/effect.out" ||
	    fail "$3 ${4:-}: $rc, $(cat "$work/effect.out")"
}
# configure LINE...: configure the backend at $real_url with these extra lines.
configure() {
	printf 'backends:\n  - name: one\n    url: %s\n' "$real_url" \
	    >"$work/drover.conf"
	for line in "$@"; do
		printf '    %s\n' "$line" >>"$work/drover.conf"
	done
}
# loaded MODEL FILTER: succeed if Ollama has the model loaded and it matches.
loaded() {
	curl -fs --noproxy '*' -m 30 "$real_url/api/ps" | jq -e \
	    --arg model "$1" "[.models[] | select(.name == \$model)][0] |
	    . != null and ($2)" >/dev/null
}
# runner MODEL: print the process id of the model's runner for $real_port.
runner() {
	local blob
	blob=$(real_post /api/show "{\"model\":\"$1\"}" |
	    jq -r .modelfile | sed -n 's/^FROM //p')
	pgrep -f "runner .*$blob" | while read -r pid; do
		! tr '\0' '\n' <"/proc/$pid/environ" |
		    grep -q "^OLLAMA_HOST=.*:$real_port$" || echo "$pid"
	done
}
serves_at() {
	ss -Hltnp "sport = :$1" | sed -n 's/.*pid=\([0-9]*\).*/\1/p'
}
# kill_server PORT: kill a server and wait for its exit.  A server that is still
# exiting would be stopped along with its runner, which then would not count as
# a leftover.
kill_server() {
	local pid
	pid=$(serves_at "$1")
	kill -KILL "$pid"
	await "the server at $1 to exit" gone "$pid"
}
# is_asked RUNNER: succeed if the runner's port has unread data.
is_asked() {
	local port
	port=$(tr '\0' ' ' <"/proc/$1/cmdline" |
	    sed -n 's/.* --port \([0-9]*\).*/\1/p')
	ss -Htn state established "sport = :$port" | finds '^[1-9]'
}

for name in ollama old-ollama; do
	# shellcheck disable=SC2034 # for real.sh
	real_ollama=$real/bin/$name
	rm -f "$work/tiny"
	real_start ollama 0
	real_models vectors
	configure "models: vectors:latest"

	# The configured model is pinned in memory, and the other one expires as
	# usual.
	effect 0 "tiny:latest is in memory and generates" model.load \
	    tiny:latest
	effect 0 "in memory" model.load vectors:latest
	loaded tiny:latest '.expires_at[0:4] | tonumber < 2100' ||
	    fail "tiny is kept loaded indefinitely"
	loaded vectors:latest '.expires_at[0:4] | tonumber > 2100' ||
	    fail "vectors is not kept loaded"
	effect 20 "does not have none" model.load none:latest
	effect 0 "freed .* MiB" model.unload vectors:latest

	# A hung runner does not unload on request.  It is killed, and the
	# server keeps running.
	hung=$(runner tiny:latest)
	kill -STOP "$hung"
	real_post /api/generate "$short" \
	    >"$work/client.log" &
	started="$started $!"
	await "the request to wait for the runner" is_asked "$hung"
	effect 0 "runner of tiny:latest" model.unload tiny:latest "$force"
	await_within 20 "the runner to exit" gone "$hung"
	effect 0 "generates" model.load tiny:latest

	# A killed server leaves its runner behind.  So does an unrelated
	# server.
	one_port=$real_port one_url=$real_url left=$(runner tiny:latest)
	real_start ollama 0
	real_post /api/generate "$short" \
	    >"$work/client.log"
	others=$(runner tiny:latest)
	kill_server "$real_port"
	kill_server "$one_port"
	real_port=$one_port real_url=$one_url
	configure "command: $work/ollama-$one_port"
	effect 0 "1 leftover process killed; the backend generates text with 1 model" \
	    backend.restart tiny:latest
	await "the leftover process has exited" gone "$left"
	kill -0 "$others" || fail "the runner of another server was killed"
	loaded tiny:latest true || fail "tiny is not in memory"

	# For a server that drover started, the leftovers are found by their
	# session.
	left=$(runner tiny:latest)
	kill -STOP "$left"
	kill_server "$one_port"
	effect 0 "1 leftover process killed; the backend generates" \
	    backend.restart tiny:latest
	await "the leftover process has exited" gone "$left"

	# A hung server cannot list its models, so they are passed as an
	# argument.
	kill -STOP "$(serves_at "$one_port")" "$(runner tiny:latest)"
	effect 0 "the backend generates text with 1 model" backend.restart tiny:latest
	kill -KILL "$(runner tiny:latest)" "$others"
	kill_server "$one_port"
done

# A unit that does not stop is killed before systemd's own timeout.
cat >"$work/path/systemctl" <<END
#!/bin/sh
echo "\$*" >>"$work/systemctl"
case "\$*" in
*" restart "*)
	until [ -e "$work/killed" ]; do sleep 0.1; done
	setsid "$work/ollama-$one_port" >"$work/unit.log" 2>&1 & ;;
*" show "*)	echo ActiveState=deactivating ;;
*" kill "*)	touch "$work/killed" ;;
esac
END
chmod +x "$work/path/systemctl"
configure "unit: ollama.service"
effect 0 "generates text with 1 model" backend.restart tiny:latest
grep -q -- "kill -s KILL -- ollama.service" "$work/systemctl" ||
    fail "$(cat "$work/systemctl")"
kill -KILL "$(serves_at "$one_port")"

# llama-server responds before it has loaded its model.  An embedding server
# cannot generate a token, so a response is enough.
real_start llama-server 0
configure "command: $work/llama-server-$real_port"
effect 0 "the backend generates" backend.restart
kill -STOP "$(serves_at "$real_port")"
effect 0 "the backend generates" backend.restart
effect 20 "does not have" model.load tiny
kill_server "$real_port"
real_command llama-server "$real_port" --embeddings -m "$real/vectors.gguf"
effect 0 "the backend responds\|the backend generates" backend.restart
kill_server "$real_port"
printf '#!/bin/sh\nsleep 0.3\n' >"$work/llama-server-$real_port"
effect 20 "exited" backend.restart
