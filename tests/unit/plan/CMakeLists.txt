drover_unit_test(planner SOURCES planner.c LIBS drover-core-parts)
drover_unit_test(plan-settings SOURCES settings.c LIBS drover-core-parts)
drover_unit_test(plan-refusal SOURCES refusal.c LIBS drover-plan)
drover_unit_test(plan-placement SOURCES placement.c LIBS drover-plan)
drover_unit_test(plan-tuning SOURCES tuning.c LIBS drover-config drover-plan)
drover_unit_test(plan-corpus SOURCES corpus.c LIBS drover-plan)
target_compile_definitions(test-plan-corpus PRIVATE
	CORPUS_DIRECTORY="${CMAKE_CURRENT_SOURCE_DIR}/corpus")
drover_unit_test(plan-rollout SOURCES rollout.c LIBS drover-plan)
