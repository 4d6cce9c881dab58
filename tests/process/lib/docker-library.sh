# Real Docker inside the machine n1.  Source this file in place of
# machine-library.sh.

# machine-library.sh restarts the test without access to the network.
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	docker_packages=$("$DROVER_SOURCE/tests/real/install" docker) ||
	    skip "$docker_packages"
	export docker_packages
fi
. "$tests/lib/machine-library.sh"

# Unpack Debian's packages in the machine, so that the host gets no Docker.
install_docker() {
	local package
	for package in "$docker_packages"/*.deb; do
		dpkg-deb --fsys-tarfile "$package" |
		    on n1 tar -x --keep-directory-symlink -C /
	done
	on n1 sh -ec 'groupadd -r docker; ldconfig
	    ln -sf iptables-nft /usr/sbin/iptables'
	put n1 /etc/docker/daemon.json '{"storage-driver": "vfs"}'
	on n1 mkdir -p /var/lib/docker/volumes
	on n1 mount -t tmpfs -o size=32m none /var/lib/docker/volumes
	on n1 systemctl daemon-reload
	on n1 systemctl start docker || fail 'Docker does not start'
}

# The image has the settings of the official one.
# shellcheck disable=SC2016
build_image() {
	on n1 bash -ec 'mkdir -p /image/{bin,etc,lib,root,tmp}
	    echo root:x:0:0::/root:/bin/sh >/image/etc/passwd
	    program=$(realpath /srv/real/ollama/bin/ollama)
	    cp "$program" /image/bin/ollama
	    runners=/srv/real/ollama/lib/ollama
	    [ ! -e $runners/llama-server ] || cp -a $runners /image/lib
	    cp -L $(ldd "$program" | grep -o "=> /[^ ]*" | cut -c 4-) /image/lib
	    cp -L --parents $(ldd "$program" | grep -o "^\s/[^ ]*") /image
	    tar -c -C /image . | docker import \
	    -c "ENTRYPOINT [\"/bin/ollama\"]" \
	    -c "ENV OLLAMA_HOST=0.0.0.0:11434 OLLAMA_NO_CLOUD=1" \
	    -c "CMD [\"serve\"]" - ollama' >"$work/image.log" 2>&1
}

# runc needs these calls, and Docker configures the machine's own network.
export SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1
export SYSTEMD_NSPAWN_API_VFS_WRITABLE=network
# shellcheck disable=SC2034 # machine-library.sh reads it.
nspawn_options=(--capability=CAP_NET_ADMIN --system-call-filter='bpf @keyring')
