/* A console fixture that captures API requests and supplies their responses. */
#ifndef DROVER_TESTS_UI_ASKED_H
#define DROVER_TESTS_UI_ASKED_H

#include <jansson.h>

#include "stage.h"

extern struct stage stage;
/* The most recent request and its parsed body. */
extern struct flow_request request;
extern json_t *body;

void	open_stage(int width, int height);
void	close_stage(void);
/* Fetch the console's pending request.  Returns false if there is none. */
bool	take(void);
void	answer_to(uint32_t number, const char *text);
/* Respond to the most recent request. */
void	answer(const char *text);
void	no_answer(const char *problem, bool sent);
/* Access fields of the request body. */
const char *text_of(const char *member);
bool	has(const char *member);

#endif
