#!/bin/bash
# A real Ollama in a rootless Podman container, with droverd as a service that
# has the unit's capabilities.  Then a user without access to the socket.
if [ -z "${DROVER_UNSHARED:-}" ] && unshare -mn true 2>/dev/null; then
	DROVER_UNSHARED=1 exec unshare -mn bash "$0" "$@"
fi
. "$(dirname "$0")/../lib/library.sh"
[ -n "${DROVER_UNSHARED:-}" ] || skip "containers need root"
. "$tests/lib/healing-library.sh"
real_install
. "$tests/lib/podman.sh"
time_scale 4

# Prepare the user daemon for rootless Podman, in this mount namespace only.
echo daemon:100000:65536 >"$work/ids"
mount --bind "$work/ids" /etc/subuid
mount --bind "$work/ids" /etc/subgid
mknod -m 666 /run/tun c 10 200
mount --bind /run/tun /dev/net/tun
mkdir /run/real /run/bin
mount --bind "$real" /run/real
mount --bind "$bin" /run/bin
mkdir -m 0700 "$engine/xdg"
mkdir "$work/home"
chmod 0755 "$work"
chown -R daemon: "$engine" "$work/home"
cd "$work" || exit
# shellcheck disable=SC2034 # podman.sh reads it.
as_owner=(setpriv --reuid daemon --regid daemon --clear-groups
    env "HOME=$engine" "XDG_RUNTIME_DIR=$engine/xdg")
podman_start
podman_run ollama 11434 -v /run/real:/opt:ro -v "$work/home:/data/.ollama" \
    -e HOME=/data -e OLLAMA_HOST=0.0.0.0 -e OLLAMA_NO_CLOUD=1 \
    localhost/empty /opt/bin/ollama serve
real_url=http://127.0.0.1:11434
await "Ollama to respond" answers_at $real_url/api/version
real_models tiny
real_post /api/generate '{"model":"tiny","prompt":"a","stream":false,
    "options":{"num_predict":1}}' >"$work/first.log"

cat >"$work/drover.conf" <<END
node: {name: n1}
healing: {hooks: $work/hooks}
backends:
  - name: ollama
    url: $real_url
    container: ollama
    container_socket: $socket
policies:
  - name: restart
    stage: auto
    allow: backend.restart
END
chmod 0644 "$work/drover.conf"
rights=$(sed -n 's/^CapabilityBoundingSet=//p' \
    "$DROVER_SOURCE/packaging/droverd.service.in")
rights=${rights//CAP_/,+}
rights=${rights// /}
rmdir "$work/run" "$work/state"
start droverd setpriv --no-new-privs --bounding-set "-all${rights,,}" \
    /run/bin/droverd --service --user nobody --router-user nobody \
    -f "$work/drover.conf" -r "$work/run" -s "$work/state"
# shellcheck disable=SC2034 # finish reads it.
droverd=$last
await "the server's processes to be measured" backend_has \
    '.repair == "container" and .message == "" and .models_loaded == 1'
output_has 'Listening on' "$ctl" logs n1/ollama -l 1000 ||
    fail "the log is missing: $("$ctl" logs n1/ollama 2>&1)"
await "the host path of the store" grep -qF \
    "filesystem/models: $work/home/models " "$work/droverd.log"

# No command line leads to the server, so only the engine can identify it.
kill -STOP "$(pod inspect -f '{{.State.Pid}}' ollama)"
await "the stopped server to be noticed" backend_has \
    '.message | test("process is stopped")'
await_within 180 "the restart" plan \
    '.strategy == "backend.restart" and .state == "succeeded"'
curl -fsS --noproxy '*' -m 10 "$real_url/api/ps" |
    jq -e '.models[0].name == "tiny:latest"' >/dev/null ||
    fail "the model was not reloaded"

# An idle container is stopped, and a request starts it again.
sed -i '/container_socket:/a\    idle_stop: 3s' "$work/drover.conf"
"$ctl" config reload
await "the container to be stopped" output_has '^false$' \
    pod inspect -f '{{.State.Running}}' ollama
backend_is asleep || fail "$("$ctl" backends)"
curl -fsS --noproxy '*' -m 60 127.0.0.1:11435/api/generate -d '{"model":"tiny",
    "prompt":"a","stream":false,"options":{"num_predict":1}}' | jq -e .done
sed -i '/idle_stop:/d' "$work/drover.conf"
finish

mkdir -m 0700 "$work/user"
chown nobody "$work/user"
chgrp daemon "$socket"
chmod 0660 "$socket"
start droverd setpriv --reuid nobody --regid nogroup --clear-groups \
    /run/bin/droverd -f "$work/drover.conf" -r "$work/user/run" \
    -s "$work/user/state"
await "the remedy" grep -q \
    "Permission denied; add droverd's user to the group daemon" \
    "$work/droverd.log"
