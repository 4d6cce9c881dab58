/*
 * Chooses a larger context size for a client whose num_ctx keeps growing, so
 * that Ollama does not reload the model in every turn.  Does no I/O.
 */
#ifndef DROVER_PROTOCOL_CONTEXT_GROWTH_H
#define DROVER_PROTOCOL_CONTEXT_GROWTH_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/json_scan.h"

/* A client's earlier requests for one model.  Zero it before use. */
struct context_trend {
	uint32_t	asked;		/* the latest num_ctx */
	bool		rose;		/* it is higher than the one before */
	bool		rose_before;	/* so was an earlier one */
};

/* What a server reports about a model.  Sizes are 0 if unknown. */
struct context_replica {
	uint32_t	loaded, limit;	/* context sizes in tokens */
	double		bytes, gpu_bytes;
	double		others_bytes;	/* of the other loaded models */
	bool		is_off_gpu;	/* a part of it runs on the CPU */
};

/* The latest sample of the memory into which a server loads its models. */
struct context_memory {
	double		free_bytes;	/* NaN if unknown */
	double		model_bytes;	/* held by the server's models then */
	bool		is_gpu;
};

/* Add a request's num_ctx to the trend. */
void	context_trend_add(struct context_trend *trend, uint32_t asked);
/*
 * Read the responses to /api/ps and /api/show.  Returns false if the first is
 * invalid.  The second may be empty.
 */
bool	context_replica_parse(struct context_replica *replica,
	    const char *model, struct json_part ps, struct json_part show);
/*
 * Return the size to send for the trend's latest request.  "sent" is the size
 * of the replica's previous request, which may still be waiting for its load.
 */
uint32_t context_choose(const struct context_trend *trend,
	    const struct context_replica *replica,
	    const struct context_memory *memory, uint32_t sent);

#endif
