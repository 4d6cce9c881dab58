# Every file in strategies/ is built, so a new strategy needs no change here.
file(GLOB strategies CONFIGURE_DEPENDS strategies/*.c)

# The planner.  It does no I/O, but it uses floating point, so the state
# machine must not call it.
add_library(drover-plan STATIC cover.c draw.c history.c placement.c
	planner.c planner_text.c precondition.c restarting.c rollout.c
	simulate.c snapshot.c terms.c tuning.c ${strategies})
target_link_libraries(drover-plan PUBLIC drover-plan-parts
	drover-backend drover-rules
	drover-text PkgConfig::JANSSON m)
