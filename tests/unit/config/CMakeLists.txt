drover_unit_test(config-load SOURCES load_test.c text_of.c LIBS drover-config)
drover_unit_test(config-key-file SOURCES key_file_test.c LIBS drover-config)
drover_unit_test(config-value SOURCES value_test.c LIBS drover-config)
drover_unit_test(config-override SOURCES override_test.c text_of.c
	LIBS drover-config)
drover_unit_test(config-print SOURCES print_test.c text_of.c LIBS drover-config)
target_compile_definitions(test-config-print PRIVATE
	EXAMPLE_FILE="${CMAKE_SOURCE_DIR}/man/drover.conf.example")
drover_unit_test(config-mail SOURCES mail_test.c LIBS drover-config)
