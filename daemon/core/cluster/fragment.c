/*
 * Sends a response that is longer than a frame in parts.  Only a few parts are
 * queued on the link at a time, so that log entries and heartbeats are not
 * delayed.  The requester has indicated that it can reassemble them.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/cluster/cluster.h"
#include "lib/str.h"

#define PART_BYTES	((size_t)64 << 10)
#define WAITING_BYTES	(2 * PART_BYTES)
#define AGAIN_MS	2
/* Limit on the total size of the responses that wait for slow readers. */
#define BYTES_MAX	((size_t)512 << 20)

struct parts {
	uv_timer_t	 timer;
	struct cluster	*cluster;
	char		 node[65];
	uint64_t	 number;
	size_t		 sent;
	size_t		 length;
	unsigned char	 bytes[];
};

static void
free_parts(uv_handle_t *timer)
{
	struct parts *parts = timer->data;

	parts->cluster->parts_bytes -= parts->length;
	free(parts);
}

static int
send_part(struct parts *parts)
{
	size_t left = parts->length - parts->sent;
	size_t length = left < PART_BYTES ? left : PART_BYTES;
	int error = cluster_forward_send_frame(parts->cluster, parts->node,
	    length < left ? MESSAGE_ANSWER_PART : MESSAGE_ANSWER,
	    parts->number, parts->bytes + parts->sent, length);

	parts->sent += length;
	return error;
}

/* Continue until everything is sent or the link closes. */
static void
send_parts(uv_timer_t *timer)
{
	struct parts *parts = timer->data;
	struct links *links = parts->cluster->links;
	int error = links == NULL ? -ENOTCONN : 0;

	while (error == 0 && parts->sent < parts->length &&
	    links_waiting(links, parts->node) < WAITING_BYTES)
		error = send_part(parts);
	if (error != 0 || parts->sent == parts->length)
		uv_close((uv_handle_t *)timer, free_parts);
	else
		uv_timer_start(timer, send_parts, AGAIN_MS, 0);
}

void
fragment_send_response(struct cluster *cluster, const char *node,
    uint64_t number, const void *bytes, size_t length)
{
	struct parts *parts = cluster->parts_bytes + length > BYTES_MAX ?
	    NULL : malloc(sizeof(*parts) + length);

	/* The requester times out, as it does for any lost response. */
	if (parts == NULL)
		return;
	cluster->parts_bytes += length;
	*parts = (struct parts){ .cluster = cluster, .number = number,
		.length = length };
	str_copy(parts->node, sizeof(parts->node), node);
	memcpy(parts->bytes, bytes, length);
	uv_timer_init(cluster->loop, &parts->timer);
	parts->timer.data = parts;
	send_parts(&parts->timer);
}
