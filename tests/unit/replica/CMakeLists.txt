drover_unit_test(replica-index SOURCES index_test.c LIBS drover-replica)
