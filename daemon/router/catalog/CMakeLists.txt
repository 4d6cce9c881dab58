# Which backends have which models.
add_library(drover-router-catalog STATIC alias_table.c
	catalog.c catalog_build.c
	core_snapshot.c model_list.c server_paths.c)
target_link_libraries(drover-router-catalog PUBLIC
	drover-protocol drover-backend-kind drover-collect drover-view
	drover-replica drover-rules)
