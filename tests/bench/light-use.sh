#!/bin/bash
# Compare what several builds of droverd cost beside a lightly used Ollama: disk
# writes, lines in Ollama's log, memory and CPU time.  They run at the same
# time, each with its own Ollama.  light_use.py explains the method.
#
# Usage: light-use.sh BUILD/bin...
#
# The first build is the baseline.  The script needs root, because each state
# directory gets a loop device, and takes 14 minutes.  With DROVER_PAUSE_S,
# a request starts at that interval instead of every 30 s; 0 means never.
DROVER_SOURCE=$(cd "$(dirname "$0")/../.." && pwd)
if [ -z "${DROVER_ISOLATED:-}" ]; then
	# shellcheck disable=SC2016 # The inner shell expands it.
	DROVER_ISOLATED=yes exec unshare --mount --net \
	    sh -c 'ip link set lo up && exec "$@"' sh "$0" "$@"
fi
. "$DROVER_SOURCE/tests/process/lib/library.sh"
. "$tests/lib/real.sh"
real_install

cleanup_test() {
	umount --lazy "$work"/n?/{run,disk}
}

# The runtime directory is in memory, as /run is.
mount_directories() {
	mkdir -p "$1"/{run,disk}
	truncate -s 4G "$1/image"
	mkfs.ext4 -q -E lazy_itable_init=0,lazy_journal_init=0 "$1/image"
	mount -o loop "$1/image" "$1/disk"
	mount -t tmpfs -o mode=755 none "$1/run"
}

# start_node NAME BIN
start_node() {
	local home=$work/$1
	mount_directories "$home"
	real_start ollama 0
	cat >"$home/drover.conf" <<-END
	node: {name: $1}
	backend: {discover: false}
	backends:
	  - {name: ollama, url: "$real_url"}
	router: {listen: "127.0.0.1:$(free_port)"}
	END
	start "$1" "$2/droverd" -r "$home/run" -s "$home/disk/state" \
	    -f "$home/drover.conf"
	await "$1 to start" "$2/droverctl" -d "$home/run" status
	nodes+=("$2" "$home" "$last" "$real_port" "$work/server-$real_port.log")
}

nodes=() count=0
for programs; do
	start_node "n$((++count))" "$programs"
done
exporter=()
if command -v prometheus-node-exporter >/dev/null; then
	port=$(free_port)
	start exporter prometheus-node-exporter \
	    --web.listen-address="127.0.0.1:$port"
	exporter=(--exporter "$last" "$port")
	await 'the exporter to start' answers_at "http://127.0.0.1:$port/"
else
	echo 'prometheus-node-exporter is not installed, and is left out' >&2
fi
python3 -B "$DROVER_SOURCE/tests/bench/light_use.py" "${exporter[@]}" \
    --pause "${DROVER_PAUSE_S:-30}" "${nodes[@]}"
