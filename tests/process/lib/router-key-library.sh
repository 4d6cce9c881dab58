# Checks of the keys that the cluster port accepts.  Source this file after
# cluster-library.sh.

# greets NODE FILE: succeed if the cluster port of NODE greets a client with the
# key in FILE.  The client sends nothing after the handshake.
greets() {
	python3 -S - "$(address_of "$1")" "$2" <<-'END'
	import socket, ssl, sys
	LINK_HELLO = b"\1\0"
	context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
	context.check_hostname = False
	context.verify_mode = ssl.CERT_NONE
	context.set_alpn_protocols(["drover/1"])
	context.load_cert_chain(sys.argv[2])
	server = socket.create_connection(sys.argv[1].split(":"), 30)
	try:
	    head = context.wrap_socket(server).recv(4096)
	except (ssl.SSLError, ConnectionError):
	    sys.exit(10)
	sys.exit(0 if head[4:6] == LINK_HELLO else 10)
	END
}

# refuses NODE FILE: the opposite, but an error in the client is no refusal.
refuses() {
	local status=0
	greets "$@" || status=$?
	[ $status -eq 10 ]
}

# pem_of NODE HOLDER: print the path of node.pem or router.pem.
pem_of() {
	echo "$work/$1/state/cluster/$2.pem"
}

# key_in FILE: print the public key of a private key.
key_in() {
	openssl pkey -pubout -in "$1"
}

# keep_key NODE: copy the core's key to NODE.held, as its router could have.
keep_key() {
	cp "$(pem_of "$1" node)" "$work/$1.held"
}

# has_replaced NODE: succeed if only the router still has the key in NODE.held.
has_replaced() {
	local held
	held=$(key_in "$work/$1.held")
	[ "$(key_in "$(pem_of "$1" node)")" != "$held" ] &&
	    [ "$(key_in "$(pem_of "$1" router)")" = "$held" ]
}

# shares_keys NODE LIST: compare the nodes whose routers hold the core's key.
shares_keys() {
	has "$1" cluster/status ".shared_keys == $2"
}

# warns_of_open_boundary NODE: the output of doctor is left in doctor.out.
warns_of_open_boundary() {
	ctl "$1" doctor --file "$work/$1/drover.conf" \
	    --state-directory "$work/$1/state" >"$work/doctor.out" 2>&1 || true
	no_match '^droverctl:' "$work/doctor.out" || fail "cannot run doctor"
	grep -q 'boundary between router and core is open' "$work/doctor.out"
}
