add_library(detect-virtual STATIC virtual.c)
target_link_libraries(detect-virtual PUBLIC drover-detect)

drover_unit_test(detect-tables SOURCES tables.c LIBS detect-virtual)
drover_unit_test(detect-dwell SOURCES dwell.c LIBS detect-virtual)
drover_unit_test(detect-threshold SOURCES threshold.c LIBS detect-virtual)
drover_unit_test(detect-rate SOURCES rate.c LIBS detect-virtual)
drover_unit_test(detect-band SOURCES band.c LIBS detect-virtual)
drover_unit_test(detect-trend SOURCES trend.c LIBS detect-virtual)
drover_unit_test(detect-climb SOURCES climb.c LIBS detect-virtual)
drover_unit_test(detect-foresee SOURCES foresee.c LIBS detect-virtual)
drover_unit_test(detect-season SOURCES season.c LIBS drover-detect)
drover_unit_test(detect-hang SOURCES hang.c LIBS detect-virtual)
drover_unit_test(detect-judge SOURCES judge.c LIBS detect-virtual)
drover_unit_test(detect-speed SOURCES speed.c LIBS detect-virtual drover-rules)
drover_unit_test(detect-detect SOURCES detect.c LIBS detect-virtual)
drover_unit_test(detect-request-tracker SOURCES request_tracker.c
	LIBS drover-request-tracker)
drover_unit_test(detect-texts SOURCES texts.c LIBS detect-virtual)
drover_unit_test(detect-predict SOURCES predict.c predictor.c
	LIBS detect-virtual)
drover_unit_test(detect-learned SOURCES learned.c
	LIBS detect-virtual bench-llmsim-rows drover-text)
drover_unit_test(detect-property SOURCES property.c predictor.c
	LIBS detect-virtual)
drover_unit_test(detect-usual SOURCES usual.c usual_node.c
	LIBS detect-virtual drover-usual)
drover_unit_test(detect-usual-save SOURCES usual_save.c usual_node.c
	LIBS detect-virtual drover-usual)

# A tool that replays recorded or simulated nodes, not a test; see replay.c.
add_executable(detect-replay predictor.c replay.c)
target_link_libraries(detect-replay PRIVATE drover-core-parts)
set_target_properties(detect-replay PROPERTIES
	RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
drover_unit_test(detect-repair SOURCES repair.c
	LIBS drover-core-parts rules-generate)
drover_unit_test(detect-model-loss SOURCES model_loss.c
	LIBS drover-core-parts)
