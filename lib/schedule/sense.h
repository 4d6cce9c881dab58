/*
 * Detect garbage output.  A model whose values have become NaN repeats one
 * token for every caller.  A single caller may have asked for repetition, and
 * tables contain long runs.  Detection therefore needs two callers within
 * SENSE_LATELY_MS, with no good response in between.  No I/O is done here.
 */
#ifndef DROVER_SCHEDULE_SENSE_H
#define DROVER_SCHEDULE_SENSE_H

#include <stdbool.h>
#include <stdint.h>

/* Identical tokens at the end of a finished response that count as garbage. */
#define SENSE_ALIKE_MIN		20
/* Identical tokens that count as garbage in an unfinished response. */
#define SENSE_ALIKE_LONG	100
#define SENSE_TOKENS_MIN	4	/* minimum length of a good response */
#define SENSE_LATELY_MS		INT64_C(600000)

/* State of one model on one backend. */
struct sense {
	uint64_t	caller;		/* last affected caller, or 0 */
	int64_t		caller_ms;	/* time of that caller's response */
	/*
	 * When several callers last received garbage, or 0 after a good
	 * response.
	 */
	int64_t		several_ms;
};

/*
 * Record a finished or ongoing response.  alike is the number of identical
 * tokens at its end, or 0 if unknown.
 */
void	sense_ended(struct sense *sense, uint64_t caller, uint32_t alike,
	    uint32_t tokens, int64_t now_ms);
void	sense_goes_on(struct sense *sense, uint64_t caller, uint32_t alike,
	    int64_t now_ms);

#endif
