/*
 * What the latest requests show about a replica.  The core checks a replica
 * when its requests fail, and ends its faults only after a valid response.
 */
#ifndef DROVER_SCHEDULE_EVIDENCE_H
#define DROVER_SCHEDULE_EVIDENCE_H

#include <stdbool.h>
#include <stdint.h>

/* A response that ends in this many identical tokens is not valid. */
#define EVIDENCE_ALIKE		8
/* A client that leaves after this long without any output has timed out. */
#define EVIDENCE_TIMEOUT_MS	4000

struct evidence {
	int64_t		served_ms;	/* last valid response, or 0 */
	/* The last error, garbled response or timeout, or 0. */
	int64_t		failed_ms;
	uint32_t	failures;	/* since the last valid response */
	bool		timed_out;	/* the last failure was a timeout */
	/* One more than the num_gpu with which the model was loaded, or 0. */
	uint16_t	gpu_layers;
	/* This counts failed attempts, even if the backend is not blamed. */
	uint32_t	errors;
	/* The ratio of these decaying sums is the recent generation speed. */
	float		timed_tokens, timed_ms;
};

#endif
