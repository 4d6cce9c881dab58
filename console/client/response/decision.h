/*
 * Interpret the preview and the result of a decision on several plans, for
 * droverctl and the console.  drover-api(7) describes the responses.
 */
#ifndef DROVER_ANSWER_DECISION_H
#define DROVER_ANSWER_DECISION_H

#include <stdbool.h>
#include <stdio.h>

#include <jansson.h>

#include "verb.h"

/* Receives the lines of a summary.  The text is sanitized. */
struct decision_output {
	/* The label is "" for a line that continues the previous topic. */
	void	(*line)(void *context, const char *label, bool warns,
		    const char *text);
	void	*context;
};

/* Summarize a preview: the actions, combined impact, risk and refusals. */
void	decision_describe_preview(enum verb_id verb, const json_t *preview,
	    const struct decision_output *output);
/* Like decision_describe_preview(), but name each plan's blocking guard. */
void	decision_describe_for_script(enum verb_id verb, const json_t *preview,
	    const struct decision_output *output);
/* Summarize a result: what was done, what still waits, and the refusals. */
void	decision_describe_result(enum verb_id verb, const json_t *result,
	    const struct decision_output *output);
/* Print a table with a row for each plan of a preview. */
void	decision_print_plans(FILE *stream, const json_t *preview);

/*
 * Restrict a request body to the plans that the preview showed as acceptable,
 * in the versions that it showed.  Returns 0 or -ENOMEM.
 */
int	decision_bind(json_t *body, const json_t *preview);
/*
 * Add the plans that decision_bind() left out to a result, as refused, and
 * adjust its totals and its reply.
 */
void	decision_add_skipped(json_t *result, const json_t *preview);

#endif
