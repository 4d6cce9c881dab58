# Counts finished requests, and reports them in the access log, router.seg and
# the usage spool.
add_library(drover-router-report STATIC access_log.c handover.c last_errors.c
	publish.c reloads.c results.c tally.c own_checks.c
	schema.c timing_ring.c usage_spool.c)
target_link_libraries(drover-router-report PUBLIC drover-router-handlers
	drover-child-configuration drover-collect drover-checkup drover-flight
	drover-request-tracker drover-requests)
