# Link frames and rosters, which drover-join also needs.
add_library(drover-frames STATIC link_frame.c roster.c)
target_link_libraries(drover-frames PUBLIC PkgConfig::JANSSON)

# Node links, failure detection and discovery.  lib/raft adds the log.
add_library(drover-cluster STATIC
	phi_accrual.c
	discovery.c
	link.c
	links.c
	links_peers.c
	mdns.c
	srv.c
	stun.c
	suspicion.c)
target_link_libraries(drover-cluster PUBLIC drover-rules drover-collect
	drover-frames drover-resolve drover-stream PkgConfig::LIBUV
	PkgConfig::ZLIB resolv m)
