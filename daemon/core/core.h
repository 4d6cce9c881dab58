/*
 * The core process.  A single libuv loop owns all state of this node, samples
 * the machine, its GPUs and its backends, and publishes the results in
 * core.seg.
 */
#ifndef DROVER_CORE_CORE_H
#define DROVER_CORE_CORE_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include "api/api.h"
#include "api/peer.h"
#include "collect/host.h"
#include "collect/sample.h"
#include "config/config.h"
#include "core/cluster/cluster.h"
#include "core/faults/anomalies.h"
#include "core/faults/faults.h"
#include "core/faults/reconcile.h"
#include "core/heal/availability.h"
#include "core/heal/healer.h"
#include "core/heal/step_route.h"
#include "core/optimize/placer.h"
#include "core/optimize/tuner.h"
#include "core/publish/feed.h"
#include "core/publish/publish.h"
#include "core/publish/report.h"
#include "core/sample/backends.h"
#include "core/sample/conditions.h"
#include "core/sample/gpu_reader.h"
#include "core/sample/processes.h"
#include "core/sample/router_reader.h"
#include "core/serving/copies.h"
#include "core/serving/shares.h"
#include "core/state/leader_tasks.h"
#include "core/state/reload.h"
#include "core/state/shared.h"
#include "process/child.h"
#include "rules/kind.h"

/* The parts of core.seg to update.  Each level includes the previous ones. */
enum show_reach {
	SHOW_NOTHING,
	SHOW_ROWS,	/* changed rows and the log position */
	SHOW_HEALING,	/* also the fault and plan tables */
	SHOW_ALL
};

struct showing {
	enum show_reach	due;
	/* Changes are unsent to the recorder and non-member nodes. */
	bool		untold;
	/* Earliest time of the next send, in CLOCK_MONOTONIC. */
	int64_t		tell_ns;
	/* Time of the last update beyond SHOW_ROWS, in CLOCK_MONOTONIC. */
	int64_t		shown_ns;
	int64_t		cost_ns;	/* CPU time of that update */
	int		error;		/* last logged error */
};

struct core {
	uv_loop_t			 loop;
	uv_timer_t			 sampler;
	uv_fs_event_t			 router_watch;
	uv_async_t			 models_listed;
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
	/* The servers of the hosts without droverd; see hosts.c. */
	struct backends			 hosts;
	struct config			 hosts_config;
	uint64_t			 hosts_digest;
	struct gpu_reader		 gpus;
	struct router_reader		 router;
	struct processes		 processes;
	struct machine_conditions	 conditions;
	/* This node's rows. */
	struct table_image		 local_rows[DROVER_TABLES];
	/* This node's rows as reported to the members. */
	struct report			 report;
	struct publisher		 publisher;
	struct dropped_rows		 left_out;	/* rows omitted from
							   core.seg */
	struct feed			 feed;	/* feed to the recorder */
	struct shared			 shared;
	/* This node's shares of the API key limits. */
	struct shares			 shares;
	struct cluster			 cluster;
	struct leader_tasks			 tasks;
	struct faults			*faults;	/* NULL if out of
							   memory */
	struct reconciler		*reconciler;	/* NULL if out of
							   memory */
	struct anomalies		 anomalies;
	/* Findings report to be sent, or NULL. */
	const char			*findings;
	struct copy_wanted		 copies[COPIES_MAX];
	/* Time of the last check of replica counts. */
	int64_t				 copies_ms;
	struct replicas			 replicas;
	struct healer			 healer;
	struct placer			*placer;	/* NULL if out of
							   memory */
	struct tuner			*tuner;		/* NULL if out of
							   memory */
	struct availability		 availability;
	struct notifier			*notify;	/* NULL if out of
							   memory */
	struct step_route		 route;
	struct reload			 reload;
	uv_check_t			 applied;	/* publishes applied
							   entries */
	uv_idle_t			 awake;		/* keeps the loop
							   from blocking */
	uv_timer_t			 later;		/* for a deferred
							   update */
	/* Time of the last check for applied entries. */
	uint64_t			 looked_ms;
	struct showing			 show;
	struct log_reader		 logs;
	/* NULL if the API is not being served. */
	struct api			*api;
	/* Number of API commands awaiting a response. */
	unsigned int			 pending_commands;
	/* The API's TLS address, or "". */
	char				 listening[128];
	/* The last failure to listen on api.listen, and its loop time. */
	char				 listen_error[TLS_DETAIL_BYTES];
	uint64_t			 listen_failed_ms;
	struct event_sink		 sink;
	/* Receives the events of applied entries. */
	struct event_sink		 applied_sink;
	char				 name[64];
	char				 system[64];
	int64_t				 processes_measured_ns;
	int64_t				 stores_measured_ns;
	double				 log_bytes;
	double				 state_bytes;
	/* Time of the last heartbeat to the parent. */
	uint64_t			 signed_ms;
	/* The core has a parent process. */
	bool				 has_parent;
	/* A SIGHUP is being handled. */
	bool				 hung_up;
	bool				 sampled;
	/* Queued audit records; see core/audit.c. */
	struct audit_act		*audited;
	/* The first queued record has been submitted. */
	bool				 auditing;
	/* Time of the last failed submission, or 0. */
	uint64_t			 audited_ms;
	/* Log index of the last late drain whose requests were reported. */
	int64_t				 leftovers;
	/* When the node was last in use and last checked, in CLOCK_BOOTTIME. */
	int64_t				 used_ms, checked_ms;
	/* The node has been idle for node.idle_suspend. */
	bool				 idle;
	/* drain_next.c has a proposal outstanding. */
	bool				 drain_next;
};

