/*
 * The kinds of entries, generated from include/drover/tables/entries.def.  The
 * functions read only constants and are thread-safe.
 */
#ifndef DROVER_RULES_KIND_H
#define DROVER_RULES_KIND_H

#include <stddef.h>

#include "rules/reply.h"

enum entry_kind {
#define ENTRY(NAME, number, since, role, name, help)	\
	ENTRY_##NAME = (number),
#include <drover/tables/entries.def>
#undef ENTRY
};

struct kind {
	enum entry_kind	 number;
	/* Feature level that introduced this kind. */
	unsigned int	 since;
	enum role	 role;		/* minimum role of the caller */
	const char	*name;		/* such as "node.drain" */
	const char	*help;
};

/* Return the kind with the given number, or NULL. */
const struct kind *kind_find(unsigned int number);

#endif
