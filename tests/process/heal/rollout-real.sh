#!/bin/bash
# Upgrade three hosts from the real Ollama 0.9.6 to 0.24 under load, across a
# change of leader.  A throttled build is undone on the first host, an identical
# build is never stopped, and no request is lost.
#
# ROLLOUTS or $2 is the number of rollouts of the identical build.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
. "$tests/lib/real.sh"
real_install
cleanup_test() {
	real_end
}

# A host's file "version" selects the build that its command starts.
mkdir -m 0700 "$work/hooks"
cat >"$work/hooks/backend.upgrade" <<END
#!/bin/sh
echo "\$5" >"$work/\$1/version"
echo "installed \$5"
END
chmod 0700 "$work/hooks/backend.upgrade"
cp -p "$work/hooks/backend.upgrade" "$work/hooks/backend.downgrade"
cat >"$work/serve" <<END
#!/bin/sh
export DROVER_TEST="$work" HOME="$work/\$1" OLLAMA_NO_CLOUD=1
case \$(cat "$work/\$1/version") in
0.9.6)	exec "$real/bin/old-ollama" serve ;;
0.24.0)	exec "$real/bin/ollama" serve ;;
slow)	exec python3 "$tests/helpers/throttle.py" "$real/bin/ollama" serve ;;
esac
END
chmod +x "$work/serve"
printf 'FROM %s\nPARAMETER num_thread 1\nPARAMETER frequency_penalty 0.5\n' \
    "$real/tiny.gguf" >"$work/Modelfile"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
add_hosts n1 n2 n3
for node in n1 n2 n3; do
	echo 0.9.6 >"$work/$node/version"
	lines=('healing:' "  hooks: $work/hooks" 'backends:' '  - name: ollama'
	    '    url: http://127.0.0.1:11434' "    command: $work/serve $node"
	    '    user: root')
	if [ $node = n1 ]; then
		found_cluster "${lines[@]}"
	else
		join_node $node "${lines[@]}"
	fi
	await_within 120 "Ollama on $node" \
	    on_host $node curl -fs 127.0.0.1:11434
	HOME=$work/$node on_host $node "$real/bin/old-ollama" create tiny \
	    -f "$work/Modelfile" >"$work/create.log" 2>&1
	on_host $node curl -fsS 127.0.0.1:11434/api/generate \
	    -d '{"model": "tiny", "keep_alive": -1}' >/dev/null
done
await_within 120 "three voters" members n1 voter 3
await "three replicas" has n1 models \
    '[.models[] | select(.state == "loaded")] | length == 3'
await "the feature level" has n1 cluster/status '.state.feature_level >= 17'

send_requests() {
	while [ ! -e "$work/stop" ]; do
		on_host "$1" curl -sS --max-time 120 --rate 2/s -w '\n' \
		    '127.0.0.1:11435/api/generate#[1-10]' -d '{"model": "tiny",
		    "prompt": "a", "stream": false,
		    "options": {"num_predict": 16}}' || echo failed
	done >"$work/$1.responses"
}
for node in n1 n3; do
	send_requests $node &
	clients="${clients:-} $!"
	started="$started $!"
done
all_run() {
	has n1 backends "[.backends[] | select(.state == \"up\" and
	    .version == \"$1\")] | length == 3"
}
has_ended() {
	has n1 rollouts '.rollouts | all(.state == "succeeded") or
	    any(.state == "rolled-back" or .state == "failed")'
}

ctl n2 bench tiny || fail "the benchmark failed"

echo "an upgrade continues without its client and its leader"
# On some processors, this version really reads prompts six times as slowly.
ctl n2 rollout all --to 0.24.0 -r upgrade --tolerance 95
await_within 300 "the second plan" has n1 rollouts \
    '.rollouts[1].state == "running" or .rollouts[0].state == "rolled-back"'
await_leader n1
kill_core "$leading"
await_within 600 "the upgrade to end" has_ended
ctl n1 rollouts
ctl n1 benchmarks
await "the new version on all hosts" all_run 0.24.0

echo "a slower build is undone on the first host"
! ctl n2 rollout all --to slow -r slower --wait || fail "it was not stopped"
has n2 rollouts '.rollouts[-3:] | map(.state) == ["rolled-back", "not started",
    "not started"] and (.[0].result | test("slower"))' ||
    fail "wrong outcome: $(ask n2 rollouts)"
[ "$(sort -u "$work"/n?/version)" = 0.24.0 ] || fail "it was not undone"
await "the previous version on all hosts" all_run 0.24.0

for ((round = 1; round <= ${ROLLOUTS:-${2:-1}}; round++)); do
	echo "identical build, round $round"
	ctl n2 rollout all --to 0.24.0 -r identical --wait ||
	    fail "an identical build was stopped"
done

touch "$work/stop"
# shellcheck disable=SC2086 # a list of process IDs
wait $clients
no_match -v '"done":true' "$work"/n?.responses || fail "requests were lost"
echo "$(cat "$work"/n?.responses | wc -l) requests, none lost"
