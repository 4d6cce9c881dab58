drover_unit_test(effector SOURCES effector.c LIBS drover-effector-room)
target_link_options(test-effector PRIVATE
	-Wl,--wrap=ask_with -Wl,--wrap=getaddrinfo)
drover_unit_test(effector-store-layouts SOURCES store_layouts.c
	LIBS drover-backend)
drover_unit_test(effector-store-session SOURCES store_session.c
	LIBS drover-effector-room)
drover_unit_test(effector-logs SOURCES logs.c LIBS drover-effector-room)
drover_unit_test(effector-container SOURCES container.c
	LIBS drover-effector-room)
drover_unit_test(effector-drill SOURCES drill.c LIBS drover-effector-room)
drover_unit_test(effector-examine SOURCES examine.c LIBS drover-effector-room)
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
	-Wl,--wrap=ask -Wl,--wrap=ask_with -Wl,--wrap=nanosleep)
