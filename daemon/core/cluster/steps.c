/*
 * Plan steps that the leader's core runs itself.  Each step is called
 * repeatedly until it is done, possibly by a later leader, so it keeps no
 * state and acts only on the current situation.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/cluster/cluster.h"
#include "core/publish/publish.h"
#include "lib/str.h"
#include "rules/plan.h"

/* Return value for a step that has not finished. */
#define RUNNING	(-1)

static void
transfer_done(void *context, int status)
{
	(void)context;
	(void)status;
}

/* Transfer the leadership.  The new leader reports the step as done. */
static int
transfer_leadership(struct cluster *cluster, const struct row_step *step,
    char text[257])
{
	int error;

	if (strcmp(step->target, cluster->name) != 0) {
		str_fmt(text, 257, "%s is the leader", cluster->name);
		return STEP_CODE_DONE;
	}
	error = consensus_transfer(cluster->shared->consensus, 0, transfer_done,
	    NULL);
	if (error == 0 || error == -EALREADY || error == -EBUSY)
		return RUNNING;
	str_fmt(text, 257, "cannot transfer leadership: %s", strerror(-error));
	return STEP_CODE_NOT_NOW;
}

static const struct drover_member_row *
find_member_row(struct cluster *cluster, const char *name)
{
	const struct table_image *image = publisher_table(cluster->publisher,
	    DROVER_TABLE_MEMBER);
	const struct drover_member_row *row;

	TABLE_IMAGE_EACH(row, image)
		if (strcmp(row->name, name) == 0)
			return row;
	return NULL;
}

/*
 * Order the node to abandon its log and state.  It is then added again if
 * needed, and receives both from the other members.
 */
static int
repair_replica(struct cluster *cluster, const struct row_step *step,
    char text[257])
{
	const struct peers_node *node = peers_find(&cluster->peers,
	    step->target);
	const struct drover_member_row *row = find_member_row(cluster,
	    step->target);

	if (strcmp(step->target, cluster->name) == 0) {
		str_fmt(text, 257,
		    "the node is the leader; transfer leadership first");
		return STEP_CODE_REFUSED;
	}
	if (node == NULL || !node->linked)
		return RUNNING;
	if (node->about.has_log && (row == NULL || row->diverged)) {
		roles_dismiss_node(cluster, step->target);
		return RUNNING;
	}
	str_fmt(text, 257, node->about.has_log ?
	    "its state matches the other members" :
	    "it abandoned its state and will resynchronize from the other "
	    "members");
	return STEP_CODE_DONE;
}

int
cluster_carry_out(struct cluster *cluster, const struct row_step *step,
    char text[257])
{
	switch (step->operation) {
	case OPERATION_LEADER_TRANSFER:
		return transfer_leadership(cluster, step, text);
	case OPERATION_REPLICA_REPAIR:
		return repair_replica(cluster, step, text);
	default:
		str_fmt(text, 257,
		    "this version of drover does not support the operation");
		return STEP_CODE_REFUSED;
	}
}
