/*
 * The model servers of this node: those of the configuration, or, when it
 * lists none, those found at their usual addresses.  What was only looked
 * for is not shown before it has answered once as a model server.
 */
#ifndef DROVER_CORE_BACKENDS_H
#define DROVER_CORE_BACKENDS_H

#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

#include "collect/backend.h"
#include "collect/work.h"
#include "config/config.h"
#include "core/publish/events.h"
#include "core/sample/router_reader.h"
#include "core/sample/traffic.h"
#include "core/sample/waiting.h"

struct backend_entry {
	struct backend_watch		*watch;
	enum drover_backend_state	 state;	/* at the last look */
	bool				 shown;
	int				 key_error;	/* it was told */
	bool				 crowded;	/* it was told */
	struct work			 work;
	struct work_report		 report;
	unsigned int			 stopped;	/* looks in a row */
	int64_t				 engines;	/* their pids added */
	struct traffic			 traffic;
	struct backend_waiting		 waiting;
	struct hang_row			 hang;
	uint64_t			 probe_model;	/* a hang_model_id() */
};

struct backends {
	struct backend_entry	*entries;
	struct backend_status	*statuses;	/* of the shown ones */
	struct client_count	*counts;	/* theirs, then of others */
	struct clients		*clients;
	struct work_round	 round;
	size_t			 count;
	size_t			 shown;
	bool			 known;		/* each was looked at once */
};

int	backends_start(struct backends *backends, uv_loop_t *loop,
	    const struct config *config);
void	backends_stop(struct backends *backends);
/* Probe pace of a reloaded configuration; their keys are read again. */
void	backends_pace(struct backends *backends,
	    const struct config *config);
/* The models on that backend, whose name may be cut, have changed. */
void	backends_models(struct backends *backends, const char *name);
/* Of the shown ones: somebody doubts that it works. */
void	backends_want_canary(struct backends *backends, size_t which);
/* Request the canary that the hang detector needs for a hang_model_id(). */
void	backends_need_canary(struct backends *backends, size_t which,
	    uint64_t model);
/* What is known of requests to them. */
struct backends_requests {
	const struct router_reader	*router;
	int				 router_pid;	/* 0: none runs */
	const struct table_image	*queues;	/* of all nodes */
};

/* Brings statuses up to date and tells what changed. */
void	backends_look(struct backends *backends,
	    const struct backends_requests *requests,
	    const struct event_sink *sink);

#endif
