# Embedding requests that are split across backends.
add_library(drover-router-batch STATIC batch.c split.c)
target_link_libraries(drover-router-batch PUBLIC drover-router-engine)
