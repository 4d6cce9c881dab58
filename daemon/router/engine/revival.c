#include "router/engine/revival.h"

#include <errno.h>
#include <unistd.h>

#include "lib/util.h"
#include "net/address.h"
#include "net/dial.h"

/* How long an open port overrides the core's report. */
#define REVIVED_MS	3000
/* Minimum interval between the connection attempts for requests. */
#define PAUSE_MS	2

/*
 * Connect without blocking, and return 0 or a negative errno.  On the loopback
 * interface, the handshake has normally ended when connect() returns.
 */
static int
try_connect(const struct upstream *upstream)
{
	int fd = dial_any(upstream->addresses, upstream->address_count, 0);

	if (fd < 0)
		return fd;
	close(fd);
	return 0;
}

bool
revival_watch(struct dispatch *dispatch, struct upstream *upstream)
{
	struct port_watch *revival = &upstream->revival;
	int64_t now_ms = dispatch_now_ms();
	struct upstream previous;

	if (!upstream->is_local || upstream->address_count == 0 ||
	    !address_is_loopback((const void *)&upstream->addresses[0]))
		return false;
	if (dispatch_upstream(dispatch, upstream->node, upstream->backend,
	    &previous))
		*revival = previous.revival;
	if (revival->until_ms != 0 && revival->until_ms <= now_ms)
		return false;
	if (try_connect(upstream) == -ECONNREFUSED)
		*revival = (struct port_watch){ .until_ms = INT64_MAX };
	else if (revival->until_ms == 0)
		revival->until_ms = now_ms;
	else
		revival->until_ms = MIN(revival->until_ms, now_ms + REVIVED_MS);
	return revival->revived;
}

void
revival_try(struct dispatch *dispatch, const char *model, int64_t now_ms)
{
	struct upstream *upstream = dispatch->upstreams;
	struct port_watch *revival;

	for (size_t i = 0; i < dispatch->upstream_count; i++, upstream++) {
		revival = &upstream->revival;
		if (now_ms >= revival->until_ms || now_ms < revival->next_ms ||
		    !schedule_is_needed(dispatch->schedule, upstream->node,
		    upstream->backend, model, now_ms))
			continue;
		revival->next_ms = now_ms + PAUSE_MS;
		if (try_connect(upstream) != 0)
			continue;
		revival->revived = true;
		revival->until_ms = MIN(revival->until_ms, now_ms + REVIVED_MS);
		schedule_revive(dispatch->schedule, upstream->node,
		    upstream->backend, model, now_ms);
	}
}
