/* Computes the verdicts on the replicas in the response to "status". */
#ifndef DROVER_CLIENT_STATUS_REPLICAS_H
#define DROVER_CLIENT_STATUS_REPLICAS_H

#include <jansson.h>

#include "replica/verdict.h"

struct status_replicas {
	struct replica_index	index;
	/* The rows that the index points into. */
	struct replica_source	rows;
	struct verdict_source	evidence;
};

/*
 * Build and judge the index from the member "tables" of the response.  Returns
 * 0 or -ENOMEM.  Call status_replicas_free() in either case.
 */
int	status_replicas_judge(struct status_replicas *replicas,
	    const json_t *tables);
void	status_replicas_free(struct status_replicas *replicas);

#endif
