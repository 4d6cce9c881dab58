#!/bin/bash
# Build the container image with Podman, and run examples/compose.  No registry
# is used: the base is the minimal Debian root, and so is the image that stands
# in for Ollama.
. "$(dirname "$0")/bare-platform-library.sh"

# Keep Podman's files in the test's directory.
configure_podman()
{
	export CONTAINERS_CONF=$1.conf CONTAINERS_STORAGE_CONF=$1.storage.conf
	cat >"$CONTAINERS_CONF" <<-END
	[containers]
	default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
	[engine]
	runtime = "runc"
	cgroup_manager = "cgroupfs"
	events_logger = "none"
	lock_type = "file"
	tmp_dir = "$1.tmp"
	[network]
	network_backend = "netavark"
	network_config_dir = "$1.networks"
	END
	cat >"$CONTAINERS_STORAGE_CONF" <<-END
	[storage]
	driver = "vfs"
	graphroot = "$1.images"
	runroot = "$1.run"
	END
}

prepare()
{
	local image library

	tools/install-packages platform
	configure_podman "$1"
	export BUILDAH_ISOLATION=chroot BUILDAH_LAYERS=false
	podman import -q "$archive" localhost/base >/dev/null
	image=$(DROVER_BASE_IMAGE=localhost/base package image)
	podman rmi -af >/dev/null
	podman load -q -i "$image"

	cp "$build/tests/mock-backend" "$1"
	for library in $(ldd "$1/mock-backend" | grep -o '=> /[^ ]*' | cut -c 4-); do
		[ -e "$1$library" ] || cp -L "$library" "$1$library"
	done
	tar -c -C "$1" . | podman import -q \
	    -c 'CMD ["/mock-backend", "-a", "-m", "llama3", "11434"]' \
	    - localhost/ollama >/dev/null
	say "the image was built after $SECONDS s"
}

compose()
{
	OLLAMA_IMAGE=localhost/ollama podman-compose -p example "$@" \
	    2>>"$root/compose.log"
}

# podman-compose prints its own commands to standard output.
create_key()
{
	key=$(compose exec -T drover droverctl key put me </dev/null |
	    grep ^drover-key-)
}

inside()
{
	mount -t proc proc /proc
	mount -t tmpfs tmpfs /run
	ip link set lo up
	configure_podman "$root"
	cd examples/compose || exit
	trap 'compose down >/dev/null || :' EXIT
	compose up -d >>"$root/compose.log"
	await "an API key" create_key
	await "a response" routes -H "Authorization: Bearer $key"
	! routes >/dev/null || fail "the router accepts a client without a key"

	podman stop example_drover_1 >/dev/null
	[ "$(podman wait example_drover_1)" = 0 ] ||
	    fail "droverd did not stop cleanly"
	compose down >>"$root/compose.log"
	compose up -d >>"$root/compose.log"
	await "a new container to accept the same key" \
	    routes -H "Authorization: Bearer $key"
	say "the compose example routes requests"
}

bare "$@"
