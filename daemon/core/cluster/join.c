/* Passes join requests from the links to the API. */
#include <stdlib.h>

#include "core/cluster/cluster.h"

struct joining {
	struct cluster	*cluster;
	uint64_t	 joiner;
};

static void
send_join_response(void *context, const char *json)
{
	struct joining *joining = context;

	if (joining->cluster->links != NULL)
		(void)links_joined(joining->cluster->links, joining->joiner,
		    json);
	free(joining);
}

void
cluster_hear_joining(void *context, uint64_t joiner, const char *address,
    const char *json)
{
	struct cluster *cluster = context;
	struct joining *joining = malloc(sizeof(*joining));

	if (joining == NULL)
		return;
	*joining = (struct joining){ cluster, joiner };
	if (cluster->api == NULL || api_join(cluster->api,
	    address, json, send_join_response, joining) != 0)
		send_join_response(joining,
		    "{\"reply\":{\"number\":5003,\"name\":"
		    "\"STARTING\",\"text\":\"the state is still being "
		    "read\",\"detail\":\"\"}}");
}
