#include "lib/util.h"
#include "rules/kind.h"

static const struct kind kinds[] = {
#define ENTRY(NAME, number, since, role, name, help)	\
	{ ENTRY_##NAME, since, ROLE_##role, name, help },
#include <drover/tables/entries.def>
#undef ENTRY
};

#define KINDS	ARRAY_SIZE(kinds)

const struct kind *
kind_find(unsigned int number)
{
	size_t i;

	/* Use the number as an index, unless the table has gaps before it. */
	if (number >= 1 && number <= KINDS &&
	    kinds[number - 1].number == number)
		return &kinds[number - 1];
	for (i = 0; i < KINDS; i++)
		if (kinds[i].number == number)
			return &kinds[i];
	return NULL;
}
