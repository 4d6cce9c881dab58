/*
 * The core process: one libuv loop that owns all state of this node,
 * samples the machine, its GPUs and its backends, and shows them in
 * core.seg.
 */
#ifndef DROVER_CORE_CORE_H
#define DROVER_CORE_CORE_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "api/api.h"
#include "collect/host.h"
#include "collect/sample.h"
#include "config/config.h"
#include "core/audit.h"
#include "core/sample/backends.h"
#include "core/cluster/cluster.h"
#include "core/sample/conditions.h"
#include "core/serving/copies.h"
#include "core/state/leader_tasks.h"
#include "core/heal/availability.h"
#include "core/heal/faults.h"
#include "core/publish/feed.h"
#include "core/sample/gpu_reader.h"
#include "core/sample/log_reader.h"
#include "core/heal/healer.h"
#include "core/heal/placer.h"
#include "core/publish/left_out.h"
#include "core/sample/processes.h"
#include "core/publish/publish.h"
#include "core/state/reload.h"
#include "core/state/replicas.h"
#include "core/publish/report.h"
#include "core/sample/router_reader.h"
#include "core/state/shared.h"
#include "core/serving/shares.h"
#include "core/heal/step_route.h"
#include "core/heal/unusual.h"
#include "core/heal/watch.h"
#include "process/child.h"

/* What has to be drawn again; each has those before it in it. */
enum show_reach {
	SHOW_NOTHING,
	SHOW_ROWS,	/* those that came or went, and where the log is */
	SHOW_HEALING,	/* faults and plans, which are weighed */
	SHOW_ALL
};

struct showing {
	enum show_reach	due;
	bool		untold;		/* to the recorder and plain nodes */
	int64_t		tell_ns;	/* not before; CLOCK_MONOTONIC */
	int64_t		shown_ns;	/* more than rows; CLOCK_MONOTONIC */
	int64_t		cost_ns;	/* of that */
	int		error;		/* the last one told */
};

struct core {
	uv_loop_t			 loop;
	uv_timer_t			 sampler;
	uv_timer_t			 heart;
	uv_poll_t			 control;
	uv_signal_t			 terminate;
	uv_signal_t			 interrupt;
	uv_signal_t			 hangup;
	struct child_options		 options;
	struct config			*config;
	struct host_collector		*collector;
	struct sample			 sample;
	struct backends			 backends;
	struct gpu_reader		 gpus;
	struct router_reader		 router;
	struct processes		 processes;
	struct machine_conditions	 conditions;
	struct table_image		 own[DROVER_TABLES];	/* rows */
	struct report			 report;	/* of them */
	struct publisher		 publisher;
	struct left_out			 left_out;	/* of core.seg */
	struct feed			 feed;	/* of the recorder */
	struct shared			 shared;
	struct shares			 shares;	/* of limits */
	struct cluster			 cluster;
	struct leader_tasks			 tasks;
	struct faults			*faults;	/* NULL: no memory */
	struct watch			*watch;		/* NULL: likewise */
	struct unusual			 unusual;
	const char			*findings; /* to be told; NULL */
	struct copy_wanted		 copies[COPIES_MAX];
	int64_t				 copies_ms;	/* last look */
	struct replicas			 replicas;
	struct healer			 healer;
	struct placer			*placer;	/* NULL: no memory */
	struct availability		 availability;
	struct notifier			*notify;	/* NULL: no memory */
	struct step_route		 route;
	struct reload			 reload;
	uv_check_t			 applied;	/* it must be shown */
	uv_idle_t			 awake;		/* and not later */
	uv_timer_t			 later;		/* or a little */
	uint64_t			 looked_ms;	/* for entries, last */
	struct showing			 show;
	struct log_reader		 logs;
	struct api			*api;	/* NULL: not served */
	unsigned int			 asked;	/* acts without an answer */
	char				 listening[128]; /* over TLS; "": not */
	struct event_sink		 sink;
	struct event_sink		 applied_sink;	/* of entries */
	char				 name[64];
	char				 system[64];
	int64_t				 processes_measured_ns;
	int64_t				 stores_measured_ns;
	double				 log_bytes;
	double				 state_bytes;
	uint64_t			 signed_ms;	/* to the parent */
	bool				 attended;	/* has a parent */
	bool				 hung_up;	/* within a SIGHUP */
	bool				 sampled;
	struct audit_act		*audited;	/* core/audit.c */
	bool				 auditing;	/* the first is told */
	uint64_t			 audited_ms; /* in vain, last; 0 */
	int64_t				 leftovers; /* of which drain */
	bool				 drain_next;	/* it is on its way */
};

/*
 * config, and the text that it was read from, are taken.  Returns an exit
 * status.
 */
int	core_run(const struct child_options *options, struct config *config,
	    struct reload_text *text);

/* core.c: looks at what is to be done in the next turn of the loop. */
void	core_look_soon(void *context);

/* healing.c: detectors, faults, plans and steps. */
void	healing_start(struct core *core);
void	healing_stop(struct core *core);
void	healing_free(struct core *core);
/* After each sample; and after each tick and entry. */
void	healing_sample(struct core *core);
void	healing_look(struct core *core);

/* drain_next.c: nodes that wait to be drained, where this one leads. */
void	drain_next_look(struct core *core);

/* own.c: the rows of this node, in core->own. */
int	own_name(struct core *core);
/* tick.c: take one sample and show it. */
void	core_tick(struct core *core);
/* core.c: at once, if something was applied that is not shown yet. */
void	core_show_applied(struct core *core);

/* show.c: an entry changed this row (shared.h), and was applied. */
void	show_row_changed(void *core, const struct row_change *change);
void	show_applied(struct core *core);
/* Publishes what that made due: 0; or the ms after which to ask again. */
int64_t	show_due(struct core *core);
/* Likewise passes on what was published, where that is not done yet. */
int64_t	show_tell(struct core *core);
/* A tick: the rows of the nodes, and with what that returned all others. */
int	show_name_nodes(struct core *core);
void	show_all(struct core *core, int error);

#endif
