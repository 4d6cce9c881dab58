# Mock NVML libraries for a current driver and an old one.
foreach(variant new old)
	add_library(fake-nvml-${variant} MODULE fake_nvml.c)
	set_target_properties(fake-nvml-${variant} PROPERTIES
		LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endforeach()
target_compile_definitions(fake-nvml-old PRIVATE FAKE_OLD_DRIVER)

drover_unit_test(gpu SOURCES gpu.c LIBS drover-gpu-room)
target_compile_definitions(test-gpu PRIVATE
	FAKE_NVML_NEW="$<TARGET_FILE:fake-nvml-new>"
	FAKE_NVML_OLD="$<TARGET_FILE:fake-nvml-old>")
add_dependencies(test-gpu fake-nvml-new fake-nvml-old)

drover_unit_test(gpu-vendors SOURCES vendors_test.c LIBS drover-gpu-room)
target_compile_definitions(test-gpu-vendors PRIVATE
	FAKE_NVML_NEW="$<TARGET_FILE:fake-nvml-new>")
add_dependencies(test-gpu-vendors fake-nvml-new)

drover_unit_test(gpu-errors SOURCES errors_test.c LIBS drover-gpu-room)
