drover_unit_test(text SOURCES text.c LIBS drover-text)
drover_unit_test(legacy-text SOURCES legacy.c LIBS drover-text)
drover_unit_test(figure SOURCES figure.c LIBS drover-text)
drover_unit_test(when SOURCES when.c LIBS drover-text)
