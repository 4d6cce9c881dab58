drover_unit_test(effector SOURCES effector.c LIBS drover-effector-room)
target_link_options(test-effector PRIVATE
	-Wl,--wrap=ask_with -Wl,--wrap=fork -Wl,--wrap=getaddrinfo
	-Wl,--wrap=syscall)
drover_unit_test(effector-store-layouts SOURCES store_layouts.c
	LIBS drover-backend)
drover_unit_test(effector-store-session SOURCES store_session.c
	LIBS drover-effector-room)
drover_unit_test(effector-message SOURCES message.c
	LIBS drover-effector-message)
drover_unit_test(effector-garbage SOURCES garbage.c LIBS drover-effector-room)
drover_unit_test(effector-logs SOURCES logs.c LIBS drover-effector-room)
drover_unit_test(effector-follower SOURCES follower.c LIBS drover-effector-room)
drover_unit_test(effector-container SOURCES container.c
	LIBS drover-effector-room)
drover_unit_test(effector-drill SOURCES drill.c LIBS drover-effector-room)
drover_unit_test(effector-examine SOURCES examine.c LIBS drover-effector-room)
drover_unit_test(effector-gpu SOURCES gpu.c LIBS drover-effector-room)
drover_unit_test(effector-exposure SOURCES exposure.c LIBS drover-effector-room)
target_link_options(test-effector-exposure PRIVATE -Wl,--wrap=access)
drover_unit_test(effector-owner SOURCES owner.c LIBS drover-effector-room)
# This test acts as the core for a real drover-effector process.
drover_unit_test(effector-process SOURCES process.c
	LIBS drover-effector-message drover-rules)
target_compile_definitions(test-effector-process PRIVATE
	EFFECTOR="${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/drover-effector")
add_dependencies(test-effector-process drover-effector)
drover_unit_test(effector-server-change SOURCES server_change.c
	LIBS drover-effector-room)
drover_unit_test(effector-dead-server SOURCES dead_server.c
	LIBS drover-effector-room)
target_link_options(test-effector-dead-server PRIVATE
	-Wl,--wrap=socket_diag_is_here)
drover_unit_test(effector-model SOURCES model.c LIBS drover-effector-room)
target_link_options(test-effector-model PRIVATE
	-Wl,--wrap=ask -Wl,--wrap=ask_with -Wl,--wrap=builtin_copy_table
	-Wl,--wrap=nanosleep)
# These files share one program, which simulates the host; see host/host.h.
drover_unit_test(effector-host SOURCES host/children.c host/failure.c
	host/family.c host/files.c host/history.c host/host.c host/network.c
	host/owners.c host/records.c host/resources.c host/stores.c
	host/texts.c host/tuning.c host/units.c LIBS drover-effector-room)
foreach(function ask ask_delete ask_unload ask_with backend_restart
	builtin_copy_table builtin_pull builtin_report clock_gettime connect
	container_describe container_find container_read_log exposure_find
	file_read_line file_read_text fstatvfs getpwuid netns_of_process
	occupant_find
	occupant_find_holder path_examine poll sched_getaffinity setmntent
	spawn_program spawn_wait usleep)
	target_link_options(test-effector-host PRIVATE -Wl,--wrap=${function})
endforeach()
drover_unit_test(effector-server-user SOURCES server_user.c
	LIBS drover-effector-room)
foreach(function ask ask_with builtin_copy_table occupant_find owner_find
	unit_run_tool)
	target_link_options(test-effector-server-user PRIVATE
		-Wl,--wrap=${function})
endforeach()
drover_unit_test(effector-review SOURCES review.c LIBS drover-effector-room)
drover_unit_test(effector-rights SOURCES rights.c LIBS drover-effector-room)
foreach(function analysis_run container_parse_reply log_tail_parse review_run
	server_definition_parse_process server_definition_parse_unit
	server_files_read unit_parse unit_run_tool)
	target_link_options(test-effector-rights PRIVATE -Wl,--wrap=${function})
endforeach()
drover_unit_test(effector-ask SOURCES ask.c LIBS drover-effector-room)
target_link_options(test-effector-ask PRIVATE -Wl,--wrap=http_curl_perform)
# These files share one program, which scripts the server; see steps/world.h.
drover_unit_test(effector-steps SOURCES steps/backend.c steps/drill.c
	steps/model.c steps/proof.c steps/world.c LIBS drover-effector-room)
foreach(function ask ask_delete ask_filter_error ask_router ask_unload
	ask_with clock_gettime container_control container_find
	drover_segment_attach drover_segment_detach drover_segment_info
	drover_segment_path
	drover_table_copy drover_table_describe drover_table_find family_end
	family_of family_of_session family_orphans family_runner holder_is_proxy
	holder_name kill nanosleep occupant_find occupant_find_holder
	occupant_is_router
	owner_find poll runner_find runner_seen server_store_remember sleep
	supervised_ends supervised_is_of_boot supervised_is_of_run
	supervised_is_stopped supervised_lives supervised_of_pid
	supervised_read supervised_run supervised_stop transient_run tune_unit
	unit_control unit_read unit_restart)
	target_link_options(test-effector-steps PRIVATE -Wl,--wrap=${function})
endforeach()
drover_unit_test(effector-jobs SOURCES jobs.c
	LIBS drover-child-configuration drover-effector-room)
foreach(function clock_gettime effect_begin fdatasync log_rotate_count uv_write)
	target_link_options(test-effector-jobs PRIVATE -Wl,--wrap=${function})
endforeach()
drover_unit_test(effector-launch SOURCES launch.c LIBS drover-effector-room)
foreach(function access builtin_report euidaccess file_read_line
	file_read_text file_replace file_save geteuid getpwnam getpwuid
	http_curl_perform identity_find identity_join_devices mkdir parser_run
	path_walk stat supervised_record supervised_run unit_read unit_run_tool)
	target_link_options(test-effector-launch PRIVATE -Wl,--wrap=${function})
endforeach()
drover_unit_test(effector-conditions SOURCES conditions/scene.c
	conditions/diagnosis.c conditions/files.c conditions/logs.c
	conditions/owners.c conditions/quotes.c conditions/settings.c
	LIBS drover-effector-room)
target_link_options(test-effector-conditions PRIVATE -Wl,--wrap=faccessat
	-Wl,--wrap=fstatvfs)
add_subdirectory(actions)
