# Model transfers between nodes.
add_library(drover-router-transfer STATIC background_pull.c
	bandwidth.c catalog_wait.c digests.c
	disk_gate.c gguf.c opener.c peer_select.c
	progress.c pull.c registry.c sources.c spool.c state.c store_path.c
	store_readers.c store_survey.c transfers.c upload_slots.c)
target_link_libraries(drover-router-transfer PUBLIC
	drover-backend drover-router-upstream)
