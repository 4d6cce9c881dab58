drover_unit_test(secret-corpus SOURCES corpus_test.c
	LIBS drover-effector-room drover-incident drover-protocol
	drover-router-transfer drover-collect drover-ctl)
target_compile_definitions(test-secret-corpus PRIVATE
	CORPUS="${CMAKE_CURRENT_SOURCE_DIR}/corpus.txt")
drover_unit_test(secret-properties SOURCES properties_test.c LIBS drover-lib)
drover_unit_test(secret-sources SOURCES sources_test.c
	LIBS drover-effector-room)
