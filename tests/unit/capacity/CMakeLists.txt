add_library(capacity-recorded STATIC recorded.c)
target_link_libraries(capacity-recorded PUBLIC drover-capacity drover-series)

drover_unit_test(capacity-outlook SOURCES outlook.c
	LIBS capacity-recorded drover-answer drover-history)
drover_unit_test(capacity-failure-risk SOURCES failure_risk.c
	LIBS drover-capacity)
