/*
 * Summarize the response of /status for a terminal.  The pipe and JSON formats
 * are unaffected; see show_status().
 */
#ifndef DROVER_ANSWER_SUMMARY_H
#define DROVER_ANSWER_SUMMARY_H

#include <stdio.h>

#include <jansson.h>

/*
 * Print the problems, followed by all tables if they are short, or else by
 * their totals.  Lines of the summary are cut at "width" columns.
 */
void	summary_print_status(FILE *stream, const json_t *response, int width);
/* Print only the problems, or nothing if there are none. */
void	summary_print_problems(FILE *stream, const json_t *response, int width);
/*
 * Print a line for each group among the active faults.  The rows may come from
 * the segment or from the shared state.
 */
void	summary_print_groups(FILE *stream, const json_t *faults);
/* Print the command that approves each group in which several plans wait. */
void	summary_print_waiting(FILE *stream, const json_t *plans);

#endif
