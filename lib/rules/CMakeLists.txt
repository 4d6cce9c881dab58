# The replicated state machine.  It must not use I/O, clocks, floating point or
# random numbers.
add_library(drover-rules STATIC apply.c apply_account.c apply_alias.c
	apply_cluster.c apply_drain.c apply_fault.c apply_hold.c apply_key.c
	apply_learn.c apply_member.c apply_node.c apply_placement.c apply_bar.c bar.c
	apply_plan.c apply_prediction.c apply_setting.c apply_step.c check.c
	correlate.c digest.c drains.c drill.c entry.c fault.c forget.c guard.c
	expiry.c kind.c line.c cluster_state.c plan.c plan_rate.c
	batch.c plan_retry.c plan_series.c plan_stage.c rollback.c
	plan_audit.c plan_text.c plan_work.c priority.c reply.c risk.c row.c raft_role.c
	strategy.c target.c absence.c typed.c eviction.c
	key_rows.c fault_group.c apply_embedding.c)
target_link_libraries(drover-rules PUBLIC drover-detect drover-text
	PkgConfig::CRYPTO)
