/* One plan for a person: the sentence first, then all it stands on. */
#ifndef DROVER_ANSWER_LIST_PLAN_H
#define DROVER_ANSWER_LIST_PLAN_H

#include <stdio.h>

#include <jansson.h>

/* An answer of /plans/:name. */
void	list_plan(FILE *stream, const json_t *answer);
/* The strategies that were looked at, of why a plan was made. */
void	list_plan_arms(FILE *stream, const json_t *list);
/* Of /simulate. */
void	list_simulation(FILE *stream, const json_t *answer);

/* Those of a plan that is not made yet. */
void	list_steps_to_be(FILE *stream, const json_t *steps);
/* Print the member "impact" of an object on one line, if it has one. */
void	list_impact(FILE *stream, const json_t *object);

#endif
