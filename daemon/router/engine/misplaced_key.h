/*
 * Keeps a key out of logs and tables if a client has sent it as a model's name.
 * Only the request's worker may call these functions.
 */
#ifndef DROVER_ROUTER_ENGINE_MISPLACED_KEY_H
#define DROVER_ROUTER_ENGINE_MISPLACED_KEY_H

#include <stdbool.h>

struct drover_request_row;
struct request;

/* Return true if the requested model is unknown, and looks like a secret. */
bool	misplaced_key_is_model(const struct request *request);
/* Replace such a name with "[...]" wherever the request's row has it. */
void	misplaced_key_remove(const struct request *request,
	    struct drover_request_row *row);

#endif
