# The catalogue of the errors that servers report.  It does no I/O.
add_library(drover-errors STATIC error_action.c error_echo.c known_error.c
	pull_error.c)
target_link_libraries(drover-errors PUBLIC drover-backend-kind drover-lib)
