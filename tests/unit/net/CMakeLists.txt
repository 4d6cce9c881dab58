drover_unit_test(net-resolve SOURCES resolve.c names.c LIBS drover-resolve
	${CMAKE_DL_LIBS})
drover_unit_test(net-callers SOURCES callers.c names.c
	LIBS drover-effector-room drover-join-parts)
drover_unit_test(net-liveness SOURCES liveness.c LIBS drover-stream)
