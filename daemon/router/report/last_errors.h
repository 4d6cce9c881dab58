/*
 * Keeps the last error of each replica for the table "progress".  Main thread
 * only.
 */
#ifndef DROVER_ROUTER_LAST_ERRORS_H
#define DROVER_ROUTER_LAST_ERRORS_H

#include "router/engine/request_log.h"

#define LAST_ERRORS_MAX	64

/* Must be zeroed before first use.  The newest error comes first. */
struct last_errors {
	size_t	count;
	struct last_error {
		uint64_t		key;
		struct error_facts	facts;
	}	errors[LAST_ERRORS_MAX];
};

/* Record a request that has ended with a backend's error. */
void	last_errors_record(struct last_errors *list,
	    const struct journal_entry *entry);
/* Copy the replica's last error, if there is one. */
void	last_errors_get(const struct last_errors *list, const char *node,
	    const char *backend, const char *model, struct error_facts *facts);

#endif
