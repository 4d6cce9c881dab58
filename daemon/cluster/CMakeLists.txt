# Link frames and rosters, which drover-join also needs.
add_library(drover-frames STATIC link_frame.c roster.c)
target_link_libraries(drover-frames PUBLIC PkgConfig::JANSSON)

# The replicated log (C-Raft), node links, failure detection and discovery.
add_library(drover-cluster STATIC
	address.c
	phi_accrual.c
	cluster_time.c
	compact.c
	consensus.c
	contact.c
	discovery.c
	disk.c
	link.c
	links.c
	links_peers.c
	log_directory.c
	mdns.c
	membership.c
	messages.c
	proposal.c
	recovery.c
	replica.c
	outbox.c
	srv.c
	stun.c
	suspicion.c
	transport.c)
target_link_libraries(drover-cluster PUBLIC drover-rules drover-collect
	drover-frames drover-stream PkgConfig::RAFT PkgConfig::LIBUV
	PkgConfig::ZLIB resolv m)
