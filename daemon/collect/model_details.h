/*
 * Asks Ollama once for the details of each model, which its lists lack.  This
 * reads the model's file and can be slow, so it uses a connection of its own
 * and never affects the state of the backend.
 */
#ifndef DROVER_COLLECT_MODEL_DETAILS_H
#define DROVER_COLLECT_MODEL_DETAILS_H

#include "backend/backend_models.h"
#include "backend/manifests.h"
#include "http/http_client.h"

struct backend_watch;

struct model_details {
	struct http_client	*client;	/* NULL between queries */
	char			 key[HTTP_KEY_BYTES];
	/* The model that is being queried. */
	char			 name[MODEL_NAME_BYTES], digest[24];
	unsigned int		 left;		/* queries in this poll */
	uint64_t		 next_ms;	/* earliest time to poll */
	/* The model store, and the pid of the server that reported it. */
	char			 store[MANIFEST_STORE_BYTES];
	int			 server;
};

/* Query the next few models that are not described yet. */
void	model_details_poll(struct backend_watch *watch);
/* Cancel any query. */
void	model_details_stop(struct model_details *details);

#endif
