/*
 * Members keep a copy of each node's baselines, so that they survive the loss
 * of its machine.  They return the copy to a node of that name that has none.
 */
#include <stdlib.h>
#include <string.h>

#include "core/cluster/cluster.h"
#include "core/faults/anomalies.h"
#include "process/log.h"
#include "store/usual_file.h"

/* Random spread, so that nodes started together do not all send at once. */
#define SHARE_SPREAD_MS	3600000

void
baseline_sync_request(const struct cluster *cluster,
    const struct peers_node *node)
{
	if (cluster->unusual != NULL && node->about.has_log &&
	    !baselines_know(&cluster->unusual->baselines))
		(void)links_offer(cluster->links, node->name,
		    MESSAGE_USUAL_WANT, "", 0);
}

void
baseline_sync_send(struct cluster *cluster)
{
	struct anomalies *unusual = cluster->unusual;
	int64_t now_ms = (int64_t)uv_now(cluster->loop);
	const struct peers_node *node;
	size_t length = 0;
	void *bytes = NULL;

	if (unusual == NULL || now_ms < unusual->share_ms ||
	    !baselines_know(&unusual->baselines))
		return;
	PEERS_EACH(node, &cluster->peers) {
		if (!node->linked || !node->about.has_log)
			continue;
		if (bytes == NULL)
			bytes = baselines_save(&unusual->baselines, &length);
		if (bytes != NULL)
			(void)links_offer(cluster->links, node->name,
			    MESSAGE_USUAL_KEEP, bytes, length);
		unusual->share_ms = now_ms + ANOMALIES_SHARE_MS -
		    (int64_t)(uv_hrtime() % SHARE_SPREAD_MS);
	}
	free(bytes);
}

void
baseline_sync_receive(struct cluster *cluster, const struct peers_node *node,
    enum cluster_message type, const void *bytes, size_t length)
{
	struct anomalies *unusual = cluster->unusual;
	void *kept = NULL;
	int error;

	if (unusual == NULL)
		return;
	if (type == MESSAGE_USUAL) {
		anomalies_adopt_baselines(unusual, bytes, length, node->name);
	} else if (type == MESSAGE_USUAL_WANT) {
		if (usual_file_read(unusual->state_directory, node->name,
		    USUAL_FILE_KEPT, &kept, &length) == 0)
			(void)links_offer(cluster->links, node->name,
			    MESSAGE_USUAL, kept, length);
		free(kept);
	} else if (cluster_has_log(cluster)) {
		error = usual_file_write(unusual->state_directory, node->name,
		    USUAL_FILE_KEPT, bytes, length);
		if (error != 0)
			log_warnx("cannot save the baselines of %s: %s",
			    node->name, strerror(-error));
	}
}
