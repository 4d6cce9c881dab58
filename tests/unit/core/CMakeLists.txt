foreach(subject authority backends conditions copies feed findings names notices pager
		healer_clean policies processes
		reload replicas roster router scrub share silence summary table_image
		exit_history headline long_text router_faults traffic
		deferred quiet record replica_past shared_cause throughput)
	drover_unit_test(core-${subject} SOURCES ${subject}_test.c
		LIBS drover-core-parts)
endforeach()
drover_unit_test(core-notices-removed SOURCES notices_removed_test.c
	LIBS drover-core-parts)
drover_unit_test(core-notices-repeat SOURCES notices_repeat_test.c
	LIBS drover-core-parts)
drover_unit_test(core-gpus SOURCES gpus_test.c LIBS drover-core-parts)
drover_unit_test(core-resume SOURCES resume_test.c LIBS drover-core-parts)
drover_unit_test(core-hello SOURCES hello_test.c LIBS drover-core-parts)
drover_unit_test(core-peers SOURCES peers_test.c LIBS drover-core-parts)
target_link_options(test-core-peers PRIVATE
	-Wl,--wrap=report_stream_start
	-Wl,--wrap=links_offer
	-Wl,--wrap=links_status -Wl,--wrap=shared_time_ms
	-Wl,--wrap=links_unwant -Wl,--wrap=mark_write)
drover_unit_test(core-diagnoser SOURCES diagnoser_test.c
	LIBS drover-core-parts)
target_link_options(test-core-diagnoser PRIVATE -Wl,--wrap=log_reader_ask)
drover_unit_test(core-same-error SOURCES same_error_test.c
	LIBS drover-core-parts drover-effector-room drover-request-tracker)
target_link_options(test-core-same-error PRIVATE -Wl,--wrap=log_reader_ask
	-Wl,--wrap=router_progress_failing)
drover_unit_test(core-direct-rules SOURCES direct_rules_test.c
	LIBS drover-core-parts)
drover_unit_test(core-access SOURCES access_test.c LIBS drover-core-parts)
drover_unit_test(core-offload SOURCES offload_test.c LIBS drover-core-parts)
target_link_options(test-core-offload PRIVATE -Wl,--wrap=log_reader_ask)
drover_unit_test(core-direct-use SOURCES direct_use_test.c
	LIBS drover-core-parts)
drover_unit_test(core-direct SOURCES direct_test.c LIBS drover-core-parts)
drover_unit_test(core-direct-rows SOURCES direct_rows_test.c
	LIBS drover-core-parts)
drover_unit_test(core-direct-gauges SOURCES direct_gauges_test.c
	LIBS drover-core-parts)
drover_unit_test(core-log-watch SOURCES log_watch_test.c LIBS drover-core-parts)
drover_unit_test(core-capture SOURCES capture_test.c LIBS drover-core-parts)
drover_unit_test(core-capture-tasks SOURCES capture_tasks_test.c
	LIBS drover-core-parts)
drover_unit_test(core-anomalies SOURCES anomalies_test.c LIBS drover-core-parts)
drover_unit_test(core-unused-models SOURCES unused_models_test.c
	LIBS drover-core-parts)
drover_unit_test(core-reclaimable SOURCES reclaimable_test.c
	LIBS drover-core-parts)

# These tests keep the shared state in real files.
add_library(core-node STATIC node.c damage.c rows.c)
target_link_libraries(core-node PUBLIC drover-core-parts PkgConfig::CUNIT)
foreach(subject cluster leader_tasks members provider publish report serving shared_open shared_rows
	refusals shared_together)
	drover_unit_test(core-${subject} SOURCES ${subject}_test.c
		LIBS core-node)
endforeach()
target_link_options(test-core-members PRIVATE -Wl,--wrap=links_identity)
target_link_options(test-core-cluster PRIVATE -Wl,--wrap=fdopen)
drover_unit_test(core-previous SOURCES previous_test.c LIBS drover-core-parts)
drover_unit_test(core-router-key SOURCES router_key_test.c
	LIBS drover-core-parts)
target_link_options(test-core-router-key PRIVATE
	-Wl,--wrap=links_identity,--wrap=links_drop,--wrap=shared_leads
	-Wl,--wrap=mark_write)

drover_unit_test(core-shared_several SOURCES shared_several_test.c
	LIBS core-node group-test)

# The normal run tries a few kill points per scenario.  The nightly runs try 30
# points and all points.
drover_unit_test(core-shared_killed SOURCES shared_killed_test.c
	LIBS core-node killing rules-generate)
add_test(NAME core-shared_killed-long COMMAND test-core-shared_killed)
set_tests_properties(core-shared_killed-long PROPERTIES TIMEOUT 1200
	LABELS nightly ENVIRONMENT "DROVER_KILLS=30")
add_test(NAME core-shared_killed-nightly COMMAND test-core-shared_killed)
set_tests_properties(core-shared_killed-nightly PROPERTIES TIMEOUT 2400
	LABELS "nightly;slow" ENVIRONMENT "DROVER_KILLS=all")

drover_unit_test(core-report_stream SOURCES report_stream_test.c rows.c
	LIBS drover-core-parts)
