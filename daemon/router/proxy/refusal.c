#include "router/proxy/refusal.h"

#include <stdio.h>

#include "router/engine/endpoint.h"
#include "router/engine/response.h"

/* Ollama clients match this text and offer to pull the model. */
void
refuse_unserved(struct request *request)
{
	char why[SCHEDULE_MODEL_BYTES + 160];

	snprintf(why, sizeof(why), "model \"%s\" not found, try pulling it "
	    "first%s", request->model, request->alias == NULL ? "" : "; the "
	    "other models of the alias are missing or not allowed for this "
	    "request; see drover-aliases(7)");
	response_error(request, 404, why);
}

void
refuse_unable(struct request *request)
{
	char why[SCHEDULE_MODEL_BYTES + 128];

	snprintf(why, sizeof(why), "no server that has the model "
	    "\"%s\" supports %s %s; it requires llama-server", request->model,
	    request->method, request->endpoint->path);
	response_error(request, 501, why);
}
