/*
 * Publishes the router's state in router.seg, for the core, the console and
 * droverstat(1).  Main thread only.
 */
#ifndef DROVER_ROUTER_PUBLISH_H
#define DROVER_ROUTER_PUBLISH_H

#include <sys/types.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#include "replica/model_name.h"
#include "router/engine/request_log.h"
#include "router/engine/router.h"
#include "router/report/last_errors.h"
#include "shm/finding_table.h"
#include "shm/writer.h"
#include "store/counts.h"

/*
 * Measures each model's traffic as the clients of this router experience it.
 * Requests that another router forwarded are left to that router.  Does no
 * I/O.  Main thread only.
 */

#define TALLY_STEPS	10	/* rates cover this many updates */
#define TALLY_MODELS_MAX	500
#define TALLY_PERIODS	20	/* the delays of an hour are kept in parts */

struct tally_counts {
	double	requests, errors, tokens;
};

struct tally_model {
	uint64_t		key;
	char			name[MODEL_NAME_BYTES];
	int64_t			used_ms;
	/* The tokens of finished and running requests, and those counted. */
	double			ended, running, counted;
	/* Earlier values of the counts below, for the queue table's gauges. */
	struct tally_counts	past[TALLY_STEPS + 1];
	double			past_ttft[2][COUNTS_BUCKETS];
	struct tally_period {
		int64_t	number;
		float	ms[DELAY_CAUSES];
	}			delays[TALLY_PERIODS];
	/* The cumulative counts.  They are unused while counters.since is 0. */
	struct drover_traffic_row counters;
	struct drover_response_time_row histograms[COUNTS_HISTOGRAMS];
	bool			filled;	/* published since the last step */
};

/* Must be zeroed before first use.  The owner frees "models". */
struct tally {
	struct tally_model	*models;
	size_t			 count, capacity;
	int64_t			 offset_ns;	/* UNIX time at 0 ms */
	size_t			 step;		/* newest entry of past_ms */
	int64_t			 past_ms[TALLY_STEPS + 1];
	int64_t			 turned_ms;	/* time of past_ttft[1] */
};

void	tally_ended(struct tally *tally, const struct journal_entry *entry,
	    int64_t now_ms);
/* Add the time that a slow request lost to each cause. */
void	tally_delays(struct tally *tally, const struct drover_request_row *row,
	    const float ms[DELAY_CAUSES], int64_t now_ms);
/* Count a running request's tokens.  Call this before every tally_step(). */
void	tally_running(struct tally *tally,
	    const struct drover_request_row *request, int64_t now_ms);
/* Advance the rates.  Call this once a second. */
void	tally_step(struct tally *tally, int64_t now_ms);
/* Set the traffic columns of a row whose model is already set. */
void	tally_fill(struct tally *tally, struct drover_queue_row *row);
/*
 * Add the counts of another router process.  If "continues" is set, the row is
 * the last one that it published, and this router's row takes its place.
 */
void	tally_adopt_counters(struct tally *tally,
	    const struct drover_traffic_row *row, bool continues);
void	tally_adopt_histogram(struct tally *tally,
	    const struct drover_response_time_row *row, bool continues);
/* Reset the cumulative counts, because another process has them now. */
void	tally_clear_counts(struct tally *tally);

/* The number of recently finished requests that are published. */
#define PUBLISH_ENDED	256
/* Routine queries are kept apart, so that polling displaces no inference. */
#define PUBLISH_ROUTINE	32

struct seg_publisher {
	struct router			*router;
	struct segment_writer		*writer;
	int64_t				 started_ns;
	int64_t				 offset_ns;	/* wall time at 0 ms */
	/* Rows published per table.  "progress" and "trouble" come last. */
	uint32_t			 row_counts[DROVER_TABLES + 2];
	/* Rows written so far in the current update. */
	uint32_t			 written[DROVER_TABLES + 2];
	struct drover_request_row	 ended[PUBLISH_ENDED + PUBLISH_ROUTINE];
	size_t				 ended_next, routine_next;
	/* Enum schedule_standing, per route. */
	unsigned char			*standings;
	size_t				 standings_room;
	bool				 left;	/* see publish_leave() */
	int				 error;		/* last error logged */
	struct tally			 tally;
	time_t				 handover_s; /* see handover.h */
	struct finding_list		 found;	/* for publish_now() */
	struct last_errors		 errors;
};

/*
 * Create a segment with the given row capacities.  Returns as segment_create()
 * does.
 */
int	publish_create(struct segment_writer **writer, const char *path,
	    mode_t mode, const uint32_t rows[DROVER_TABLES]);
/* Create router.seg.  The struct must be zeroed, or left from a failed call. */
int	publish_open(struct seg_publisher *publisher, struct router *router);
/* Leave router.seg to the successor.  Requests are still counted. */
void	publish_leave(struct seg_publisher *publisher);
/* Save the remaining counts for the successor, and free the publisher. */
void	publish_close(struct seg_publisher *publisher);
/* Emit an event that makes the core poll a backend for changed models. */
void	publish_changed(struct seg_publisher *publisher, const char *backend);
/* Record finished requests for the next publish_now(). */
void	publish_ended(struct seg_publisher *publisher,
	    const struct journal_ended *ended);
void	publish_now(struct seg_publisher *publisher);

#endif
