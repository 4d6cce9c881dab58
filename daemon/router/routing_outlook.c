/* Judges from the core's tables whether a lost backend will come back. */
#include <string.h>

#include "lib/words.h"
#include "router/routing_table.h"

enum schedule_outlook
routing_outlook(const struct schedule_backend *built,
    const struct drover_backend_row *row, const struct drover_node_row *node)
{
	bool is_node_lost = node != NULL && !built->is_local &&
	    node->state == DROVER_NODE_STATE_DOWN;

	if (built->in_service && (built->sleep != SCHEDULE_AWAKE ||
	    row->state == DROVER_BACKEND_STATE_UP))
		return built->sleep == SCHEDULE_RESTARTING ? SCHEDULE_STARTING :
		    SCHEDULE_PRESENT;
	if (row->hosted || row->quarantined || (node != NULL &&
	    (node->state == DROVER_NODE_STATE_AWAY ||
	    node->state == DROVER_NODE_STATE_QUARANTINE)))
		return SCHEDULE_GONE;
	if (is_node_lost)
		return SCHEDULE_LOST;
	switch (row->owner_state) {
	case DROVER_OWNER_STATE_STARTING:
		return SCHEDULE_STARTING;
	case DROVER_OWNER_STATE_REMOVED:
		return SCHEDULE_REMOVED;
	case DROVER_OWNER_STATE_STOPPED:
		return row->repair == DROVER_REPAIR_CONTAINER ?
		    SCHEDULE_REMOVED : SCHEDULE_GONE;
	case DROVER_OWNER_STATE_LOOPING:
	case DROVER_OWNER_STATE_START_LIMIT:
		return SCHEDULE_GONE;
	default:
		return built->starting ? SCHEDULE_STARTING : SCHEDULE_LOST;
	}
}

const struct drover_backend_row *
routing_fault_backend(const struct core_image *image,
    const struct drover_fault_row *fault)
{
	char node[sizeof(fault->target)], *name;

	memcpy(node, fault->target, sizeof(node));
	name = strchr(node, '/');
	if (name == NULL)
		return NULL;
	*name++ = '\0';
	return core_image_backend(image, node, name);
}

static bool
outlasts_restart(const struct drover_fault_row *fault)
{
	/* These are words of diagnoses.def. */
	static const char *const causes[] = { "address", "filter", "key",
		"missing", "permission", "port", "space" };

	return fault->ended == 0 &&
	    strcmp(fault->class, "backend.crash") == 0 &&
	    WORDS_HAVE(causes, fault->diagnosis);
}

void
routing_mark_incurable(struct schedule_backend *backends,
    const struct core_image *image)
{
	const struct drover_backend_row *rows =
	    table_rows_at(&image->backends, 0), *row;
	const struct drover_fault_row *fault;
	size_t i;

	for (i = 0; (fault = table_rows_at(&image->faults, i)) != NULL; i++) {
		row = outlasts_restart(fault) ?
		    routing_fault_backend(image, fault) : NULL;
		if (row != NULL &&
		    backends[row - rows].outlook == SCHEDULE_LOST)
			backends[row - rows].outlook = SCHEDULE_GONE;
	}
}
