#!/bin/bash
# A restart kills the workers of a dead server even if they have overwritten
# their environment, as those of vLLM do.  They would keep the GPU's memory.
. "$(dirname "$0")/../lib/library.sh"

port=$(free_port)
mkdir "$work/state"
cat >"$work/server" <<END
#!/bin/sh
sleep 600 &
env -u DROVER_BACKEND sleep 600 &
exec python3 "$mock_program" ollama $port a
END
chmod +x "$work/server"
printf '%s\n' 'backends:' '  - name: one' "    url: http://127.0.0.1:$port" \
    "    command: $work/server" "    user: $(id -un)" >"$work/drover.conf"

restart() {
	"$bin/drover-effector" --act "$work/state" "$work/drover.conf" \
	    backend.restart n1 1.1.1 5 n1/one '' 0 >"$work/effect.log" 2>&1
}
session_has() {
	[ "$(pgrep -c -r D,R,S -s "$server")" -eq "$1" ]
}

restart
read -r server _ <"$work/state/effector/children/one"
kill -KILL "$server"
await "only the workers to remain" session_has 2
restart
grep -q '2 leftover processes killed' "$work/effect.log" ||
    fail "a worker was missed"
await "the workers to exit" session_has 0
