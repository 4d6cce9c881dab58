# Fault detectors.  They use no I/O, clock or random numbers.
add_library(drover-detect STATIC detect.c detect_trends.c download.c dwell.c
	fault.c finding.c latch.c metric.c order.c rate.c threshold.c)
target_sources(drover-detect PRIVATE health/band.c health/diagnosis.c
	health/hang.c health/hang_engine.c health/judge.c health/speed.c
	health/slowdown.c
	health/exit_history.c health/gpu_clock.c health/stale_gpu.c)
target_sources(drover-detect PRIVATE predict/accuracy.c predict/climb.c
	predict/disk_limit.c
	predict/foresee.c predict/growth.c predict/hazard.c predict/routine.c
	predict/trend.c)
target_sources(drover-detect PRIVATE predict/learned/features.c
	predict/learned/foresight.c predict/learned/learner.c
	predict/learned/predictor.c)
target_sources(drover-detect PRIVATE season/season.c
	season/season_fit.c)
target_link_libraries(drover-detect PUBLIC drover-replica drover-lib m)

# Anomaly detection is separate, because it needs no tables.
add_library(drover-usual STATIC anomaly/usual.c anomaly/usual_channels.c
	anomaly/usual_clock.c anomaly/usual_factors.c anomaly/usual_joint.c
	anomaly/usual_means.c anomaly/usual_rank.c anomaly/usual_save.c)
target_link_libraries(drover-usual PUBLIC m PkgConfig::ZLIB)

add_library(drover-baselines STATIC anomaly/baselines.c)
target_link_libraries(drover-baselines PUBLIC drover-usual)

# The tracker of failed requests, which the router links too.
add_library(drover-request-tracker STATIC requests/evidence.c
	requests/finding_list.c requests/series_row.c requests/tracker.c
	requests/truncations.c)
target_link_libraries(drover-request-tracker PUBLIC drover-replica drover-lib
	PRIVATE drover-errors m)
