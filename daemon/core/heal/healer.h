/*
 * The healer runs on the leader and handles the faults of all nodes.  It calls
 * the planner, starts approved plans, sends steps to the effectors, records
 * their start and result, and verifies the outcome.  It has no authority of
 * its own: each of these actions is a log entry, which the rules accept or
 * reject.
 *
 *   fault -> planner -> plan.propose -> (approval) -> plan.start ->
 *   step.dispatch -> effector -> step.begin -> effect -> step.result ->
 *   ... -> plan.verdict
 *
 * It runs after every tick and every entry, with at most one proposal
 * outstanding.  No essential state is kept here, so any leader can retry
 * whatever was lost.
 *
 * Its knowledge of the nodes comes from the published rows and from their
 * findings; see reconcile.h.
 */
#ifndef DROVER_CORE_HEALER_H
#define DROVER_CORE_HEALER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>
#include <uv.h>

#include "config/config.h"
#include "core/faults/reconcile.h"
#include "core/heal/verify.h"
#include "core/plan/planner.h"
#include "core/publish/publish.h"
#include "core/serving/service.h"
#include "core/state/shared.h"
#include "effector/message.h"
#include "rules/cluster_state.h"

/*
 * pager.c: runs the healing.notify command when an operator is needed: once for
 * each plan that awaits a decision or its release, and once each time a fault
 * is escalated.  Notifications are repeated after a restart, because a
 * duplicate is better than none.  drover-plans(7) lists the environment
 * variables.
 */
#define PAGER_TOLD_MAX		(RULES_FAULTS_MAX + RULES_PLANS_MAX)

struct pager {
	uv_loop_t	*loop;
	struct pager_record {
		int64_t	 id;		/* 0 if unused */
		int64_t	 open_ms;	/* when the fault opened */
	}		 reported[PAGER_TOLD_MAX];	/* ring buffer */
	size_t		 at;
	/* A failure to run the command was logged. */
	bool		 complained;
	/* The published faults, which have the diagnoses, or NULL. */
	struct table_image *published;
	const struct stops *stops;	/* may be NULL */
	struct healer	*healer;	/* may be NULL */
	int64_t		 now_ms;	/* cluster time */
};

/* Run the command, unless it is "", for each new plan or fault. */
void	pager_notify(struct pager *pager, const char *command,
	    const struct cluster_state *state);

/* A batch can restart 256 servers, and each plan needs two records. */
#define HEALER_HEARD_MAX	256
#define HEALER_STARTS_MAX	RULES_FAULTS_MAX
/* The plans of a rollout whose direct requests are counted at once. */
#define HEALER_ROLLOUTS_MAX	256
/* Maximum number of plans verified at once.  Further plans wait for a slot. */
#define HEALER_VERIFY_MAX	256
/* Number of observe-only faults remembered, so that each is logged once. */
#define HEALER_OBSERVED_MAX	RULES_FAULTS_MAX

/* The time of the last attempt to start a plan or send a step. */
struct healer_try {
	int64_t	plan;
	int64_t	at_ms;
};

/* The current state of the voters. */
struct healer_quorum {
	int64_t	reachable;	/* reachable voters, including this node */
	int64_t	majority;	/* number of voters that form a majority */
	bool	votes;		/* the given node is a reachable voter */
	bool	is_leader;	/* the given node is the leader */
};

struct healer_calls {
	/* Schedule healer_run() for the next loop iteration. */
	void	(*look_soon)(void *context);
	/* Send to the effector of any node.  Lost messages are resent. */
	void	(*send)(void *context, const char *node,
		    const struct effector_message *message);
	/* Describe the quorum for a node.  NULL if this is the only voter. */
	void	(*quorum)(void *context, const char *node,
		    struct healer_quorum *quorum);
	/*
	 * Run a BY_CORE step.  The current leader calls this every second
	 * until the step ends.  Returns an enum step_code with a one-line
	 * text, or -1 if the step has not finished.  May be NULL.
	 */
	int	(*carry_out)(void *context, const struct row_step *step,
		    char text[257]);
	/*
	 * Return true if a tuning trial can start on the target.  If this is
	 * NULL, no trial starts.
	 */
	bool	(*trial_is_ready)(void *context, const char *target);
	/*
	 * Return the verdict on a trial that has acted, or PLAN_VERDICT_NONE
	 * if it is pending.  May be NULL if trial_is_ready is.
	 */
	enum plan_verdict (*judge_trial)(void *context,
		    const struct row_plan *plan, char why[257]);
	void	*context;
};

/* The results of a backend's direct requests; see regression.h. */
struct direct_results {
	int64_t	plan;
	int64_t	served, failed;
	/* The ends of the last ones that were counted, by the node's clock. */
	int64_t	served_ns, failed_ns;
};

