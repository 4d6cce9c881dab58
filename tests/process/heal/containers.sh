#!/bin/bash
# A backend in a real Podman container: the advice to configure it, its state,
# its log, restarts, and the repair of a model that has lost its GPU.
if [ -z "${DROVER_UNSHARED:-}" ] && unshare -mn true 2>/dev/null; then
	DROVER_UNSHARED=1 exec unshare -mn bash "$0" "$@"
fi
. "$(dirname "$0")/../lib/library.sh"
[ -n "${DROVER_UNSHARED:-}" ] || skip "containers need root"
. "$tests/lib/healing-library.sh"
. "$tests/lib/podman.sh"
time_scale 10

# configure NAME SOCKET
configure() {
	cat >"$work/drover.conf" <<-END
	node: {name: n1}
	collect: {interval: 250ms}
	healing: {hooks: $work/hooks}
	END
	[ $# -eq 0 ] || cat >>"$work/drover.conf" <<-END
	backends: [{name: ollama, url: "http://127.0.0.1:11434",
	    container: "$1", container_socket: "$2"}]
	END
}
reconfigure() {
	configure "$@"
	"$ctl" config reload >"$work/reload.log"
}
# generate MEMBERS [LABEL]: the label appears in the server's log.
generate() {
	curl -fsS --noproxy '*' -m 30 \
	    "http://127.0.0.1:11434/api/generate?${2:-}" \
	    -d "{\"model\":\"tiny:latest\",$1}"
}
# approve CLASS: approve the proposed restart for a fault.
approve() {
	await_within 90 "a restart for $1" plan \
	    '.strategy == "backend.restart" and .state == "proposed"' "$1"
	"$ctl" approve "$(newest)" >"$work/approve.log" 2>&1
}
on_gpu() {
	"$ctl" -j models | jq -e '.models[0].memory_gpu > 0'
}

for name in 'my server' ../images/x '' -x; do
	configure "$name" "$socket"
	"$bin/droverd" -n -f "$work/drover.conf" >"$work/check.log" 2>&1 || true
	grep -q 'backends\[0\].container: .*allowed' "$work/check.log" ||
	    fail "the name \"$name\" was accepted"
done

mkdir "$work/shared"
cp -r "${mock_program%/*}" "$work/shared"
ln -s mock/serve "$work/shared/ollama"
podman_start
podman_run ollama 11434 -v "$work/shared:/state" -e OLLAMA_HOST=0.0.0.0:11434 \
    localhost/empty /bin/sh -c '[ ! -e /state/broken ] &&
    exec /usr/bin/python3 /state/ollama serve tiny size=1073741824'
await "the server to listen" generate '"prompt":"a"' first
configure
launch
await "the advice" backend_has '.repair == "unlisted" and
    (.message | test("set backends\\[\\].container"))'

reconfigure ollama "$work/none.sock"
await "a missing socket to be reported" grep -q \
    'none.sock: No such file or directory; start' "$work/droverd.log"
# A short name must not select a container whose ID starts with it.
prefix=$(cut -c1-3 "$work/run.log")
reconfigure "$prefix" "$socket"
await "a wrong name to be reported" backend_has \
    ".message | test(\"no container $prefix at\")"
reconfigure ollama "$socket"
await "the container to be found" backend_has \
    '.repair == "container" and .message == ""'

start follow "$ctl" logs -f n1/ollama
await "the old lines" grep -q '?first' "$work/follow.log"
generate '"prompt":"a"' second >/dev/null
await "the new line" grep -q '?second' "$work/follow.log"
kill "$last"
[ "$(grep -c -e '^11434$' -e '?first' "$work/follow.log")" -eq 2 ] ||
    fail "lines were lost or repeated"

# The model's only replica falls back to the CPU.  It is still loaded when the
# first plan is approved, and has expired when the second one is.
for keep_alive in -1 0; do
	await "the model to be on the GPU" on_gpu
	curl -fsS --noproxy '*' http://127.0.0.1:11434/mock -d '{"gpu": 0}'
	generate '"prompt":"third"' >/dev/null
	await_within 90 "a plan" plan '.state == "proposed"' model.offgpu
	generate "\"keep_alive\":$keep_alive" >/dev/null
	approve model.offgpu
	await "the plan to succeed" plan '.state == "succeeded"' model.offgpu
	on_gpu >/dev/null || fail "the model is not on the GPU after the plan"
done

pod kill ollama >/dev/null
await "the exit status" backend_has \
    '.message == "container ollama has exited with status 137" and
    .owner_state == "stopped"'
touch "$work/shared/broken"
approve backend.crash
await "the restart to fail" eval '"$ctl" -j plan "$(newest)" |
    jq -e "any(.steps[]; .result | test(\"exited\"))"'
finish
