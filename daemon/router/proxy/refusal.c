#include "router/proxy/refusal.h"

#include <stdio.h>

#include "router/engine/endpoint.h"

/* Ollama clients match this text and offer to pull the model. */
void
answer_unserved(struct exchange *exchange)
{
	char why[SCHEDULE_MODEL_BYTES + 64];

	snprintf(why, sizeof(why), "model \"%s\" not found, try pulling it "
	    "first", exchange->model);
	exchange_refuse(exchange, 404, why);
}

void
answer_unable(struct exchange *exchange)
{
	char why[SCHEDULE_MODEL_BYTES + 128];

	snprintf(why, sizeof(why), "no server that has the model "
	    "\"%s\" supports %s %s; it requires llama-server", exchange->model,
	    exchange->method, exchange->endpoint->path);
	exchange_refuse(exchange, 501, why);
}
