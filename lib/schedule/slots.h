/*
 * Infer how many requests a server runs at once, if it does not report that.
 * No I/O is done here.
 *
 * The router gains nothing from holding a request that the server would start,
 * so a limit is only lowered by evidence that requests queue inside the server.
 * It then allows the requests that run, plus a backlog that keeps the server
 * busy.  That backlog also tests the limit: if it stops waiting, the limit
 * rises again.
 *
 * Until there is such evidence, the route is either open, which means that it
 * has no limit, or its limit grows with each request that starts promptly.
 *
 * If the core has read the number from Ollama's processes, only the backlog
 * remains to be found.
 */
#ifndef DROVER_SCHEDULE_SLOTS_H
#define DROVER_SCHEDULE_SLOTS_H

#include <stdbool.h>
#include <stdint.h>

/* A request should rather use another backend than wait this long. */
#define SLOTS_LONG_WAIT_MS	500

struct slots {
	/* The limit.  On an open route, it is the load known to be harmless. */
	uint16_t	value;
	bool		saturated;	/* requests have queued in the server */
	/* Consecutive samples that queued, and the highest limit they allow. */
	uint8_t		queued;
	uint16_t	allowed;
	uint16_t	most_streams;	/* that have run at once */
	/* The requests that ran then, and the wait for each one ahead. */
	float		running, place_ms;
	int64_t		queued_ms;	/* time of the last such sample */
	int64_t		opens_ms;	/* or INT64_MAX */
	int64_t		reported_ms;	/* see slots_reported() */
	/* Means of the fields of struct slots_response. */
	float		service_ms, share_ms;
	uint16_t	known;		/* the real number of slots, or 0 */
	/* Mean time between responses, and that of a request outside a slot. */
	float		interval_ms, overhead_ms;
};

/* The first token of a stream. */
struct slots_stream {
	unsigned int	load;	/* requests in flight when it was sent */
	/* Streams that are running now, and non-streaming requests. */
	unsigned int	streams, non_streaming;
	float		first_ms;
	float		normal_ms;	/* typical for its prompt */
};

/* The end of a non-streaming response. */
struct slots_response {
	unsigned int	load;	/* requests in flight when it was sent */
	float		took_ms;
	/* Its part of that time, if divided among the requests in flight. */
	float		share_ms;
	float		service_ms;	/* reported by the server, or 0 */
	/* Its time without other requests, or 0 if that must not be guessed. */
	float		alone_ms;
};

/* Forget everything, as after a restart of the server. */
void	slots_init(struct slots *slots);
/* Adopt the limit that the previous router process had found. */
void	slots_adopt(struct slots *slots, unsigned int limit, int64_t now_ms);
/* Remove the limit at then_ms, unless requests are seen to queue by then. */
void	slots_open_at(struct slots *slots, int64_t then_ms);
bool	slots_is_open(const struct slots *slots, int64_t now_ms);
/* Return the expected wait inside the server, behind "load" other requests. */
float	slots_wait_ms(const struct slots *slots, unsigned int load);

/* Set the real number of slots, which is 0 if it is unknown. */
void	slots_set_known(struct slots *slots, unsigned int known);
/*
 * Record a response of a server with known slots.  interval_ms is the time that
 * the server has been busy since the previous one.  overhead_ms is the time
 * that the request spent outside its slot without queueing, or 0 if unknown.
 */
void	slots_known_ended(struct slots *slots, float interval_ms,
	    float overhead_ms);
/* Return how many requests must wait in the server to keep known slots busy. */
unsigned int slots_backlog(const struct slots *slots);

/* Record the number of running streams, if their waits show nothing. */
void	slots_streams_run(struct slots *slots, unsigned int streams);
/* Each load below includes the request itself. */
void	slots_stream_began(struct slots *slots,
	    const struct slots_stream *stream, int64_t now_ms);
void	slots_response_ended(struct slots *slots,
	    const struct slots_response *response, int64_t now_ms);
/*
 * Record the numbers of running and waiting requests that the server reports.
 * mean_ms is the duration of a request, or 0.  Repeated reports are ignored.
 */
void	slots_reported(struct slots *slots, unsigned int load,
	    unsigned int running, unsigned int waiting, float mean_ms,
	    int64_t now_ms);

#endif
