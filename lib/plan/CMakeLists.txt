# The parts of the planner that the effector also uses.  They do no I/O.
add_library(drover-plan-parts STATIC drift.c trial.c)
target_link_libraries(drover-plan-parts PUBLIC drover-backend drover-rules m)
