/* The parts of drover-exporter; see exporter.c. */
#ifndef DROVER_EXPORTER_EXPORTER_H
#define DROVER_EXPORTER_EXPORTER_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/segment.h>

#include "lib/json_writer.h"

/* encode.c */
enum telemetry_signal {
	TELEMETRY_TRACES,
	TELEMETRY_LOGS,
	TELEMETRY_SIGNALS
};

/* Describes the node that sends the telemetry. */
struct telemetry_source {
	char		 node[64];
	char		 host[65];
	char		 address[128];	/* router's address, or "" */
	unsigned int	 port;
	const char	*scheme;	/* http or https */
};

/* Return the operation name for an inference path of endpoints.def, or NULL. */
const char *encode_operation(const char *path);

/*
 * Append the span for an access log line, and set *ended_ns to its UNIX end
 * time.  Returns -ECANCELED if the trace is not sampled, or -EINVAL if the
 * line is invalid.  Nothing is appended in either case.
 */
int	encode_request(struct json_writer *text, const char *line,
	    size_t length, const struct telemetry_source *source,
	    int64_t *ended_ns);
void	encode_event(struct json_writer *text,
	    const struct drover_event *event);

/* Append the envelope that surrounds a comma-separated list of records. */
void	encode_begin(struct json_writer *text, enum telemetry_signal signal,
	    const struct telemetry_source *source);
void	encode_end(struct json_writer *text);

/* post.c */

#define POST_MS		10000
#define POST_WHY_BYTES	96

enum post_outcome {
	POST_TAKEN,
	POST_LATER,	/* may be retried */
	POST_REFUSED	/* some or all records rejected permanently */
};

struct post {
	/* Set by the caller. */
	char			 url[320];
	char			 headers[PATH_MAX];	/* file name, or "" */
	char			 certificate[PATH_MAX];
	const char		*body;
	size_t			 length;
	size_t			 records;	/* number in body */
	void			*connection;	/* initially NULL; reused */
	/* The result. */
	enum post_outcome	 outcome;
	uint64_t		 lost;		/* rejected records */
	unsigned int		 wait_s;	/* Retry-After, or 0 */
	char			 why[POST_WHY_BYTES];
};

/*
 * Set the URL for a signal, "traces" or "logs".  The endpoint may already end
 * in a signal's path, which is how some collectors advertise it.
 */
void	post_address(struct post *post, const char *endpoint,
	    const char *signal);
void	post_send(struct post *post);

/*
 * Set the outcome from the collector's response.  Status 0 means that there
 * was none.  The NUL-terminated body may report a partial rejection.
 */
void	post_judge(struct post *post, long status, const char *body);

/* queue.c */

#define QUEUE_RECORDS_MAX	2048
#define QUEUE_BATCH_MAX		512
#define QUEUE_LATE_NS		(INT64_C(300) * 1000000000)

/* A position in the access log, or the time of an event. */
struct queue_place {
	uint64_t	file;
	uint64_t	offset;
};

struct queue_record {
	char			*text;
	size_t			 length;
	int64_t			 time_ns;	/* UNIX time */
	struct queue_place	 place;		/* position before the record */
};

/* Must be zeroed before first use. */
struct telemetry_queue {
	struct queue_record	records[QUEUE_RECORDS_MAX];	/* a ring */
	size_t			first, count;
	uint64_t		lost;	/* total records dropped */
};

static inline bool
queue_is_full(const struct telemetry_queue *queue)
{
	return queue->count == QUEUE_RECORDS_MAX;
}
/*
 * Append to a queue that is not full.  A record that has expired or cannot be
 * allocated is counted as lost.
 */
void	queue_add(struct telemetry_queue *queue,
	    const struct json_writer *record, int64_t time_ns,
	    const struct queue_place *place, int64_t now_ns);
void	queue_drop_late(struct telemetry_queue *queue, int64_t now_ns);
/* Append up to QUEUE_BATCH_MAX records, with commas.  Returns the count. */
size_t	queue_batch(const struct telemetry_queue *queue,
	    struct json_writer *text);
/* Remove the oldest records, after they were sent or rejected. */
void	queue_remove(struct telemetry_queue *queue, size_t count);
/* Return the position of the oldest record, or NULL if the queue is empty. */
const struct queue_place *queue_place(const struct telemetry_queue *queue);

/* tail.c */

/* The router writes no longer lines, so any that exist are skipped. */
#define TAIL_LINE_BYTES_MAX	((size_t)64 << 10)

struct tail {
	char			path[PATH_MAX];
	int			fd;		/* -1 if there is no log yet */
	struct queue_place	place; /* after the last line returned */
	char			*bytes;
	size_t			begin, end;	/* buffered, unreturned bytes */
	unsigned int		quiet;		/* idle checks since rotation */
	/* tail_line() has reached the end of the file since the last check. */
	bool			exhausted;
};

/*
 * Start at the given position if the current or previous log contains it, or
 * at the end of the log if place is NULL.  Returns 0 or -ENOMEM.
 */
int	tail_open(struct tail *tail, const char *state_directory,
	    const struct queue_place *place);
void	tail_close(struct tail *tail);
/*
 * Return the next complete line without its newline, or NULL if there is none
 * yet.  The line is valid until the next call.
 */
const char *tail_line(struct tail *tail, size_t *length);
/* Check for rotation or truncation.  Call this once a second. */
void	tail_poll(struct tail *tail);

#endif
