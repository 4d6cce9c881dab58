/*
 * Simulate one plan with the state machine, a leader, an effector and a
 * network that drops, duplicates and reorders messages.  The simulation is
 * seeded and runs in virtual time.  Effects are recorded independently, and
 * compared with the log.
 */
#ifndef DROVER_TESTS_RULES_PLAN_WORLD_H
#define DROVER_TESTS_RULES_PLAN_WORLD_H

#include <stdbool.h>
#include <stdint.h>

/* Deliberate bugs in the effector, which the test must detect. */
enum mutant {
	MUTANT_NONE,
	MUTANT_ACTS_ON_DISPATCH,	/* acts before step.begin */
	MUTANT_FORGETS,			/* has no journal */
	MUTANT_IGNORES_TOKENS,
	MUTANT_LEAVES_OPEN,		/* does not fence declined attempts */
	MUTANT_STARTS_LATE,		/* starts after the timeout */
	MUTANT_GUESSES,			/* reports no effect without checking */
	MUTANTS
};

struct world_result {
	int	effects;		/* effects started */
	int	twice;			/* an attempt started twice */
	int	unbegun;		/* started without step.begin */
	int	after_cancel;		/* started after being abandoned */
	int	repeated;		/* an unsafe step was repeated */
	int	token_fell;		/* the fencing token decreased */
	int	undo_missing;		/* undo missing or out of order */
	int	stuck;			/* never ended, or leaked its locks */
	int	helped;
	int	rolled_back;
	int	unknown;		/* observations of an unknown step */
};

struct world_result world_run(uint64_t seed, enum mutant mutant);
/* Return the total number of invariant violations. */
int	world_breaches(const struct world_result *result);

#endif