/* The published rows of all nodes in one table. */
#define PUBLISHED(core, NAME)						\
	publisher_table(&(core)->publisher, DROVER_TABLE_##NAME)

/*
 * Run the core, taking ownership of config and of the text that it was parsed
 * from.  Returns the exit status.
 */
int	core_run(const struct child_options *options, struct config *config,
	    struct reload_text *text);

/* core.c: schedule publishing and leader tasks for the next loop iteration. */
void	core_poll_soon(void *context);

/* healing.c: detectors, faults, plans and steps. */
void	healing_start(struct core *core);
void	healing_stop(struct core *core);
void	healing_free(struct core *core);
/*
 * Call healing_sample() after each sample, and healing_poll() after each tick
 * and each applied entry.
 */
void	healing_sample(struct core *core);
void	healing_poll(struct core *core);
/* Return true during a drill on any node, when nothing should be learned. */
bool	healing_is_drilled(const struct core *core);

/* drain_next.c: on the leader, start draining the next waiting nodes. */
void	drain_next_poll(struct core *core);

/* sleep.c: callbacks for backends_update() and for the effector's results. */
void	sleep_update_backend(void *core, struct backend_entry *entry,
	    struct backend_status *status);
void	sleep_task_done(void *core, const struct effector_message *result);
/* Update core->idle, and wake the nodes that requests wait for. */
void	sleep_update_nodes(struct core *core);

/* hosts.c: read the latest polls, and add the hosts' rows to core->local_rows. */
void	hosts_sample(struct core *core);
int	hosts_add_rows(struct core *core);
/* Return the status of the named backend, or NULL if it is not a host's. */
const struct backend_status *hosts_find_backend(const struct core *core,
	    const char *name);

/* checks.c: start the site checks that are due, and report their results. */
void	checks_poll(struct core *core);
void	checks_stop(void);
/* energy.c: account for the latest GPU sample, or for the rest at exit. */
void	energy_sample(const struct core *core);
void	energy_finish(const struct core *core);
/* model_stores.c: add the model stores to the sample, and check them. */
void	model_stores_sample(struct core *core);

/* local_rows.c: build this node's rows in core->local_rows. */
int	local_rows_build(struct core *core);
/* Add a backend's models.  If steady is set, emit events for their changes. */
int	local_rows_add_models(struct core *core,
    const struct backend_status *status,
	    const char *node, bool steady);
/* tick.c: take a sample and publish it, now or after a delay. */
void	core_tick(struct core *core);
void	core_schedule_tick(struct core *core, uint64_t delay_ms);
/* tick.c: tick early whenever the router has changed a backend's models. */
void	core_watch_router(struct core *core);
/* core.c: publish any applied entries that are not visible yet. */
void	core_show_applied(struct core *core);

/* show.c: note that an entry changed a row (see shared.h). */
void	show_row_changed(void *core, const struct row_change *change);
/*
 * Publish pending changes.  Returns 0 when done, or the delay in ms before the
 * caller should retry.
 */
int64_t	show_due(struct core *core);
/*
 * Send the published changes to the recorder and to non-member nodes.  Returns
 * 0 or a delay, as show_due() does.
 */
int64_t	show_send(struct core *core);
/*
 * show_name_nodes() builds the rows of all nodes and returns 0 or a negative
 * errno.  Pass that result to show_all(), which builds the cluster-wide rows
 * and publishes the segment.
 */
int	show_name_nodes(struct core *core);
void	show_all(struct core *core, int error);

/*
 * audit.c: queues audit records for actions that affect only this node.  The
 * leader writes them to the cluster's audit log, so they wait while there is no
 * leader.
 */

/* The maximum text size of a log entry. */
#define AUDIT_TEXT_BYTES	1025

struct audit_act;

/*
 * Queue a record of an action that does not change the shared state. peer is
 * NULL if drover itself acted. text is a single line.
 */
void	audit_add(struct core *core, enum entry_kind kind,
	    const struct peer *peer, const char *text);
/* Submit the queued records.  Call once per tick. */
void	audit_flush(struct core *core);
void	audit_free(struct core *core);

/*
 * endpoint.c: the endpoints of the management API: a UNIX socket in the runtime
 * directory, and TLS at api.listen.
 */

/* Start serving.  A failure is reported, and the node continues without it. */
void	endpoint_start(struct core *core);
/*
 * Move the TLS listener to the address in a configuration that is about to
 * become active.  Returns 0, or a negative errno with a one-line message in
 * "detail" and the listener unchanged.
 */
int	endpoint_move(struct core *core, const struct config *config,
	    char detail[TLS_DETAIL_BYTES]);
/*
 * Reload the certificate, which may have changed on disk or in the
 * configuration.  If listening failed earlier, try again.
 */
void	endpoint_renew(struct core *core);
/*
 * Retry api.listen if it is not open, and raise listen.failed for each of the
 * core's sockets that is unavailable.  Call after faults_sample().
 */
void	endpoint_poll(struct core *core);

/*
 * provider.c: the core's implementation of struct api_provider, the callbacks
 * through which the management API uses the core.
 */

/* An API command that awaits its result. */
struct provider_call {
	struct core	*core;
	api_done	*done;
	void		*context;
};

/* Return the provider.  Its callbacks use core, which must outlive the API. */
struct api_provider provider_of(struct core *core);

/* Set the callbacks for the cluster and its certificate authority. */
void	provide_cluster(struct core *core, struct api_provider *provider);
/*
 * Set the callbacks that reload, confirm and roll back the configuration, and
 * that validate settings.  If the shared state is available, each change is
 * recorded in the audit log under the caller's name.
 */
void	provide_config(struct api_provider *provider);
/* Reload the configuration on SIGHUP, without a confirmation timeout. */
void	reload_by_signal(struct core *core);
/*
 * provide_impact() returns the expected impact of a plan. provide_why()
 * returns the planner's saved input for a plan ("41") or a fault ("f12"), and
 * the result of planning again with that input.
 */
json_t	*provide_impact(void *context, int64_t id);
enum reply provide_why(void *context, const char *name, json_t **body);
/*
 * List the policies in evaluation order, with the fault classes that each
 * decides, and the strategies that are proven enough for the next stage.
 */
enum reply provide_policies(void *context, json_t **body);
enum reply provide_simulation(void *context,
	    const struct api_simulate *asked, json_t **body);

#endif
