/*
 * Estimates from the published tables whether a model would fit on a backend,
 * and which models the server would unload for it; see drover-models(7).
 */
#ifndef DROVER_REPLICA_FIT_H
#define DROVER_REPLICA_FIT_H

#include <stdbool.h>
#include <stddef.h>

#include <drover/rows.h>

/* Without metadata, the memory is guessed from the size of the files. */
#define FIT_MEMORY_FACTOR	1.2
/* By default, llama.cpp leaves this much free on each GPU. */
#define FIT_GPU_MARGIN		0x1p30
#define FIT_EVICTIONS_MAX	8

enum fit_verdict {
	FIT_UNKNOWN,
	FIT_YES,
	FIT_CROWDED,	/* it fits, but the server has its limit of models */
	FIT_EVICTS,	/* it fits after other models have been unloaded */
	FIT_TIGHT,	/* that depends on what the server leaves unused */
	FIT_PARTLY,	/* a part of it would run on the CPU */
	FIT_NO,
	FIT_NO_DISK
};

struct fit_query {
	const char			*model;
	const struct drover_backend_row	*backend;
	/* The server unloads models when it needs their memory. */
	bool				 evicts;
	/* Return a table's next row, or NULL.  The cursor starts at 0. */
	const void			*(*next_row)(const void *tables,
					    enum drover_core_table table,
					    size_t *cursor);
	const void			*tables;
};

struct model_fit {
	enum fit_verdict	 verdict;
	/* These are bytes of GPU memory, or else of main memory, or NaN. */
	double			 needed, free;
	/* These rows belong to the tables. */
	const struct drover_model_row *evicted[FIT_EVICTIONS_MAX];
	size_t			 evicted_count;
	char			 text[1280];	/* not sanitized */
};

/* Make the estimate for a model that the backend has not loaded. */
void	fit_estimate(struct model_fit *fit, const struct fit_query *query);
/* Return the verdict's name in the management API. */
const char *fit_verdict_word(enum fit_verdict verdict);

#endif
