/* This is separate from shared.c, which unit tests replace with a mock. */

#include "core/state/shared.h"
#include "lib/str.h"

void
shared_propose_own(struct shared *shared, const char *node,
    struct entry *entry, shared_done *done, void *context)
{
	char name[ENTRY_NAME_MAX + 1];

	str_setf(name, sizeof(name), "drover/%s", CLIP(node, 57));
	entry->caller = (struct entry_caller){ .name = name, .origin = "",
		.role = ROLE_SYSTEM, .via = VIA_SYSTEM };
	entry->measured_index = shared_applied(shared);
	entry->measured_ms = shared_time_ms(shared);
	shared_propose(shared, entry, done, context);
}
