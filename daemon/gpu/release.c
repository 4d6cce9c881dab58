#include "gpu/release.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <drover/rows.h>
#include <drover/segment.h>

#include "lib/str.h"
#include "process/log.h"

/* Returns false if the state is unknown, as while the core restarts. */
static bool
find_in_service(struct drover_segment *segment, const char *node)
{
	struct drover_snapshot snapshot;
	struct drover_binding binding;
	struct drover_node_row row;
	bool found = false;
	const void *source;

	if (drover_binding_make(&binding, segment, DROVER_TABLE_NODE) != 0 ||
	    drover_snapshot_begin(segment, &snapshot) != 0)
		return false;
	for (uint32_t i = 0; i < drover_rows(&snapshot, binding.table); i++) {
		source = drover_row(&snapshot, binding.table, i);
		if (source == NULL)
			continue;
		drover_binding_decode(&binding, source, &row);
		found |= strncmp(row.name, node, sizeof(row.name)) == 0 &&
		    row.drain == DROVER_NODE_DRAIN_NONE;
	}
	return found && drover_snapshot_valid(&snapshot);
}

static bool
is_in_service(const char *runtime, const char *node)
{
	struct drover_segment *segment;
	char path[PATH_MAX];
	bool found;

	str_setf(path, sizeof(path), "%s/core.seg", runtime);
	if (drover_segment_attach(&segment, path) != 0)
		return false;
	found = find_in_service(segment, node);
	drover_segment_detach(segment);
	return found;
}

bool
release_is_requested(const char *runtime, const char *node)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/gpu.release", runtime);
	if (access(path, F_OK) != 0)
		return false;
	if (!is_in_service(runtime, node))
		return true;
	if (unlink(path) == 0)
		log_info("removed %s, because the node is not drained", path);
	return false;
}
