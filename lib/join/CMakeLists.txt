# Completes a join, for drover-join and for the core.
add_library(drover-join-settle STATIC settle.c)
