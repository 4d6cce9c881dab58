file(GLOB healing CONFIGURE_DEPENDS heal/*.c heal/hooks/*.c)

# Everything but main() is a library, so that the tests can use it.
add_library(drover-core-parts STATIC
	publish/events.c publish/feed.c
	publish/merge.c publish/peers.c publish/pipe_link.c publish/publish.c
	publish/report.c publish/report_stream.c publish/schema_compat.c
	publish/gaps.c publish/summary.c publish/table_image.c
	publish/best_cause.c publish/past_events.c publish/wording.c

	sample/candidates.c sample/direct_use.c
	sample/backends.c sample/conditions.c sample/gpu_reader.c
	sample/doubt.c sample/mirror.c sample/owner_watch.c
	sample/log_model.c sample/log_stream.c sample/log_watch.c
	sample/own_tasks.c
	sample/log_reader.c sample/processes.c
	sample/unused_models.c
	sample/reclaimable.c sample/router_progress.c sample/router_reader.c
	sample/router_rows.c sample/rows.c sample/scrub.c
	sample/route_slots.c sample/router_findings.c
	sample/startup.c sample/traffic.c sample/waiting.c
	sample/deferred.c sample/replica_past.c sample/throughput.c

	state/leader_tasks.c state/refusals.c state/reload.c
	state/reload_text.c state/replicas.c state/shared.c
	state/shared_commit.c state/shared_machine.c state/shared_marks.c
	state/shared_open.c state/shared_own.c state/shared_rows.c

	reach/access.c reach/access_text.c reach/log_note.c
	reach/reach.c reach/server_notes.c

	serving/copies.c serving/names.c serving/service.c serving/serving.c
	serving/shares.c serving/survey.c
	serving/stops.c

	faults/anomalies.c faults/faults.c
	faults/faults_detect.c faults/faults_failing.c
	faults/culprits.c faults/server_kills.c
	sample/cache_note.c sample/consumers.c
	faults/faults_foresight.c faults/faults_gpu.c
	faults/gpu_usage.c
	faults/findings.c faults/oom_filter.c faults/predictions.c
	faults/reconcile.c faults/reconcile_diagnosis.c
	faults/reconcile_evidence.c faults/reconcile_next.c
	faults/group_shared.c faults/incidents.c faults/recovery.c
	faults/inspect_models.c faults/inspect_setup.c faults/inspection.c
	faults/router_faults.c faults/shortfall.c faults/spawn.c

	diagnose/job.c diagnose/observe_store.c
	diagnose/observe.c diagnose/observe_router.c
	diagnose/diagnoser.c diagnose/gpu_clues.c diagnose/offload.c
	diagnose/offload_judge.c diagnose/offload_memory.c
	diagnose/offload_rows.c diagnose/offload_share.c

	diagnose/observe_timings.c timings/activity.c timings/breakdown.c
	timings/sources.c timings/speed_store.c timings/timings.c
	timings/notes.c

	${healing}

	optimize/placer.c optimize/tuner.c optimize/tuner_offer.c
	optimize/tuner_models.c optimize/tuner_once.c optimize/tuner_pool.c

	log_outage.c faults/local_faults.c faults/local_faults_file.c
	faults/spare_file.c notify/local_alerts.c notify/past_faults.c

	notify/leader_loss.c notify/notice.c notify/notice_wire.c
	notify/notices.c notify/notices_group.c notify/notices_removed.c
	notify/notices_boot.c notify/notices_text.c
	notify/headline.c notify/notices_incident.c notify/notify.c
	notify/offers.c notify/outlets.c notify/receivers.c notify/reporter.c

	cluster/address.c cluster/authority.c cluster/baseline_sync.c
	cluster/certificate.c cluster/cluster.c cluster/epoch.c
	cluster/router_key.c
	cluster/clones.c cluster/forward.c cluster/search.c
	cluster/leader.c cluster/liveness.c cluster/members.c
	cluster/repair_audit.c cluster/report.c
	cluster/roles.c cluster/rosters.c cluster/steps.c cluster/tasks.c
	cluster/subscription.c cluster/usage_sync.c cluster/view.c

	api_endpoint.c audit.c backlog_view.c boot_watch.c checks.c detection.c
	direct.c sample/direct_counts.c faults/direct_failures.c
	usage_records.c drain_next.c energy.c gpu_resume.c resume_check.c
	healing.c hosts.c model_stores.c self_check.c working_watch.c sleep.c
	pull_watch.c

	bypass.c model_events.c series_copy.c server_exits.c start_watch.c
	core.c local_rows.c modules.c provider.c provider_cluster.c
	provider_config.c provider_plans.c provider_simulate.c show.c tick.c)
target_link_libraries(drover-core-parts PUBLIC
	drover-static drover-plan drover-effector-message drover-api
	drover-cluster drover-collect drover-config drover-join-parts
	drover-parent drover-process drover-replica drover-store drover-text
	drover-errors drover-intercept-parts drover-serverlog drover-request-tracker
	drover-baselines drover-checkup drover-usual-file PkgConfig::LIBUV)

add_executable(drover-core main.c)
target_link_libraries(drover-core PRIVATE drover-core-parts)
install(TARGETS drover-core RUNTIME DESTINATION ${DROVER_LIBEXEC_DIR})
