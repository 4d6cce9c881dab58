# Tests of droverstat.
drover_unit_test(stat SOURCES stat.c LIBS drover-stat)
