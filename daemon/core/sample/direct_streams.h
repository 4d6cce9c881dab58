/*
 * Follows direct requests from their start until their tokens are counted.  A
 * source can report tokens in bursts, so they are released at the speed at
 * which they were generated.  Does no I/O.  Times are monotonic.
 */
#ifndef DROVER_CORE_SAMPLE_DIRECT_STREAMS_H
#define DROVER_CORE_SAMPLE_DIRECT_STREAMS_H

#include "serverlog/request_report.h"
#include "store/tally.h"

#define DIRECT_STREAMS_MAX	64

struct direct_stream {
	int64_t	id;		/* see struct request_report; 0 after its end */
	int64_t	seen_ms;	/* 0 if the stream is unused */
	char	backend[64], model[MODEL_NAME_BYTES];
	char	row_id[64];	/* the caller's; "" at first */
	/* The tokens so far, those of a known model, and those released. */
	double	reported, accepted, released;
	double	speed;
};

/* Zero it before use. */
struct direct_streams {
	struct direct_stream	list[DIRECT_STREAMS_MAX];
};

/* Find or add a request's stream.  Returns NULL if there are too many. */
struct direct_stream *direct_streams_open(struct direct_streams *streams,
	    const char *backend, int64_t id, int64_t now_ms);
/*
 * Add a report to its stream.  Its tokens count for the given model; if that is
 * "", they wait for a later report.  Returns the number of new tokens.
 */
double	direct_stream_add(struct direct_stream *stream,
	    const struct request_report *report, const char *model);
/* Add the tokens that are due after some time to a tally. */
void	direct_streams_release(struct direct_streams *streams,
	    struct tally *tally, int64_t elapsed_ms, int64_t now_ms);

#endif
