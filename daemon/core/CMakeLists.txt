# Everything but main() is a library, so that the tests can use it.
add_library(drover-core-parts STATIC
	publish/about.c publish/events.c publish/feed.c publish/foreign.c
	publish/known.c publish/left_out.c publish/merge.c publish/pipe_link.c
	publish/publish.c publish/report.c publish/summary.c
	publish/table_image.c publish/telling.c

	sample/backends.c sample/conditions.c sample/gpu_reader.c
	sample/leftovers.c sample/log_reader.c sample/processes.c sample/router_reader.c
	sample/router_progress.c
	sample/router_rows.c sample/rows.c sample/traffic.c sample/waiting.c
	sample/scrub.c sample/scrubber.c sample/waste.c

	state/leader_tasks.c state/reload.c state/reload_make.c
	state/reload_text.c state/replicas.c state/shared.c
	state/shared_forget.c state/shared_machine.c state/shared_marks.c
	state/shared_open.c state/shared_own.c state/shared_rows.c

	serving/copies.c serving/names.c serving/service.c serving/serving.c serving/share.c
	serving/shares.c serving/survey.c serving/wanted.c

	heal/effector_link.c heal/spawn.c heal/escalation.c heal/fault_rows.c heal/faults.c
	heal/faults_damage.c heal/faults_gpu.c heal/faults_look.c heal/findings.c heal/healer.c
	heal/availability.c
	heal/faults_failing.c heal/faults_hang.c heal/faults_why.c
	heal/faults_foresight.c heal/healer_ask.c
	heal/healer_facts.c heal/healer_inputs.c heal/healer_offers.c
	heal/healer_steps.c heal/inputs.c heal/pager.c heal/placer.c
	heal/client_view.c heal/evidence.c heal/impact.c heal/plan_outlook.c
	heal/plan_rows.c heal/policies.c heal/predictions.c heal/repair.c
	heal/tuner.c heal/tuner_offer.c heal/tuner_pool.c heal/tuner_shown.c
	heal/step_route.c heal/variables.c heal/verify.c heal/watch.c
	heal/watch_next.c
	heal/unusual.c

	notify/notice.c notify/notices.c notify/notify.c notify/send.c

	cluster/address.c cluster/authority.c cluster/certificate.c
	cluster/cluster.c cluster/epoch.c cluster/join.c cluster/leader.c
	cluster/members.c cluster/mended.c cluster/outer.c cluster/parts.c
	cluster/pass.c cluster/rosters.c cluster/seats.c cluster/steps.c
	cluster/tasks.c cluster/tell.c cluster/usual.c cluster/verdicts.c
	cluster/quorum_fault.c cluster/view.c

	audit.c core.c drain_next.c endpoint.c healing.c own.c provider.c
	provider_cluster.c provider_config.c provider_log.c provider_notify.c provider_plans.c
	provider_simulate.c show.c tick.c)
target_link_libraries(drover-core-parts PUBLIC
	drover-static drover-plan drover-effector-message drover-api
	drover-cluster drover-collect drover-config drover-join-parts
	drover-parent drover-process drover-schedule drover-store drover-text
	drover-baselines drover-usual-file PkgConfig::LIBUV)

add_executable(drover-core main.c)
target_link_libraries(drover-core PRIVATE drover-core-parts)
install(TARGETS drover-core RUNTIME DESTINATION ${DROVER_LIBEXEC_DIR})
