#include "core/servers/groups.h"

#include <errno.h>
#include <limits.h>
#include <math.h>
#include <string.h>
#include <unistd.h>

#include "config/backend_kind.h"
#include "core/cluster/subscription.h"
#include "core/faults/faults.h"
#include "core/sample/rows.h"
#include "effector/spread_status.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/worker_row.h"

/* Time for a group to start after a worker's node has returned. */
#define RETURN_MS	20000

/*
 * Check whether a worker's node is down.  If the backend is down too, a node
 * also counts while it is in any state but up, and shortly afterwards.
 */
static bool
lacks_node(const struct core_services *core, const char *workers, bool is_down)
{
	const struct drover_node_row *node;

	TABLE_IMAGE_EACH(node, CORE_TABLE(core, NODE))
		if (group_has(workers, node->name) &&
		    (node->state == DROVER_NODE_STATE_DOWN || (is_down &&
		    (node->state != DROVER_NODE_STATE_UP ||
		    core->sample->wall_ns - node->state_since <
		    RETURN_MS * NS_PER_MS))))
			return true;
	return false;
}

bool
groups_lack_node(const struct core_services *core, const char *backend,
    const char *worker)
{
	const struct config_backend_entry *entry = core->config->backends;
	const struct drover_node_row *node;
	bool is_known = false;

	TABLE_IMAGE_EACH(node, CORE_TABLE(core, NODE))
		is_known |= strcmp(node->name, worker) == 0;
	if (!is_known)
		return true;
	for (size_t i = 0; i < core->config->backend_count; i++, entry++)
		if (strcmp(entry->name, backend) == 0)
			return lacks_node(core, entry->spread, true);
	return false;
}

void
groups_excuse_backends(const struct core_services *core)
{
	const struct config_backend_entry *entry = core->config->backends;
	struct backend_status *status;

	for (size_t i = 0; i < core->config->backend_count; i++, entry++)
		for (size_t k = 0; entry->spread[0] != '\0' &&
		    k < core->backends->published; k++) {
			status = &core->backends->statuses[k];
			if (strcmp(status->name, entry->name) == 0 &&
			    lacks_node(core, entry->spread,
			    status->state == DROVER_BACKEND_STATE_DOWN))
				status->state = DROVER_BACKEND_STATE_UNKNOWN;
		}
}

void
groups_explain_crashes(const struct core_services *core)
{
	const struct config_backend_entry *entry = core->config->backends;

	for (size_t i = 0; i < core->config->backend_count; i++, entry++) {
		char name[NAME_MAX], failure[SPREAD_STATUS_BYTES] = "";
		char *reason = failure;

		str_setf(name, sizeof(name), "%s" SPREAD_LOST, entry->name);
		/* A reload may have removed the workers during a fault. */
		if (entry->spread[0] == '\0')
			str_set(failure, sizeof(failure), SPREAD_HEAD_FAILED);
		else
			(void)spread_status_read(
			    core->options->runtime_directory, name, failure);
		(void)strsep(&reason, ":");
		faults_blame_worker(core->faults, entry->name, failure,
		    reason != NULL ? reason : "");
	}
}

int
groups_add_row(const struct core_services *core)
{
	const char *runtime = core->options->runtime_directory;
	struct backend_status status = { .name = GROUP_WORKER };
	struct drover_backend_row row;
	int fd;

	/* The previous release would take the row for a model server. */
	if (core->config->rpc.head[0] == '\0' ||
	    has_narrow_peer(core->cluster) ||
	    backends_find(core->backends, GROUP_WORKER) != NULL)
		return 0;
	for (size_t i = 0; i < ARRAY_SIZE(status.value); i++)
		status.value[i] = NAN;
	for (size_t i = 0; i < ARRAY_SIZE(status.rate); i++)
		status.rate[i] = NAN;
	row_of_backend(&row, &status, core->name);
	str_setf(row.url, sizeof(row.url), GROUP_WORKER_SCHEME "%s",
	    core->config->rpc.head);
	row.repair = DROVER_REPAIR_COMMAND;
	fd = spread_connect(runtime);
	if (!spread_status_read(runtime, SPREAD_WORKER, row.message) &&
	    fd < 0) {
		/* The core's rpc.command is stale after a reload. */
		if (fd == -ENOENT)
			return 0;
		str_clip(row.message, sizeof(row.message), SPREAD_ABSENT);
	}
	row.state = fd < 0 ? DROVER_BACKEND_STATE_DOWN :
	    row.message[0] == '\0' ? DROVER_BACKEND_STATE_UP :
	    strcmp(row.message, SPREAD_STARTING) == 0 ||
	    strcmp(row.message, SPREAD_RESTARTING) == 0 ?
	    DROVER_BACKEND_STATE_LOADING : DROVER_BACKEND_STATE_SILENT;
	if (fd >= 0)
		close(fd);
	return table_image_name(&core->local_rows[DROVER_TABLE_BACKEND],
	    row.name, &row);
}
