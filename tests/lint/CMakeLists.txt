# Checks that read the tree.  drover_lint(SCRIPT [ARGUMENT...] [LABELS ...])
# registers a script, which runs in the source tree.  The label "incremental"
# means that it checks only the files in DROVER_CHANGED if that is set.
function(drover_lint script)
	cmake_parse_arguments(LINT "" "" LABELS ${ARGN})
	cmake_path(GET script STEM name)
	string(JOIN - test lint ${name} ${LINT_UNPARSED_ARGUMENTS})
	add_test(NAME ${test} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script}
		${LINT_UNPARSED_ARGUMENTS}
		WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
	set_tests_properties(${test} PROPERTIES
		TIMEOUT 600 LABELS "lint;${LINT_LABELS}" SKIP_RETURN_CODE 77
		ENVIRONMENT "DROVER_BUILD=${CMAKE_BINARY_DIR}")
endfunction()

drover_lint(style.sh)
drover_lint(tree.sh)
drover_lint(sources.sh)
drover_lint(scripts.sh LABELS incremental)
drover_lint(python.sh)
drover_lint(javascript.sh)
drover_lint(tables.sh)
drover_lint(kinds.sh)
drover_lint(words.sh)
drover_lint(banned.py)
drover_lint(names.py)
drover_lint(structs.py)
drover_lint(prose.py)
drover_lint(examples.py)
drover_lint(levels.py)
drover_lint(hardening.sh)
drover_lint(rights.sh)
drover_lint(security.py)
drover_lint(rules-pure.sh)
drover_lint(detect-pure.sh)
drover_lint(schedule-pure.sh)
drover_lint(tidy.py new LABELS incremental long cpu)
drover_lint(tidy.py all LABELS nightly cpu)
set_tests_properties(lint-tidy-new lint-tidy-all PROPERTIES TIMEOUT 3600)