drover_unit_test(core-planner_inputs SOURCES planner_inputs_test.c
	LIBS drover-core-parts)
drover_unit_test(core-faults SOURCES faults_test.c
	LIBS drover-core-parts rules-generate)
drover_unit_test(core-workers SOURCES workers_test.c
	LIBS drover-core-parts rules-generate)
drover_unit_test(core-foresight SOURCES foresight_test.c
	LIBS drover-core-parts detect-virtual)
drover_unit_test(core-reconcile SOURCES reconcile_test.c
	LIBS drover-core-parts rules-generate)
drover_unit_test(core-offgpu SOURCES offgpu_test.c
	LIBS drover-core-parts rules-applied)
drover_unit_test(core-client-names SOURCES client_names_test.c
	LIBS drover-core-parts)
drover_unit_test(core-energy SOURCES energy_test.c LIBS drover-core-parts)
drover_unit_test(core-usage-sync SOURCES usage_sync_test.c
	LIBS drover-core-parts)
drover_unit_test(core-availability SOURCES availability_test.c rows.c
	LIBS drover-core-parts)
drover_unit_test(core-service SOURCES service_test.c rows.c
	LIBS drover-core-parts)
# These tests run in virtual time, with door.c replacing shared.c.
foreach(subject leader_tasks_nodes healer healer_ask tuner)
	drover_unit_test(core-${subject} SOURCES ${subject}_test.c door.c rows.c
		LIBS drover-core-parts rules-generate)
endforeach()
foreach(subject healer_plans healer_outcome healer_recover healer_relapse
		healer_guard healer_rollback healer_terms healer_withdraw news
		healer_rollout healer_verify healer_advice verdict)
	drover_unit_test(core-${subject}
		SOURCES ${subject}_test.c door.c plan_fixture.c rows.c
		LIBS drover-core-parts rules-generate)
endforeach()
foreach(subject healer_recover healer_relapse healer_verify healer_advice)
	target_sources(test-core-${subject} PRIVATE repair_fixture.c)
endforeach()
target_link_options(test-core-healer_withdraw PRIVATE
	-Wl,--wrap=effector_link_send,--wrap=faults_prove_hang
	-Wl,--wrap=faults_model_is_hung)
drover_unit_test(core-notify SOURCES notify_test.c door.c
	LIBS drover-core-parts rules-generate)
target_link_options(test-core-notify PRIVATE
	-Wl,--wrap=outlets_handle_order,--wrap=state_audit_read
	-Wl,--wrap=consensus_status)
drover_unit_test(core-local_faults SOURCES local_faults_test.c door.c
	LIBS drover-core-parts rules-generate)
target_link_options(test-core-local_faults PRIVATE
	-Wl,--wrap=outlets_run,--wrap=state_audit_read)
drover_unit_test(core-step_route SOURCES step_route_test.c door.c
	LIBS drover-core-parts rules-generate)
target_link_options(test-core-step_route PRIVATE
	-Wl,--wrap=effector_link_send,--wrap=log_reader_ask)
target_link_options(test-core-tuner PRIVATE -Wl,--wrap=tuned_read)
drover_unit_test(core-health-matrix SOURCES health_matrix_test.c virtual_server.c
	LIBS drover-core-parts)
drover_unit_test(core-culprits SOURCES culprits_test.c LIBS drover-core-parts)
drover_unit_test(core-cache_note SOURCES cache_note_test.c
	LIBS drover-core-parts)
drover_unit_test(core-model_events SOURCES model_events_test.c
	LIBS drover-core-parts)
drover_unit_test(core-changes SOURCES changes_test.c LIBS drover-core-parts)
drover_unit_test(core-log_note SOURCES log_note_test.c LIBS drover-core-parts)
drover_unit_test(core-server_kills SOURCES server_kills_test.c
	LIBS drover-core-parts)
drover_unit_test(core-deaths SOURCES deaths_test.c LIBS drover-core-parts)
drover_unit_test(core-direct_hang SOURCES direct_hang_test.c
	LIBS drover-core-parts)
drover_unit_test(core-model_stores SOURCES model_stores_test.c
	LIBS drover-core-parts)
drover_unit_test(core-timings SOURCES timings_test.c LIBS drover-core-parts
	-Wl,--wrap=faults_model_is_hung)
drover_unit_test(core-steady SOURCES steady_test.c LIBS drover-core-parts)
drover_unit_test(core-harmless SOURCES harmless_test.c LIBS drover-core-parts)
drover_unit_test(core-gpu-clock SOURCES gpu_clock_test.c LIBS drover-core-parts)
drover_unit_test(core-recovery SOURCES recovery_test.c LIBS drover-core-parts)
drover_unit_test(core-pairs SOURCES pairs_test.c LIBS drover-core-parts)
drover_unit_test(core-incidents SOURCES incidents_test.c LIBS drover-core-parts)
drover_unit_test(core-severity SOURCES severity_test.c door.c rows.c
	LIBS drover-core-parts rules-generate)
drover_unit_test(core-hook_view SOURCES hook_view_test.c LIBS drover-core-parts)
target_link_options(test-core-hook_view PRIVATE -Wl,--wrap=log_reader_ask)
