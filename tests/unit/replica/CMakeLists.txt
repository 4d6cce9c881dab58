drover_unit_test(replica-index SOURCES index_test.c LIBS drover-replica)
drover_unit_test(replica-fit SOURCES fit_test.c LIBS drover-replica m)
drover_unit_test(replica-weights SOURCES weights_test.c
	LIBS drover-collect drover-replica m)
