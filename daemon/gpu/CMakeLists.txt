# drover-gpu: the GPU sampler.
add_library(drover-gpu-room STATIC amd.c errors.c holders.c intel.c
	inventory.c nvidia.c nvml.c publish.c release.c sampler.c sysfs.c
	worker.c)
target_link_libraries(drover-gpu-room PUBLIC drover-static drover-collect
	drover-process Threads::Threads ${CMAKE_DL_LIBS} m)
add_executable(drover-gpu main.c)
target_link_libraries(drover-gpu PRIVATE drover-gpu-room
	drover-child-configuration)
install(TARGETS drover-gpu DESTINATION ${DROVER_LIBEXEC_DIR})
