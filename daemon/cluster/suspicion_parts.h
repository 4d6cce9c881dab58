/* Per-node state, shared by the suspicion*.c files. */
#ifndef DROVER_CLUSTER_SUSPICION_PARTS_H
#define DROVER_CLUSTER_SUSPICION_PARTS_H

#include "cluster/phi_accrual.h"
#include "cluster/suspicion.h"
#include "rules/rate_limit.h"

/* A flapping node must be heard for this long before it is up again. */
#define SUSPICION_STEADY_MS	60000

enum witness_answer {
	WITNESS_NONE,
	WITNESS_HEARS,
	WITNESS_SILENT
};

/* One quantity, summed with two different exponential decays. */
struct faded_sum {
	float	recent;
	float	usual;
};

struct link_signs {
	double			count[SUSPICION_SIGNS];
	struct faded_sum	grown[SUSPICION_SIGNS];
	struct faded_sum	seconds;	/* observation time */
	int64_t			at_ms;
	uint32_t		interfaces;	/* 0 until the first sample */
};

struct suspicion {
	struct link_signs	link;
	struct phi_accrual	arrivals;
	struct flap	flap;
	int64_t		heard_ms;
	/* The node has been heard continuously since this time. */
	int64_t		steady_ms;
	int64_t		state_ms; /* time of the last change to or from "up" */
	int64_t		ended_ms;	/* when the node's link ended */
	int64_t		asked_ms;	/* start of the witness queries */
	int64_t		machine_ms;	/* last response from its kernel */
	int32_t		patience_ms;
	int32_t		witness[SUSPICION_WITNESSES_MAX];
	uint8_t		answer[SUSPICION_WITNESSES_MAX];
	uint8_t		witnesses;
	uint8_t		asked;		/* witnesses asked so far */
	uint8_t		state;
	uint8_t		cause;
	bool		used;
	bool		member;
	bool		seen; /* the node has been heard at least once */
	bool		ended;
	bool		stopped;
	bool		questioned; /* a round of witness queries has started */
	char		name[SUSPICION_NAME_BYTES];
};

void	link_signs_add(struct link_signs *link,
	    const struct suspicion_counters *counters, int64_t now_ms);
/* Describe an interface anomaly, such as "had errors", or return NULL. */
const char *link_signs_trouble(const struct link_signs *link);

/* Fill in decision->reason.  Call this before updating the node's state. */
void	suspicion_explain(const struct suspicions *suspicions,
	    const struct suspicion *node, int64_t now_ms,
	    struct suspicion_decision *decision);

#endif
