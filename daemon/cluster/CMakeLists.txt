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
	disk_load.c
	disk_snapshot.c
	disk_ticker.c
	finder.c
	frame.c
	link.c
	link_beat.c
	links.c
	links_dial.c
	links_guests.c
	links_peers.c
	log_directory.c
	log_files.c
	mdns.c
	mdns_services.c
	membership.c
	messages.c
	proposal.c
	recovery.c
	replica.c
	null_transport.c outbox.c
	srv.c
	status.c
	stun.c
	stun_message.c
	suspicion.c
	suspicion_link.c
	suspicion_reason.c
	transfer.c
	transport.c
	transport_channel.c)
target_link_libraries(drover-cluster PUBLIC drover-rules drover-collect
	drover-frames drover-stream PkgConfig::RAFT PkgConfig::LIBUV
	PkgConfig::ZLIB resolv m)
