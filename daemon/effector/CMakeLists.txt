# drover-effector: runs plan steps.  The core also links the message format
# and the code that determines which operations are available.
add_library(drover-effector-message STATIC diagnosis_json.c hook.c message.c
	owner_record.c spread_status.c tuned.c)
target_link_libraries(drover-effector-message PUBLIC drover-backend
	drover-detect drover-flight drover-rules drover-text PkgConfig::JANSSON)
add_library(drover-effector-room STATIC ask.c builtin.c builtin_backend.c
	builtin_bench.c builtin_clean.c
	builtin_drill.c builtin_model.c builtin_repair.c
	builtin_spread.c builtin_reload.c builtin_sleep.c builtin_tune.c container.c effect.c
	dead_server.c family.c journal.c log_main.c
	log_rotate.c log_tail.c occupant.c owner.c owner_group.c owner_inspect.c
	place.c proof.c runner.c socket.c store_main.c store_session.c
	repair_files.c server_store.c server_task.c server_user.c store_request.c
	supervised.c transient.c unit.c unit_drop_in.c
	builtin_restore.c server_change.c server_definition.c server_settings.c
	environment_file.c server_state.c working_state.c)
target_link_libraries(drover-effector-room PUBLIC drover-effector-message
	drover-child-loop drover-collect drover-config drover-process
	drover-http-curl drover-plan drover-rules drover-replica
	drover-static drover-text PkgConfig::LIBUV ${CMAKE_DL_LIBS})
add_subdirectory(examine)
add_executable(drover-effector effector.c sha.c)
target_link_libraries(drover-effector PRIVATE drover-child-configuration
	drover-effector-room)

# drover-spread: supervises a model that is spread over several nodes.
add_executable(drover-spread spread_main.c spread_tunnel.c)
target_link_libraries(drover-spread PRIVATE drover-child-configuration
	drover-effector-room drover-stream)
install(TARGETS drover-effector drover-spread
	DESTINATION ${DROVER_LIBEXEC_DIR})
