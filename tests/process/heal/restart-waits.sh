#!/bin/bash
# While an operator restarts the only replica of a model, requests wait instead
# of failing, on the backend's node and on another.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/tuning-library.sh"

cat >"$work/server" <<END
#!/bin/sh
sleep 1
exec "$DROVER_BUILD/tests/mock-backend" -k llama-server -s 2 "\$1"
END
chmod +x "$work/server"
port=$(free_port)
found_cluster
seat=--plain join_node n2 'backends:' \
    "$(entry tuned "$port" "$work/server $port")"
await_keys 2
await_within 120 'n1 to reach the backend on n2' reaches_tuned

for node in n1 n2; do
	router=$(router_of "$node")
	start "load-$node" "$DROVER_BUILD/tests/open-load" -c 2 -T 120 -k 4 \
	    -g 25 -e "$work/stop" -p /v1/completions "${router#*:}"
	loads+=("$last")
done
ctl n1 restart n2/tuned -r test -y --force n2/tuned >"$work/restart.log"
await 'the restart' has n1 'plans?ended=yes' '.plans |
    any(.strategy == "backend.restart" and .state == "succeeded")'
touch "$work/stop"
wait "${loads[@]}"
jq -se 'all(.asked > 0 and .answered == .asked)' "$work"/load-n?.log \
    >/dev/null || fail 'requests were lost'
