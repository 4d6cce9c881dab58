/* Print a plan: a summary sentence followed by the supporting details. */
#ifndef DROVER_ANSWER_LIST_PLAN_H
#define DROVER_ANSWER_LIST_PLAN_H

#include <stdio.h>

#include <jansson.h>

/* Print the response of /plans/:name. */
void	list_plan(FILE *stream, const json_t *answer);
/* Print the strategies that were considered for a plan. */
void	list_plan_arms(FILE *stream, const json_t *list);
/* Print the response of /simulate. */
void	list_simulation(FILE *stream, const json_t *answer);

/* Print the steps of a previewed plan. */
void	list_steps_to_be(FILE *stream, const json_t *steps);
/* Print the member "impact" of an object on one line, if it has one. */
void	list_impact(FILE *stream, const json_t *object);

#endif
