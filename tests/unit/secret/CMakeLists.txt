drover_unit_test(secret-properties SOURCES properties_test.c LIBS drover-lib)
