#include "router/transfer/spool.h"

#include <string.h>

#include "lib/util.h"

bool
extents_add(struct extents *extents, int64_t from, int64_t to)
{
	struct extent *all = extents->all;
	size_t first = 0, next;

	while (first < extents->count && all[first].to < from)
		first++;
	for (next = first; next < extents->count && all[next].from <= to;
	    next++) {
		from = MIN(from, all[next].from);
		to = MAX(to, all[next].to);
	}
	if (next == first && extents->count == EXTENTS_MAX)
		return false;
	memmove(all + first + 1, all + next, (extents->count - next) *
	    sizeof(*all));
	all[first] = (struct extent){ from, to };
	extents->count = extents->count + 1 - (next - first);
	return true;
}

int64_t
extents_from(const struct extents *extents, int64_t at)
{
	size_t i;

	for (i = 0; i < extents->count && extents->all[i].from <= at; i++)
		if (at < extents->all[i].to)
			return extents->all[i].to - at;
	return 0;
}
