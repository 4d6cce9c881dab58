/*
 * What the leader does about the faults of all nodes: asks the planner, lets
 * approved plans start, sends steps to the effectors, asks for their begin
 * and tells their end, watches whether they helped.  It decides nothing that
 * counts: each of these is an entry, and the rules decide.
 *
 *	fault -> planner -> plan.propose -> (approval) -> plan.start ->
 *	step.dispatch -> effector -> step.begin -> effect -> step.result ->
 *	... -> plan.verdict
 *
 * Looked at after every tick and every entry; one entry at a time is on its
 * way.  What got lost, here or there, is asked for again: by whoever leads
 * then, for nothing that matters is kept here.
 *
 * What is known of the nodes stands in the rows that are shown, and in what
 * they have found (watch.h).
 */
#ifndef DROVER_CORE_HEALER_H
#define DROVER_CORE_HEALER_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "config/config.h"
#include "core/heal/pager.h"
#include "core/serving/service.h"
#include "core/state/shared.h"
#include "core/heal/tuner.h"
#include "core/heal/verify.h"
#include "core/heal/watch.h"
#include "effector/message.h"
#include "plan/planner.h"

#define HEALER_HEARD_MAX	64
#define HEALER_STARTS_MAX	256
/* Plans that are watched at once; others wait for their verdict. */
#define HEALER_VERIFY_MAX	256
/* Faults that are only observed, and that is said once of each. */
#define HEALER_OBSERVED_MAX	RULES_FAULTS_MAX

/* When a plan was last tried to start, and a step last sent. */
struct healer_try {
	int64_t	plan;
	int64_t	at_ms;
};

/* The voters, as they are just now. */
struct healer_quorum {
	int64_t	reachable;	/* this one too */
	int64_t	majority;	/* of all there are */
	bool	votes;		/* the node asked about is one of those */
	bool	leads;		/* and leads */
};

struct healer_calls {
	/* Asks for healer_look() in the next turn of the loop. */
	void	(*look_soon)(void *context);
	/* To the effector of any node; what is lost is sent again. */
	void	(*send)(void *context, const char *node,
		    const struct effector_message *message);
	/* Of a node; NULL: this one votes alone. */
	void	(*quorum)(void *context, const char *node,
		    struct healer_quorum *quorum);
	/*
	 * A step of BY_CORE, each second until it ends, whoever leads then:
	 * a code of enum step_code with a line for people, -1: not yet.
	 * NULL: there are none.
	 */
	int	(*carry_out)(void *context, const struct row_step *step,
		    char text[257]);
	void	*context;
};

struct healer {
	struct shared		*shared;
	const struct watch	*watch;		/* NULL: none */
	struct serving		 rows;		/* that are shown */
	const struct table_image *queues;	/* of all routers; NULL: none */
	const struct config	*config;
	const char		*node;
	struct healer_calls	 calls;
	struct service		*service;	/* of the rows; NULL: none */
	struct tuner		*tuner;		/* NULL: none */
	struct pager		 pager;
	struct verify		 verify[HEALER_VERIFY_MAX];
	/* Said by effectors, and not in the log yet. */
	struct effector_message	 heard[HEALER_HEARD_MAX];
	size_t			 heard_count;
	int64_t			 strange_ms;	/* for one of no step */
	struct healer_try	 tries[HEALER_STARTS_MAX];
	struct healer_try	 sent[HEALER_STARTS_MAX];
	struct healer_try	 failed[HEALER_STARTS_MAX];
	struct planner_plan	 planned;	/* its texts go into entries */
	char			 store[1024];	/* directory of models */
	char			 text[257];
	const char		*state_directory;
	json_t			*input;		/* of what is on its way */
	int64_t			 input_fault;
	struct healer_try	 observed[HEALER_OBSERVED_MAX];
	size_t			 observed_next;
	/* Faults that nothing can be done about yet. */
	struct healer_try	 put_off[HEALER_STARTS_MAX];
	/* The arms as they were at the last round of learning. */
	struct row_arm		*learned;
	size_t			 learned_count;
	int64_t			 learned_ms;
	struct effector_message	 asking;	/* whose entry is on its way */
	int64_t			 now_ms;	/* CLOCK_BOOTTIME */
	int64_t			 state_room_mib; /* -1: not known */
	uint64_t		 proposals;
	bool			 asks;		/* asking is of use */
	bool			 proposes;	/* a plan is on its way */
	bool			 busy;
};

/* Without memory it does nothing but look. */
void	healer_start(struct healer *healer, uv_loop_t *loop);
void	healer_stop(struct healer *healer);
/* now_ms: of the last sample. */
void	healer_look(struct healer *healer, int64_t now_ms);
/* What the effector of a node says, to the node that leads. */
void	healer_heard(struct healer *healer, const char *node,
	    const struct effector_message *message);
/* Before rows are named again. */
void	healer_forget_rows(struct healer *healer);

/* What all nodes serve, with that shared state; empty without memory. */
const struct service *healer_service(const struct healer *healer,
	    const struct cluster_state *model);
/* healer_facts.c: what a plan of the fault is made of, here and now. */
void	healer_case(const struct healer *healer,
	    const struct cluster_state *model,
	    const struct row_fault *fault, struct planner_case *asked);
/* healer_offers.c: and where its models could be served instead. */
void	healer_offers(const struct healer *healer,
	    struct planner_case *asked);
/* Return true if disk.clean on the node, which may be NULL, could help. */
bool	healer_can_clean(const struct service_node *node,
	    const struct row_fault *fault);
/* What a fault of that class takes from service, and what is left. */
struct healer_weight {
	int64_t	room_milli;	/* of the slots needed; -1: not known */
	int64_t	impact_ppm;	/* mean over the models that it serves */
};

void	healer_weigh(const struct healer *healer,
	    const struct cluster_state *model,
	    int64_t class, const char *target, struct healer_weight *weight);
/* The same for severities, of a healer. */
int64_t	healer_room_milli(const struct healer *healer, int64_t class,
	    const char *target);
/* Return whether the published state of a backend proves the fault over. */
bool	healer_disproves(const struct healer *healer,
	    const struct row_fault *fault);
/* Return whether a fault of this class leaves a backend unable to serve. */
bool	healer_stops_service(int64_t class);
void	healer_facts(const struct healer *healer,
	    const struct cluster_state *model,
	    const struct row_plan *plan, struct entry *entry);
void	healer_verify_facts(const struct healer *healer,
	    const struct cluster_state *model, const struct row_plan *plan,
	    struct verify_facts *facts);

/*
 * healer_inputs.c: what the planner was asked and made, kept as
 * inputs/PLAN.json, or inputs/fFAULT.json where plan is 0: nothing came of
 * it.  It is kept once that is known.
 */
void	healer_input_take(struct healer *healer,
	    const struct planner_case *asked);
void	healer_input_keep(struct healer *healer, int64_t plan);
void	healer_input_drop(struct healer *healer);

#endif
