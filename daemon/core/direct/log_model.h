/* Names the model of a logged request, if that is certain.  Does no I/O. */
#ifndef DROVER_CORE_DIRECT_LOG_MODEL_H
#define DROVER_CORE_DIRECT_LOG_MODEL_H

#include "collect/backend.h"
#include "serverlog/log_wire.h"

/* Zero it before use. */
struct log_model {
	/* The only loaded model that suits some requests. */
	struct log_only_model {
		char	name[MODEL_NAME_BYTES];	/* "" if none or several */
		int64_t	since_ms;		/* UNIX time */
	}	any, generating, embedding;
	int64_t	loaded_ms;	/* when a model was last listed as loaded */
	bool	has_remote, has_loaded, was_listed;
};

/* Call this at each tick. */
void	log_model_update(struct log_model *models,
	    const struct backend_status *status, int64_t now_ms);
/* Return the name, or "".  A fresh status was polled after the request. */
const char *log_model_find(const struct log_model *models,
	    const struct backend_status *status,
	    const struct log_entry *entry, bool is_fresh);

#endif
