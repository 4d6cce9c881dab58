/* What a set of failed requests have in common, for the facts of a finding. */
#ifndef DROVER_DETECT_FAILURE_SET_H
#define DROVER_DETECT_FAILURE_SET_H

#include "detect/requests/request_record.h"
#include "replica/model_name.h"
#include "shm/finding_table.h"

#define FAILURE_SET_SHAPES	4
#define FAILURE_SET_CLIENTS	4

/* Counts failures.  A library's immediate retries are a single occasion. */
struct failure_occasions {
	unsigned int	count;
	int64_t		started_ms;	/* of the last one */
};

/* Must be zeroed before first use. */
struct failure_set {
	uint64_t		count;
	struct failure_occasions occasions;
	int64_t			first_ms, last_ms;
	/* The shapes of the latest failures; see replica/blame.h. */
	uint64_t		shapes[FAILURE_SET_SHAPES];
	uint32_t		shortest_failed, longest_served; /* tokens */
	struct failure_client {
		char			 label[96];
		struct failure_occasions occasions;
	}			clients[FAILURE_SET_CLIENTS];
};

/* A copy of one failed request.  An unknown text is empty. */
struct failure_sample {
	enum request_result	 result;
	int			 status;
	enum drover_backend_kind server;
	unsigned int		 flags;		/* enum finding_flag */
	uint32_t		 asked_context, context;
	struct error_facts	 error;
	char			 model[MODEL_NAME_BYTES];
	char			 node[64], backend[64], endpoint[32];
};

void	failure_set_add(struct failure_set *set,
	    const struct request_record *request, int64_t now_ms);
/*
 * Record a success.  Returns true if it is of the same kind as the failures,
 * since only such a request can show a repair.
 */
bool	failure_set_add_success(struct failure_set *set,
	    const struct request_record *request);
/* Return the number of known clients that keep failing. */
size_t	failure_set_count_clients(const struct failure_set *set);
/* Copy a failed request. */
void	failure_set_sample(struct failure_sample *sample,
	    const struct request_record *request);
/*
 * Store the facts of the failures and of a typical one in a finding.  Its
 * context_from is the client's num_ctx, and context_to the exceeded context.
 */
void	failure_set_describe(const struct failure_set *set,
	    const struct failure_sample *sample, struct finding_row *row);

#endif
