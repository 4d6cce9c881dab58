/* Wait until a newly created cluster is ready for the next command. */
#include <time.h>

#include "lib/clock.h"
#include "lib/json_get.h"
#include "perform.h"
#include "request.h"

#define LOOK_MS		50

/* A member has a certificate once its core is reachable by other nodes. */
static bool
is_cluster_ready(const json_t *document)
{
	const json_t *member;
	size_t i;

	if (!json_is_object(json_object_get(document, "state")))
		return false;
	json_array_foreach(json_object_get(document, "members"), i, member)
		if (json_get_integer(member, "certificate") > 0)
			return true;
	return false;
}

static bool
poll_cluster(struct session *session)
{
	struct client_request request = { .method = "GET",
		.target = verbs[VERB_CLUSTER].pattern };
	json_t *document = NULL;
	struct answer answer;
	bool found;

	if (session_ask(session, &request, &answer) == 0 &&
	    answer.status == 200)
		document = json_loadb(answer.body, answer.length, 0, NULL);
	answer_release(&answer);
	found = is_cluster_ready(document);
	json_decref(document);
	return found;
}

void
perform_begin(struct session *session, const struct ctl_options *options)
{
	const struct timespec pause = { .tv_nsec = LOOK_MS * 1000000L };
	int64_t end_ms = clock_ms(CLOCK_MONOTONIC) + options->timeout_ms;

	session->quiet = true;
	while (!poll_cluster(session) && clock_ms(CLOCK_MONOTONIC) < end_ms)
		nanosleep(&pause, NULL);
	session->quiet = false;
}
