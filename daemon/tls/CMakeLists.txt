# TLS sessions on memory buffers, and the certificates that identify nodes.
add_library(drover-tls STATIC authority.c authority_node.c
	base64url.c certificate.c context.c identity.c
	memory.c pem.c tls.c token.c)
target_link_libraries(drover-tls PUBLIC drover-flight PkgConfig::SSL
	PkgConfig::CRYPTO)

add_library(drover-address STATIC listener_address.c)

# Listeners and TLS streams on a libuv loop.
add_library(drover-stream STATIC listener.c stream.c)
target_link_libraries(drover-stream PUBLIC drover-address drover-tls
	PkgConfig::LIBUV)
