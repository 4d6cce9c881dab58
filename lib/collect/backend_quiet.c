/*
 * Leaves other programs alone.  Discovery polls ports that web applications use
 * too, and each request is a line in their logs.  The kernel shows when another
 * listener has taken such a port, without any request.
 */
#include "collect/backend_watch.h"

#include "collect/process_table.h"
#include "lib/util.h"

/*
 * A proxy can get a model server behind the same listener, so the pause grows
 * by this factor, from twice BACKEND_REST_MS up to a limit.
 */
#define PAUSE_FACTOR		5
#define PAUSE_MAX_MS		3600000
/* The limit if the listener is not visible, as behind address translation. */
#define PAUSE_UNSEEN_MS		120000
/* A listener that drops connections is probed less often as it gets older. */
#define AGE_PER_PAUSE		10

/* Return a number that identifies the listeners at the URL, or 0. */
static uint64_t
identify_listener(const struct backend_watch *watch)
{
	const struct sockaddr_storage *addresses;
	size_t count = http_client_addresses(watch->client, &addresses);
	struct socket_seen seen;
	uint64_t sum = 0;

	for (size_t i = 0; i < count; i++)
		if (holder_find_listener(&addresses[i], &seen))
			sum += seen.inode;
	return sum;
}

void
backend_watch_expect(struct backend_watch *watch)
{
	if (watch->looked_for)
		watch->quiet = (struct backend_quiet){ .expected = true,
			.listener = identify_listener(watch) };
}

void
backend_quiet_note_failure(struct backend_watch *watch, bool foreign)
{
	struct backend_quiet *quiet = &watch->quiet;
	uint64_t now_ms = uv_now(watch->loop), listener;

	if (!watch->looked_for)
		return;
	listener = watch->status.refuses ? 0 : identify_listener(watch);
	if (watch->status.refuses || listener != quiet->listener)
		*quiet = (struct backend_quiet){ .listener = listener };
	if (watch->status.refuses || quiet->expected)
		return;
	if (quiet->since_ms == 0)
		quiet->since_ms = now_ms;
	if (foreign)
		quiet->pause_ms = MIN(quiet->foreign ?
		    quiet->pause_ms * PAUSE_FACTOR : 2 * BACKEND_REST_MS,
		    listener != 0 ? PAUSE_MAX_MS : PAUSE_UNSEEN_MS);
	else if (watch->status.kind == DROVER_BACKEND_KIND_UNKNOWN)
		quiet->pause_ms = MIN((now_ms - quiet->since_ms) /
		    AGE_PER_PAUSE, BACKEND_REST_MS);
	else
		quiet->pause_ms = 0;
	quiet->foreign = foreign;
}

bool
backend_quiet_has_new_listener(const struct backend_watch *watch)
{
	return watch->quiet.pause_ms != 0 &&
	    identify_listener(watch) != watch->quiet.listener;
}
