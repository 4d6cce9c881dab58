#!/bin/bash
# The commands that a user of ollama, docker and systemctl tries either work, or
# print the right command.  Released meanings take precedence.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/ctl-library.sh"

chmod 0700 "$run"
cd "$work" || fail "no $work"
export HOME=$work

lacks() {
	no_match -q -- "$1" "$work/out" || fail "'$1' in: $(cat "$work/out")"
}

# run_node NAME BACKEND...: each backend has a log and the model of-BACKEND.
run_node() {
	local backend

	printf 'node:\n  name: %s\nbackends:\n' "$1" >drover.conf
	for backend in "${@:2}"; do
		mock_server "$1-$backend" ollama 0 "of-$backend"
		echo "a line of $backend" >"$backend.txt"
		printf '  - name: %s\n    url: %s\n    log: %s\n' "$backend" \
		    "$mock_url" "$work/$backend.txt" >>drover.conf
	done
	start "$1" "$bin/droverd" -f "$work/drover.conf" -r "$run" \
	    -s "$work/state-$1"
	for backend in "${@:2}"; do
		await "the model of $backend" output_has "^of-$backend" \
		    "$ctl" models
	done
	await "the effector" output_has 'a line' "$ctl" logs "$1/$2"
	await "a report" output_has '"number":1000' "$ctl" -j report
}

# Advice needs no daemon.
while IFS='|' read -r command advice; do
	# shellcheck disable=SC2086
	ends 64 "$bin"/$command
	complains "$advice"
done <<'END'
drover serve|systemctl start droverd
drover stauts|did you mean status?
drover lost.incident|cannot read "lost.incident"
droverctl --failed|droverctl faults
droverctl daemon-reload|droverctl config reload
droverctl history tiny|droverctl report
droverctl is-active ollama|droverctl status BACKEND
droverctl list nodes|did you mean nodes?
droverctl logs -u ollama|example: droverctl logs ollama
droverctl logs ollama --since 1h|--since/-s cannot be used with logs
droverctl ps -a|example: droverctl models;
droverctl repair ollama --dry-run|^droverctl: repair: .*droverctl plans
droverctl status --format json|did you mean --json?
droverctl stop tiny|droverctl unload BACKEND MODEL
droverctl unload tiny|example: droverctl unload n1/ollama llama3
droverstat --no-stream|did you mean --once?
droverstat tiny|droverctl status NAME
END

run_node n1 ollama
mkdir models
for verb in status list ls ps models; do
	ends 0 "$bin/drover" $verb
	has '^of-ollama'
done
ends 0 "$bin/drover" -d "$run" -t 1m --json status
has '"number":1000'
echo text >status
ends 1 "$bin/drover" status
complains 'cannot read "status"'
for name in '' ollama Ollama n1/ollama; do
	ends 0 "$bin/drover" logs -l 5 $name
	has '^a line of ollama$'
done
ends 0 "$ctl" -j report yesterday
jq -e '(.until_wall_ms - .since_wall_ms) / 86400000 | . >= 1 and . <= 2' \
    "$work/out" >/dev/null || fail "wrong period: $(cat "$work/out")"
ends 0 "$ctl" report yesterday
has '^Report from'
kill "$last"
wait "$last"

# The node's name is also a time, and the name of a backend.
run_node today ollama today
ends 0 "$ctl" logs today
has ' core\['
ends 64 "$ctl" logs
complains 'name one of the backends: today/ollama, today/today'
"$ctl" report today >"$work/out" 2>&1 || true
lacks '^Report from'
for name in ollama today/ollama of-ollama; do
	ends 0 "$ctl" status $name
	has '^today  *up'
	has '^ollama '
	has '^of-ollama'
	lacks of-today
	ends 0 "$ctl" inspect $name -j
	jq -e '.tables.backend | map(.name) == ["ollama"]' "$work/out" \
	    >/dev/null || fail "wrong backends: $(cat "$work/out")"
done
ends 0 "$ctl" show today
has '^of-ollama'
has '^of-today'
ends 4 "$ctl" status nothing
grep -q 'no node, backend or model "nothing"' "$work/err" ||
    fail "wrong error: $(cat "$work/err")"
kill "$last"
wait "$last"

# If no backend is named "ollama", the word selects the backends of that kind.
run_node rack gpu0
ends 0 "$ctl" logs ollama
has 'a line of gpu0'
