/*
 * Decide where model replicas should be loaded.  This module takes the current
 * state and returns the moves that are needed now.  It does no I/O, so the
 * same code runs on the leader and in tests/bench/placement.c.
 *
 * A model gets its minimum number of replicas, and up to its maximum while
 * requests are waiting or are predicted to.
 *
 * A replica is removed when it has been unnecessary for the idle time, or at
 * once if it can be spared and another model needs the memory.  A move that
 * has been proposed is preferred to any other, so that its plan stays valid
 * while it waits for approval.
 */
#ifndef DROVER_PLAN_PLACEMENT_H
#define DROVER_PLAN_PLACEMENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PLACEMENT_COPIES_MAX	100
/* Time for which requests must wait before another replica is added. */
#define PLACEMENT_WAIT_MS	2000
/* Share of a node's free memory that one model may use. */
#define PLACEMENT_MEMORY_SHARE	0.8
#define PLACEMENT_TEXT_BYTES	160
/*
 * Limits per pass, so that neither unplaceable models nor a single model can
 * fill the list of moves.
 */
#define PLACEMENT_UNMET_MAX	16
#define PLACEMENT_ADDS_MAX	8

enum placement_kind {
	PLACEMENT_NONE,
	PLACEMENT_ADD,
	PLACEMENT_REMOVE,
	PLACEMENT_UNMET /* too few replicas, and no backend can load one */
};

/*
 * Free space is in bytes, or NaN if unknown, which is assumed to be enough.
 * Space that is reserved for a planned replica is subtracted.
 */
struct placement_node {
	const char	*zone;		/* "" if the node is its own zone */
	const char	*labels;
	double		 memory_free;
	double		 disk_free;
	int		 failure_risk;	/* see failure_risks_grade() */
};

/* A backend that could hold replicas. */
struct placement_site {
	struct placement_node	*node;
	double			 slots;		/* for all its models */
	double			 in_flight;
	bool			 serves; /* in service, and not being drained */
	/* It does not serve because of a fault that a model may have caused. */
	bool			 fails;
	bool			 manages;	/* can load models on request */
	/* The backend is listed in drover.conf, so drover may control it. */
	bool			 listed;
	bool			 fetches;	/* can pull missing models */
	/* Demand is predicted to outgrow the slots. */
	bool			 saturating;
};

/* The state of a model at one site. */
struct placement_copy {
	size_t			site;
	bool			stored;
	bool			loaded;
	bool			broken;		/* it counts as missing */
	bool			avoided;	/* a plan has failed here */
	enum placement_kind	proposed; /* proposed in the previous pass */
	/* the move that a plan is executing */
	enum placement_kind	acting;
	double			in_flight;
	double			memory;		/* bytes while loaded */
};

/* Per-model state that is kept between passes.  Must initially be zeroed. */
struct placement_history {
	bool		started;
	int64_t		checked_ms;
	int64_t		waits_ms;	/* when requests began to wait, or -1 */
	int64_t		grown_ms;	/* when a replica was last added */
	size_t		loaded;
	double		requests;
	double		demand;		/* smoothed concurrent requests */
	/* Element i is the last time that more than i replicas were needed. */
	int64_t		needed_ms[PLACEMENT_COPIES_MAX];
};

struct placement_model {
	const char			*name;
	const char			*labels;
	size_t				 min;
	size_t				 max;
	int64_t				 idle_ms;
	double				 memory;	/* bytes per replica */
	double				 size;		/* bytes on disk */
	bool				 can_be_fetched;
	/* If all sources are on one node, that node, or else NULL. */
	const struct placement_node	*only_at;
	/* Request counts, summed over all nodes. */
	double				 waiting;
	double				 in_flight;
	double				 requests;	/* cumulative */
	const struct placement_copy	*replicas;	/* sorted by site */
	size_t				 copy_count;
	struct placement_history	*history;
};

struct placement_move {
	enum placement_kind	kind;
	size_t			model;
	size_t			site;	/* unused for PLACEMENT_UNMET */
	size_t			wanted;	/* minimum number of replicas */
	size_t			ready;
	char			text[PLACEMENT_TEXT_BYTES];	/* reason */
};

struct placement_case {
	const struct placement_site	*sites;
	size_t				 site_count;
	const struct placement_model	*models;
	size_t				 model_count;
	int64_t				 now_ms;
};

/*
 * Compute at most "capacity" moves, most urgent first.  Returns their count or
 * -ENOMEM.  Updates the models' histories and the nodes' free space.
 */
int	placement_plan(const struct placement_case *asked,
	    struct placement_move *moves, size_t capacity);
/*
 * Return whether a replica of the model is being loaded, or some site could
 * load one, possibly after unloading another model.  No history is needed.
 */
bool	placement_has_place(const struct placement_case *asked, size_t which);
/* Return whether a replica is loaded, works, and is on a suitable node. */
bool	placement_is_ready(const struct placement_case *asked,
	    const struct placement_model *model,
	    const struct placement_copy *copy);
/* Return whether "labels" contains every word of "wanted". */
bool	placement_has_labels(const char *labels, const char *wanted);

#endif
