# What can be held by reading the tree.  drover_lint(NAME [arguments ...])
# registers NAME.sh; it runs in the source tree.  Exit 77: cannot be run here.
function(drover_lint name)
	string(JOIN - test lint ${name} ${ARGN})
	drover_long(${test})
	add_test(NAME ${test}
		COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${name}.sh ${ARGN}
		WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
	set_tests_properties(${test} PROPERTIES
		TIMEOUT 600 LABELS "lint;${long}" SKIP_RETURN_CODE 77
		ENVIRONMENT "DROVER_BUILD=${CMAKE_BINARY_DIR}")
endfunction()

drover_lint(style)
drover_lint(tree)
drover_lint(sources)
drover_lint(scripts)
drover_lint(tables)
drover_lint(words)
drover_lint(rules-pure)
drover_lint(detect-pure)
drover_lint(schedule-pure)
drover_lint(tidy recent)
drover_lint(tidy all)
set_tests_properties(lint-tidy-recent PROPERTIES LABELS "lint;long" COST 500)
set_tests_properties(lint-tidy-all PROPERTIES
	LABELS "lint;night" TIMEOUT 1800)
