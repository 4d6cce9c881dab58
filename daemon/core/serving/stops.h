/*
 * Tracks the servers and nodes that are out of service on purpose, and whether
 * clients suffer from that.  Every node derives this from the published rows,
 * so it also works without a leader.  Does no I/O.
 */
#ifndef DROVER_CORE_STOPS_H
#define DROVER_CORE_STOPS_H

#include "core/serving/service.h"
#include "lib/time_scale.h"

/* The notification of a harmless stop waits this long. */
#define STOPS_ALERT_MS	policy_time(120000)

enum stop_kind {
	STOP_NONE,
	STOP_HARMLESS,
	/* A client was affected, or the server has failed to start again. */
	STOP_HARMFUL
};

/* Must be zeroed before first use. */
struct stops {
	const struct table_image *queues;	/* may be NULL */
	const struct table_image *faults;	/* may be NULL */
	int64_t			 cluster_ms;	/* set before each update */
	struct stop		*list;
	size_t			 count, capacity;
	int64_t			 now_ms;
};

/* Call at each tick.  rows->shared may be NULL.  now_ms must be positive. */
void	stops_update(struct stops *stops, const struct serving *rows,
	    int64_t now_ms);
void	stops_free(struct stops *stops);
/* Look up a target, such as "n1" or "n1/ollama".  stops may be NULL. */
enum stop_kind stops_get_kind(const struct stops *stops, const char *target);
/*
 * Return true if the fault only describes a harmless stop, and is too young to
 * be notified at this cluster time.  stops may be NULL.
 */
bool	stops_delay_alert(const struct stops *stops,
	    const struct row_fault *fault, int64_t cluster_ms);

#endif
