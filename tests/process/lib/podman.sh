# A private Podman for tests.  Source this file after library.sh, in a test that
# runs in its own mount and network namespaces.  Nothing is downloaded: the image
# is nearly empty, and its containers mount the host's /usr.

for program in podman runc slirp4netns; do
	command -v $program >/dev/null || skip "$program is not installed"
done
ip link set lo up
# Podman uses these directories whatever its options say.
mount -t tmpfs -o mode=755 none /run
mkdir -p /var/lib/containers
mount -t tmpfs -o mode=755 none /var/lib/containers
mount -t tmpfs none /dev/shm
engine=$work/engine
socket=$engine/api.sock
# The words that run a command as the owner of the engine.
as_owner=()
mkdir "$engine"
export CONTAINERS_CONF=$engine/containers.conf
cat >"$CONTAINERS_CONF" <<END
[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
tmp_dir = "$engine/tmp"
[network]
network_config_dir = "$engine/net"
END
podman_options=(--root "$engine/root" --runroot "$engine/run"
    --storage-driver vfs)

pod() {
	"${as_owner[@]}" podman "${podman_options[@]}" "$@"
}

# podman_start: create the image, and serve the API at $socket.
podman_start() {
	local name
	mkdir "$work/image" "$work/image"/{usr,tmp}
	for name in bin lib lib64; do
		ln -s "usr/$name" "$work/image/$name"
	done
	tar -C "$work/image" -c . |
	    pod import -q - localhost/empty >"$work/import.log" 2>&1
	start podman "${as_owner[@]}" podman "${podman_options[@]}" \
	    system service -t 0 "unix://$socket"
	await "Podman to listen" test -S "$socket"
}

# podman_run NAME PORT OPTION... localhost/empty COMMAND...: start a container,
# and publish its port 11434.
podman_run() {
	pod run -d --name "$1" --network slirp4netns \
	    -p "127.0.0.1:$2:11434" -v /usr:/usr:ro \
	    -e "DROVER_TEST_DIRECTORY=$work" "${@:3}" >"$work/run.log" 2>&1
}

# The container's control groups would outlive the test.
cleanup_test() {
	pod unpause -a >/dev/null 2>&1
	pod rm -fa -t 0 >/dev/null 2>&1
	kill_marked "DROVER_TEST_DIRECTORY=$work"
}

# backend_has FILTER: the row of the first backend matches the filter.
backend_has() {
	"$ctl" -j backends | jq -e ".backends[0] | $1" >/dev/null
}
