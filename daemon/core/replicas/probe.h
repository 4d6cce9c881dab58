/*
 * Decides which checks the failures of clients call for.  One client's error,
 * timeout or garbled response proves nothing about a replica, so it is followed
 * by a canary and by a check of the model's files.  Does no I/O.
 */
#ifndef DROVER_CORE_REPLICAS_PROBE_H
#define DROVER_CORE_REPLICAS_PROBE_H

#include "core/replicas/record.h"

/* Minimum time between canaries that agree, as they evict a prompt cache. */
#define PROBE_REST_MS	30000
/* Number of canaries that must confirm the errors of clients. */
#define PROBE_CANARIES	2

/*
 * Return a loaded model for which a canary is due, or NULL.  *urgent is set if
 * the canary should be sent even though the server has other requests.
 */
const char *probe_find_model(const struct backend_status *status,
	    bool *urgent);
/* Check whether a model's canaries get errors as its clients do. */
bool	probe_confirms_failure(const struct backend_status *status,
	    const char *model);
/*
 * Return the time of the last failure that a damaged file could explain, or 0.
 * *model is the model whose files are worth reading in full, or "".
 */
int64_t	probe_find_damage(const struct backend_status *status,
	    const char **model);

#endif
