#include "router/engine/misplaced_key.h"

#include <string.h>

#include "lib/secret.h"
#include "lib/str.h"
#include "router/engine/request.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"

/* This spares ordinary requests the search for secrets. */
static bool
is_accepted(const struct request *request)
{
	int status = request->response.status;

	/* The failures of an unlisted model must count under its name. */
	if (request->ticket.result.attempts > 0 && status >= 500)
		return true;
	if (status >= 400)
		return false;
	return request->response.state == DROVER_REQUEST_STATE_DONE ||
	    request->ticket.state == TICKET_WAITS ||
	    request->ticket.state == TICKET_RUNS;
}

bool
misplaced_key_is_model(const struct request *request)
{
	char text[sizeof(request->model)];

	/* An administrator has chosen the models of an alias. */
	if (is_accepted(request) || request->model[0] == '\0' ||
	    request->alias != NULL)
		return false;
	str_set(text, sizeof(text), request->model);
	secret_remove(text, sizeof(text), NULL, SECRET_MARK);
	return strstr(text, SECRET_MARK) != NULL && !shared_state_lists_model(
	    request->worker->router->shared, request->model);
}

/* Readers of the segment also see the bytes after a column's text. */
static void
clear_tail(char *text, size_t size)
{
	size_t length = strlen(text);

	memset(text + length, 0, size - length);
}

void
misplaced_key_remove(const struct request *request,
    struct drover_request_row *row)
{
	if (is_accepted(request))
		return;
	/* A path such as /v1/models/NAME is not always parsed. */
	if (strstr(row->endpoint, "/models/") != NULL) {
		secret_remove(row->endpoint, sizeof(row->endpoint), NULL,
		    SECRET_MARK);
		clear_tail(row->endpoint, sizeof(row->endpoint));
	}
	if (!misplaced_key_is_model(request))
		return;
	str_set(row->model, sizeof(row->model), SECRET_MARK);
	secret_remove_key(row->why, sizeof(row->why), request->model);
	clear_tail(row->model, sizeof(row->model));
	clear_tail(row->why, sizeof(row->why));
}
