# TLS sessions on memory buffers, and the certificates that identify nodes.
add_library(drover-tls STATIC authority.c authority_node.c
	certificate.c context.c identity.c
	memory.c pairing.c pem.c tls.c token.c)
target_link_libraries(drover-tls PUBLIC drover-flight PkgConfig::SSL
	PkgConfig::CRYPTO drover-address drover-certified-name)

# The parts that work without OpenSSL.
add_library(drover-certified-name STATIC base64url.c certified_name.c)

add_library(drover-alt-names STATIC alt_names.c)
target_link_libraries(drover-alt-names PUBLIC drover-address)

# Listeners and TLS streams on a libuv loop.
add_library(drover-stream STATIC listener.c stream.c)
target_link_libraries(drover-stream PUBLIC drover-alt-names drover-tls
	PkgConfig::LIBUV)