struct local_faults;

struct healer {
	/* The faults that this node tracks without the log, or NULL. */
	const struct local_faults *local;
	struct shared		*shared;
	const struct reconciler	*watch;		/* may be NULL */
	struct serving		 rows;		/* the published rows */
	/* Queue rows of all routers, or NULL. */
	const struct table_image *queues;
	/* Their active and recent requests, or NULL. */
	const struct table_image *requests;
	const struct config	*config;
	const char		*node;
	struct healer_calls	 calls;
	struct service		*service;	/* index of the rows, or NULL */
	struct pager		 pager;
	struct verify		 verify[HEALER_VERIFY_MAX];
	/* Effector messages that are not in the log yet. */
	struct effector_message	 heard[HEALER_HEARD_MAX];
	size_t			 heard_count;
	/* Time used to rate-limit messages about unknown steps. */
	int64_t			 strange_ms;
	struct healer_try	 tries[HEALER_STARTS_MAX];
	struct healer_try	 sent[HEALER_STARTS_MAX];
	struct healer_try	 failed[HEALER_STARTS_MAX];
	/* When the obstacle to a plan was last seen, in cluster time. */
	struct healer_try	 obstacles[HEALER_STARTS_MAX];
	struct planner_plan	 planned; /* storage for the texts of entries */
	struct plan_series	 series;	/* of that plan, if any */
	char			 store[1024];	/* model store directory */
	char			 text[257];
	int64_t			 end_code;	/* of a hook's verdict */
	const char		*state_directory;
	json_t			*input;		/* planner input to be saved */
	int64_t			 input_fault;
	struct healer_try	 observed[HEALER_OBSERVED_MAX];
	size_t			 observed_next;
	/* Faults for which no plan can be made yet. */
	struct healer_try	 put_off[HEALER_STARTS_MAX];
	/* When a waiting plan was last reviewed, and last found outdated. */
	struct healer_try	 reviews[HEALER_STARTS_MAX];
	/* For the plans of a rollout, at their IDs modulo the size. */
	struct direct_results	 direct[HEALER_ROLLOUTS_MAX];
	/* The newest plan whose wait for earlier drains has been logged. */
	int64_t			 drain_wait_logged;
	/* The strategy statistics as of the last learning round. */
	struct row_arm		*learned;
	size_t			 learned_count;
	int64_t			 learned_ms;
	struct effector_message	 asking;	/* message being proposed */
	int64_t			 now_ms;	/* CLOCK_BOOTTIME */
	int64_t			 state_room_mib; /* -1 if unknown */
	uint64_t		 proposals;
	bool			 asks; /* the field "asking" is valid */
	bool			 proposes;	/* a plan is being proposed */
	bool			 busy;
};

/* Initialize the healer.  If out of memory, it sees no backends. */
void	healer_start(struct healer *healer, uv_loop_t *loop);
void	healer_stop(struct healer *healer);
/* Advance faults and plans.  now_ms is the time of the last sample. */
void	healer_run(struct healer *healer, int64_t now_ms);
/*
 * Return true if a proposed plan is about to be superseded, so that no alert
 * should name it.  Overwrites healer->planned and healer->text.
 */
bool	healer_will_replace(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);
/* On the leader, handle a message from the effector of a node. */
void	healer_receive(struct healer *healer, const char *node,
	    const struct effector_message *message);
/* Drop all pointers into the published rows.  Call before they are updated. */
void	healer_forget_rows(struct healer *healer);

/* Return the service index for this shared state; empty if out of memory. */
const struct service *healer_get_service(const struct healer *healer,
	    const struct cluster_state *state);
/* healer_facts.c: build the planner's input for a fault. */
void	healer_build_case(const struct healer *healer,
	    const struct cluster_state *state,
	    const struct row_fault *fault, struct planner_input *asked);
/*
 * healer_offers.c: complete that input with the backends that could take over
 * the models, and bar the strategies whose steps a setting forbids.
 */
void	healer_add_offers(const struct healer *healer,
	    struct planner_input *asked);
/* Return true if the plan loads a model that only "node" could serve. */
bool	healer_needs_failover(const struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan,
	    const char *node);
/* Return true if disk.clean on the node, which may be NULL, could help. */
bool	healer_can_clean(const struct service_node *node,
	    const struct row_fault *fault);
/* The capacity that a fault takes out of service, and what remains. */
struct healer_weight {
	/* Remaining capacity in thousandths of the need, or -1. */
	int64_t	room_milli;
	int64_t	impact_ppm;	/* impact, averaged over the target's models */
};

