# The replicated log.  No other directory of the product uses C-Raft directly.
target_sources(drover-cluster PRIVATE
	cluster_time.c
	compact.c
	consensus.c
	contact.c
	disk.c
	engine.c
	log_directory.c
	membership.c
	messages.c
	outbox.c
	proposal.c
	recovery.c
	replica.c
	transport.c)
target_link_libraries(drover-cluster PUBLIC PkgConfig::RAFT)
