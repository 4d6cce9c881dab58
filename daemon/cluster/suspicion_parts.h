/*
 * What suspicion.c knows of a node, and suspicion_reason.c puts into words.
 */
#ifndef DROVER_CLUSTER_SUSPICION_PARTS_H
#define DROVER_CLUSTER_SUSPICION_PARTS_H

#include "cluster/phi_accrual.h"
#include "cluster/suspicion.h"
#include "rules/rate_limit.h"

/* Heard for so long, what came and went is up again. */
#define SUSPICION_STEADY_MS	60000

enum witness_answer {
	WITNESS_NONE,
	WITNESS_HEARS,
	WITNESS_SILENT
};

/* One amount, forgotten at two speeds. */
struct faded_sum {
	float	recent;
	float	usual;
};

struct link_signs {
	double			count[SUSPICION_SIGNS];
	struct faded_sum	grown[SUSPICION_SIGNS];
	struct faded_sum	seconds;	/* that were watched */
	int64_t			at_ms;
	uint32_t		interfaces;	/* 0: nothing yet */
};

struct suspicion {
	struct link_signs	link;
	struct phi_accrual	arrivals;
	struct flap	flap;
	int64_t		heard_ms;
	int64_t		steady_ms;	/* heard since then without a pause */
	int64_t		state_ms;	/* up, or not up, since then */
	int64_t		ended_ms;	/* its link */
	int64_t		asked_ms;	/* the witnesses, in this round */
	int64_t		machine_ms;	/* that answered */
	int32_t		patience_ms;
	int32_t		heard_ago_ms;	/* as a witness said */
	int32_t		witness[SUSPICION_WITNESSES_MAX];
	uint8_t		answer[SUSPICION_WITNESSES_MAX];
	uint8_t		witnesses;
	uint8_t		asked;		/* of them */
	uint8_t		state;
	uint8_t		cause;
	bool		used;
	bool		member;
	bool		seen;		/* heard at all */
	bool		ended;
	bool		stopped;
	bool		questioned;	/* a round has begun */
	char		name[SUSPICION_NAME_BYTES];
};

void	link_signs_add(struct link_signs *link,
	    const struct suspicion_counters *counters, int64_t now_ms);
/* What the link did, "had errors"; NULL: nothing unusual. */
const char *link_signs_trouble(const struct link_signs *link);

/* Before node changes: fill in the reason for the state of decision. */
void	suspicion_explain(const struct suspicions *suspicions,
	    const struct suspicion *node, int64_t now_ms,
	    struct suspicion_decision *decision);

#endif
