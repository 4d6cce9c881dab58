# Code shared by the parent and its child processes.
drover_unit_test(child SOURCES child.c LIBS drover-process)
drover_unit_test(command-line SOURCES command_line.c LIBS drover-process)
drover_unit_test(directory SOURCES directory.c LIBS drover-process)
drover_unit_test(log SOURCES log.c LIBS drover-process)
drover_unit_test(grant SOURCES grant.c LIBS drover-process)
drover_unit_test(identity SOURCES identity.c LIBS drover-process)
target_link_options(test-identity PRIVATE
	-Wl,--wrap=getgrouplist -Wl,--wrap=setgroups)
