/* Wait until a newly created cluster is ready for the next command. */
#include <time.h>

#include "lib/clock.h"
#include "lib/json_get.h"
#include "perform.h"
#include "request.h"

#define LOOK_MS		50

/* A member has a certificate once its core is reachable by other nodes. */
static bool
is_cluster_ready(struct session *session)
{
	json_t *document = session_read(session, verbs[VERB_CLUSTER].pattern);
	const json_t *member;
	bool ready = false;
	size_t i;

	json_array_foreach(json_object_get(document, "members"), i, member)
		ready |= json_get_integer(member, "certificate") > 0;
	ready &= json_is_object(json_object_get(document, "state"));
	json_decref(document);
	return ready;
}

void
perform_begin(struct session *session, const struct ctl_options *options)
{
	const struct timespec pause = { .tv_nsec = LOOK_MS * 1000000L };
	int64_t end_ms = clock_ms(CLOCK_MONOTONIC) + options->timeout_ms;

	session->quiet = true;
	while (!is_cluster_ready(session) && clock_ms(CLOCK_MONOTONIC) < end_ms)
		nanosleep(&pause, NULL);
	session->quiet = false;
}
