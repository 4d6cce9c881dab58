# The response cache.
add_library(drover-router-cache STATIC filter.c model_generation.c
	policy.c store.c)
target_link_libraries(drover-router-cache PUBLIC drover-router-engine)
