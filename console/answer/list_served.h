/* Print routes, queues and requests. */
#ifndef DROVER_ANSWER_LIST_SERVED_H
#define DROVER_ANSWER_LIST_SERVED_H

#include <stdio.h>

#include <jansson.h>

/* Print the routes of all models, or one model with its queues and requests. */
void	list_route(FILE *stream, const json_t *answer);
/* Print the queue statistics and the waiting requests. */
void	list_queues(FILE *stream, const json_t *answer);
/* Print running and finished requests in order of arrival. */
void	list_requests(FILE *stream, const json_t *answer);
/* Print the trace of one request. */
void	list_request(FILE *stream, const json_t *answer);

#endif
