/*
 * The model servers of this node.  These are the configured backends or, if
 * there are none, the servers discovered at their default addresses.  A
 * discovered address is published only after it has responded as a model
 * server.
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
#include "core/sample/container_watch.h"
#include "core/sample/router_reader.h"
#include "core/sample/traffic.h"
#include "core/sample/waiting.h"

/* The stages of stopping an idle backend and starting it; see core/sleep.c. */
enum sleep_phase {
	SLEEP_AWAKE,
	SLEEP_CLOSING,	/* shown as asleep, but still running */
	SLEEP_STOPPING,
	SLEEP_ASLEEP,
	SLEEP_STARTING
};

struct backend_sleep {
	enum sleep_phase phase;
	int64_t		 since_ms;	/* loop time when the phase began */
	int64_t		 used_ms;	/* loop time of the last use */
	int64_t		 expires_ns;	/* latest expiry time of a model */
	bool		 sent, done;	/* progress of the effector's task */
	bool		 was_loading;
};

struct backend_entry {
	struct backend_watch		*watch;
	uint64_t			 settings;	/* 0 if discovered */
	enum drover_backend_state	 state;	/* state at the last sample */
	/* Loop time until which its command may still be starting it. */
	uint64_t			 starting_ms;
	bool				 shown;
	bool				 hosted;
	int				 key_error;	/* last logged key
							   error */
	/* An excess of models has been reported. */
	bool				 crowded;
	bool				 has_container;
	struct container_watch		 container;
	struct work			 work;
	struct work_report		 report;
	/* Consecutive samples with a stopped process. */
	unsigned int			 stopped;
	/* Sum of the engines' pids, to detect changes. */
	int64_t				 engines;
	struct traffic			 traffic;
	struct backend_sleep		 sleep;
	struct backend_waiting		 waiting;
	struct hang_row			 hang;
	/* hang_model_id() of the model to probe. */
	uint64_t			 probe_model;
};

struct backends {
	uv_loop_t		*loop;
	const struct config	*config;
	bool			 reloaded; /* the configuration has changed */
	struct backend_entry	*entries;
	/* Statuses of the published backends. */
	struct backend_status	*statuses;
	/* Client counts, published backends first. */
	struct client_count	*counts;
	struct clients		*clients;
	struct work_round	 round;
	size_t			 count;
	size_t			 shown;
	bool			 known; /* every backend has been probed once */
};

int	backends_start(struct backends *backends, uv_loop_t *loop,
	    const struct config *config);
void	backends_stop(struct backends *backends);
/* Apply a reloaded configuration, which must remain valid. */
void	backends_pace(struct backends *backends, const struct config *config);
/* Refresh the model list of a backend.  The name may be truncated. */
void	backends_models(struct backends *backends, const char *name);
/* Request a canary for the published backend with this index. */
void	backends_want_canary(struct backends *backends, size_t which);
/* Request the canary that the hang detector needs for a hang_model_id(). */
void	backends_need_canary(struct backends *backends, size_t which,
	    uint64_t model);
/* The sources of information about requests to the backends. */
struct backends_requests {
	const struct router_reader	*router;
	int				 router_pid;	/* 0 if not running */
	const struct table_image	*queues;	/* queues of all
							   nodes */
	/* Marks a backend as asleep before events are sent.  May be NULL. */
	void	(*sleep)(void *context, struct backend_entry *entry,
		    struct backend_status *status);
	void	*context;
	struct log_reader		*effector;
};

/* Update the statuses and emit events for changes, unless sink is NULL. */
void	backends_update(struct backends *backends,
	    const struct backends_requests *requests,
	    const struct event_sink *sink);

#endif
