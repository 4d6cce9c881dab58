#!/bin/bash
# The real Ollama, installed as its documentation says, gives no fault: first
# with a closed home directory, and then in real Docker with a named volume.
# The Docker engine runs only inside the test's machine.  The GPU is a mock.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/docker-library.sh"
time_scale 4

# check_store DIRECTORY: the store is monitored and verified without a fault.
check_store() {
	local weights
	! on n1 runuser -u drover -- ls "$1" 2>/dev/null || fail "$1 is open"
	await "the free space of $1" output_has "${1: -20} .*[0-9]" \
	    on n1 droverstat -1 -t device -c label,free
	on n1 droverctl doctor >"$work/doctor.log" || fail 'the doctor objects'
	weights=$(on n1 find "$1/blobs" -size +100k)
	on n1 truncate -s +1 "$weights"
	await_within 120 'the damage to be found' has n1 faults \
	    '.faults | any(.class == "model.damaged")'
	has n1 faults '.faults | all(.class == "model.damaged")' ||
	    fail 'there is another fault'
	on n1 truncate -s -1 "$weights"
	await_within 120 'the fault to end' has n1 faults \
	    '.faults | all(.state == "resolved" or .state == "cleared")'
}

# check_cleanup DIRECTORY: disk.clean removes only an unused blob.
check_cleanup() {
	local unused filter='.plans[] | select(.strategy == "disk.clean") | .id'
	unused=$1/blobs/sha256-$(printf 'b%.0s' {1..64})
	on n1 sh -c "cat /dev/zero >$unused; touch -d '3 days ago' $1/blobs/*" \
	    2>/dev/null
	await_within 120 'a cleanup to be proposed' has n1 plans "$filter"
	plan=$(jq -r "$filter" "$work/response.log") approve n1
	on n1 test ! -e "$unused" || fail 'the unused blob was not removed'
	[ -n "$(on n1 find "$1/blobs" -size +100k)" ] || fail 'a model was lost'
}

has_video_group() {
	on n1 ps -C "$1" -o supgrp= | finds -w video
}

add_machine n1
install_ollama n1
on n1 chmod 0700 /usr/share/ollama
on n1 install -m 0660 -g video /dev/null /dev/nvidiactl
cp "$DROVER_BUILD/tests/libfake-nvml-new.so" "$work/share/nvml.so"
put n1 /srv/nvml-script 'set reasons 0'
put n1 /etc/systemd/system/droverd.service.d/nvml.conf '[Service]' \
    Environment=FAKE_NVML=/srv/nvml-script
put n1 /etc/drover/drover.conf 'scrub: {interval: 2s}' \
    'collect: {nvml_library: /srv/share/nvml.so, kernel_log: /dev/null}'
install_drover n1
await 'the GPU process' has_video_group drover-gpu
! has_video_group drover-core || fail 'the core is in the group video'
check_store /usr/share/ollama/.ollama/models

on n1 systemctl -q disable --now ollama droverd
on n1 sh -c 'rm -r /var/lib/drover/*'
install_docker
build_image
home=/root
on n1 docker run -d -v "ollama:$home/.ollama" -p 11434:11434 --name ollama \
    ollama >"$work/run.log" 2>&1
await_within 120 'Ollama in Docker' on n1 curl -sf 127.0.0.1:11434/api/version
on n1 ollama create tiny -f /srv/Modelfile >"$work/create.log" 2>&1
on n1 systemctl start droverd
await 'the container' backend_is n1 ollama '.repair == "container"'
check_store /var/lib/docker/volumes/ollama/_data/models
check_cleanup /var/lib/docker/volumes/ollama/_data/models
on n1 droverctl logs n1/ollama >"$work/logs.log"
grep -q 'Listening on' "$work/logs.log" || fail 'the log is missing'
no_match -q /api/ps "$work/logs.log" || fail 'the log shows polls'

# Each restart changes the carrier of Docker's bridge twice.
for _ in 1 2 3; do
	on n1 docker restart -t 1 ollama >"$work/run.log"
	await 'the restart' on n1 curl -sf 127.0.0.1:11434/api/version
done
await 'the backend' backend_is n1 ollama '.state == "up"'
await_within 120 'the restarts to be over' is_calm n1
on n1 kill -STOP "$(on n1 docker inspect -f '{{.State.Pid}}' ollama)"
await_proposal n1 'through the container ollama'
approve n1
output_lacks 'opened: .*\(flap\|unreadable\)' on n1 journalctl -u droverd ||
    fail 'a restart raised a false fault'

# Docker gives an unknown user the home directory /.
on n1 docker rm -f ollama >"$work/run.log"
on n1 install -d -m 0700 -o 1000 /srv/ollama
on n1 docker run -d -p 11434:11434 --name ollama --restart always \
    -v /usr/bin/dash:/bin/sh:ro -v /usr/bin/sleep:/bin/sleep:ro \
    --user 1000 -v /srv/ollama:/.ollama --entrypoint /bin/sh ollama -c \
    'test ! -e /.ollama/slow || sleep 1000; exec ollama serve' >"$work/run.log"
await 'the new container' backend_is n1 ollama \
    '.state == "up" and .owner_state == "running"'
await 'the store of the user' output_has '/srv/ollama/models .*[0-9]' \
    on n1 droverstat -1 -t device -c label,free

# docker-proxy holds the port while the server behind it is still starting.
on n1 touch /srv/ollama/slow
on n1 kill -KILL "$(on n1 docker inspect -f '{{.State.Pid}}' ollama)"
await 'the slow start' on n1 pgrep -x sleep
printf '{"backend": "ollama", "url": "%s", "inspect": true}\n' \
    http://127.0.0.1:11434 |
    on n1 /opt/drover/libexec/drover/drover-effector --log /var/lib/drover - |
    jq -e '.owner == "ollama"' >/dev/null || fail 'the owner was lost'
await 'the starting container' backend_is n1 ollama \
    '.repair == "container" and .owner_state == "starting"'

# A store that is not on a mount has no path on the host, and is not monitored.
on n1 systemctl stop droverd
on n1 docker rm -f ollama >"$work/run.log"
on n1 docker run -d -p 11434:11434 --name ollama ollama >"$work/run.log"
await_within 120 'Ollama in Docker' on n1 curl -sf 127.0.0.1:11434/api/version
on n1 systemctl start droverd
await 'the container' backend_is n1 ollama '.owner_state == "running"'
await 'the store to be dropped' on n1 test ! -L /run/drover/store.ollama
