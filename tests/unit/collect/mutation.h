/* Deterministic random corruption of text, for parser tests. */
#ifndef DROVER_TESTS_COLLECT_MUTATION_H
#define DROVER_TESTS_COLLECT_MUTATION_H

#include <stddef.h>
#include <stdint.h>

struct mutation {
	uint64_t	state;		/* must not be 0 */
};

/* Return a pseudorandom number below limit. */
size_t	mutation_below(struct mutation *mutation, size_t limit);
/* Apply one random mutation.  Returns the new length, at most "room". */
size_t	mutation_apply(struct mutation *mutation, char *bytes, size_t length,
	    size_t room);

#endif
