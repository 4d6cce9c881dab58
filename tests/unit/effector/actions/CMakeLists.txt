# Each program replaces the functions that its source defines with MOCK().
foreach(name act cleanup keeper loop readers sources tunnel)
	drover_unit_test(effector-${name} SOURCES ${name}.c trace.c
		LIBS drover-child-configuration drover-effector-room
		drover-stream)
	foreach(source ${name}.c trace.c)
		set_property(DIRECTORY APPEND PROPERTY
			CMAKE_CONFIGURE_DEPENDS ${source})
		file(STRINGS ${source} mocks REGEX "^MOCK\\(")
		list(TRANSFORM mocks REPLACE "^MOCK\\([^,]+, ([a-z0-9_]+).*"
			"-Wl,--wrap=\\1")
		target_link_options(test-effector-${name} PRIVATE ${mocks})
	endforeach()
endforeach()
