# Code shared by the parent and its child processes.
add_library(drover-process STATIC child.c command_line.c config_copy.c
	directory.c grant.c identity.c io_thread.c landlock.c line_queue.c log.c
	memory.c port_user.c seccomp.c launch.c program.c)
target_link_libraries(drover-process PRIVATE PkgConfig::SECCOMP)
set_property(SOURCE program.c PROPERTY COMPILE_DEFINITIONS
	DROVER_LIBEXEC="${CMAKE_INSTALL_FULL_LIBEXECDIR}/drover"
	DROVER_LIBEXEC_DIR="${DROVER_LIBEXEC_DIR}")

# Support for child processes that run a libuv loop.
add_library(drover-child-loop STATIC child_loop.c)
target_link_libraries(drover-child-loop PUBLIC drover-process
	PkgConfig::LIBUV)

# Support for child processes that read the configuration.
add_library(drover-child-configuration STATIC child_configuration.c)
target_link_libraries(drover-child-configuration PUBLIC drover-config
	drover-process)