void	healer_weigh(const struct healer *healer,
	    const struct cluster_state *state,
	    int64_t class, const char *target, struct healer_weight *weight);
/* Return only room_milli for the current state, to derive a severity. */
int64_t	healer_room_milli(const struct healer *healer, int64_t class,
	    const char *target);
/* Return whether a backend's published state shows that the fault has ended. */
bool	healer_disproves(const struct healer *healer,
	    const struct row_fault *fault);
/* Return whether a fault of this class leaves a backend unable to serve. */
bool	healer_stops_service(int64_t class);
void	healer_add_facts(const struct healer *healer,
	    const struct cluster_state *state,
	    const struct row_plan *plan, struct entry *entry);
void	healer_get_verify_facts(const struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan,
	    struct verify_facts *facts);

/*
 * Capture the planner's input and result, and save them once
 * the outcome is known.  The file is inputs/PLAN.json, or inputs/fFAULT.json
 * if plan is 0 because no plan resulted.
 */
void	healer_capture_input(struct healer *healer,
	    const struct planner_input *asked);
void	healer_save_input(struct healer *healer, int64_t plan);
void	healer_drop_input(struct healer *healer);

/*
 * client_view.c: count the client requests that fail after a plan has acted,
 * using the routers of all nodes.  A request that succeeds on a retry does not
 * count as failed.
 */

/*
 * Sum the routers' counters for the models that a plan affects.  The sums are
 * zero if client requests say nothing about the plan's success.  Call from the
 * core's loop.
 */
struct verify_clients client_view_count(const struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);

/*
 * healer_ask.c: turns an operator's request into a plan.  The plan has the same
 * steps as an automatic repair, and the request counts as its approval.
 */

/* Storage for the entry's texts, in addition to those in the healer. */
struct healer_request {
	struct row_plan	plan;		/* the target of the plan */
	char		subject[129];	/* subject of a refusal */
	char		weights[64];	/* see weights_format() */
};

/* Add the identity of the replica to a model.accept (embeddings.c). */
enum reply healer_accept_weights(const struct healer *healer,
	    struct entry *entry, struct healer_request *asked);
/* Return true if the entry requests a plan. */
bool	healer_is_request(const struct entry *entry);
/*
 * Add the plan to the entry, whose strings stay valid until the healer next
 * runs.  Returns REPLY_OK, REPLY_UNCHANGED or the code of a refusal.
 */
enum reply healer_plan_request(struct healer *healer, struct entry *entry,
	    struct healer_request *asked);
/*
 * After healer_plan_request(), return the steps and model slots; NULL if out of
 * memory.
 */
json_t	*healer_list_steps(const struct healer *healer);
/* After healer_plan_request(), return a line for each later backend. */
json_t	*series_list_warnings(const struct healer *healer,
	    const struct entry *entry);
/* Make a rejection of any plan of a running series stop its current plan. */
enum reply series_redirect(const struct healer *healer, struct entry *entry,
	    struct healer_request *asked);

/*
 * planner_inputs.c: stores the planner's inputs as JSON files in inputs/ in the
 * state directory.  A file is named after the resulting plan, or after "f" and
 * the fault's id if no plan resulted.  The oldest files beyond
 * PLANNER_INPUTS_MAX are deleted.  The files are only informational, so losing
 * one is harmless.
 */
#define PLANNER_INPUTS_MAX	4000
#define PLANNER_INPUTS_NAME_MAX	24

/*
 * Save an input. name must satisfy planner_inputs_is_name().  Returns 0 or a
 * negative errno.
 */
int	planner_inputs_save(const char *state_directory, const char *name,
	    const json_t *input);
/* Return a new reference to an input, or NULL if it is missing or invalid. */
json_t	*planner_inputs_load(const char *state_directory, const char *name);
/* Return true for names such as "41" and "f12". */
bool	planner_inputs_is_name(const char *name);

/*
 * fault_rows.c: converts the faults of the shared state to rows of core.seg,
 * adding their impact on service and their priority, which are computed
 * locally.
 */

/*
 * Publish the faults of the shared state, and a local one that is not stored
 * there.  healer, model and local may each be NULL.  Returns 0 or -ENOMEM;
 * rows that do not fit into the table are omitted.
 */
int	fault_rows_publish(struct publisher *publisher,
	    const struct healer *healer, const struct cluster_state *state,
	    const struct row_fault *local);

/*
 * plan_rows.c: convert plans, steps and strategy statistics to rows of
 * core.seg.
 */

/*
 * Publish the newest plans. healer may be NULL.  Returns 0 or a negative
 * errno.
 */
int	plan_rows_publish(struct publisher *publisher,
	    const struct shared *shared, const struct healer *healer,
	    const struct cluster_state *state);

#endif
