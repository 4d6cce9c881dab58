/*
 * Wait for "model copy", "model pull" or "model remove" to finish and report
 * the progress. The wait survives a restart of droverd, as the plans do.
 */
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "perform.h"
#include "replica/model_name.h"
#include "replica/weights.h"
#include "request.h"
#include "text.h"

/* The polling interval grows by 1 % of the time spent, between these limits. */
#define POLL_MS_MIN	10
#define POLL_MS_MAX	100
#define SEEN_BYTES	256
/* Give up after this many polls that do not find the plan. */
#define MISSING_MAX	250

struct copy_receiver {
	const char	*name;		/* "n2", or "n2/ollama" */
	json_int_t	 plan;		/* 0 if none was needed */
	char		 seen[SEEN_BYTES];	/* last progress line printed */
	unsigned int	 missing;	/* polls without the plan */
	int		 status;
	bool		 ended;
};

/*
 * Append a hash, because the node name may be too long for a request ID. An
 * invalid base ID stays invalid.
 */
void
perform_copy_id(const char *whole, const char *node, char id[PERFORM_ID_BYTES])
{
	str_setf(id, PERFORM_ID_BYTES, "%.*s/%016" PRIx64, VERB_ID_BYTES - 1,
	    whole, text_hash(text_hash(TEXT_HASH_START, whole), node));
}

/* Fetch a URL and return the named member, or NULL on failure. */
static json_t *
fetch_rows(struct session *session, const char *target, const char *list)
{
	json_t *document = session_read(session, target);
	json_t *rows = json_incref(json_object_get(document, list));

	json_decref(document);
	return rows;
}

json_t *
perform_all_backends(struct session *session)
{
	json_t *backends = fetch_rows(session, "/api/v1/backends", "backends");
	json_t *names = json_array(), *row;
	size_t i;

	json_array_foreach(backends, i, row)
		if (backend_traits(backend_kind_of_name(json_get_text(row,
		    "kind")))->manages_models &&
		    strcmp(json_get_text(row, "repair"), "agentless") != 0)
			(void)json_array_append_new(names, json_sprintf("%s/%s",
			    json_get_text(row, "node"),
			    json_get_text(row, "name")));
	json_decref(backends);
	return names;
}

int
perform_check_weights(struct session *session, const char *model)
{
	json_t *models = fetch_rows(session, "/api/v1/models", "models");
	json_t *row, *first = NULL;
	char list[1024] = "", clean[sizeof(list)];
	const char *weights;
	bool differ = false, unknown = false;
	size_t i;

	if (models == NULL) {
		fputs("droverctl: cannot list the models\n", stderr);
		return CTL_EXIT_FAILED;
	}
	json_array_foreach(models, i, row) {
		if (json_get_text(row, "digest")[0] == '\0' ||
		    !model_name_same(json_get_text(row, "name"), model))
			continue;
		if (first == NULL)
			first = row;
		differ |= !weights_match(json_get_text(first, "digest"),
		    json_get_text(first, "definition"), json_get_text(row,
		    "digest"), json_get_text(row, "definition"));
		unknown |= json_get_text(row, "definition")[0] == '\0';
		weights = json_get_text(row, "weights");
		str_add(list, sizeof(list), "%s%s/%s (weights %s)",
		    row == first ? "" : ", ", json_get_text(row, "node"),
		    json_get_text(row, "backend"),
		    weights[0] != '\0' ? weights : "unknown");
	}
	json_decref(models);
	if (!differ)
		return 0;
	text_clean(clean, sizeof(clean), list);
	fprintf(stderr, "droverctl: %s %s different weights or settings on "
	    "%s; name the backends instead of \"all\"\n", model,
	    unknown ? "cannot be compared, and may have" : "has", clean);
	return CTL_EXIT_REFUSED;
}

void
perform_note_removal(json_t **removed, const json_t *response)
{
	const json_t *steps = json_object_get(json_object_get(response, "plan"),
	    "steps");
	const char *target = json_get_string(json_array_get(steps, 0),
	    "target");
	json_t *former = *removed;

	if (target == NULL || refusal_status(json_get_integer(json_object_get(
	    response, "would"), "number")) != CTL_EXIT_DONE)
		return;
	*removed = former == NULL ? json_string(target) :
	    json_sprintf("%s %s", json_string_value(former), target);
	json_decref(former);
}

/* Print a line such as "n2: 41% of 4.1 GB, pulling 5c0c" if it has changed. */
static void
report_progress(struct copy_receiver *receiver, const json_t *transfer)
{
	double size = json_number_value(json_object_get(transfer, "size"));
	double done = json_number_value(json_object_get(transfer, "done"));
	char text[SEEN_BYTES], name[96], message[96];

	text_clean(name, sizeof(name), receiver->name);
	text_clean(message, sizeof(message), json_get_text(transfer,
	    "message"));
	if (size > 0)
		str_fmt(text, sizeof(text), "%s: %.0f%% of %.1f GB, %s", name,
		    100 * done / size, size / 1e9, message);
	else
		str_fmt(text, sizeof(text), "%s: %s", name, message);
	if (strcmp(text, receiver->seen) == 0)
		return;
	str_clip(receiver->seen, sizeof(receiver->seen), text);
	fprintf(stderr, "%s\n", text);
}

static void
update_receiver(struct copy_receiver *receiver, const char *model,
    const json_t *transfers, const json_t *plans)
{
	const json_t *row, *plan = NULL;
	char why[2 * SEEN_BYTES];
	size_t i;

	json_array_foreach(transfers, i, row)
		if (strcmp(json_get_text(row, "state"), "running") == 0 &&
		    model_name_same(json_get_text(row, "model"), model) &&
		    perform_names(receiver->name, json_get_text(row, "node"),
		    json_get_text(row, "backend")))
			report_progress(receiver, row);
	json_array_foreach(plans, i, row)
		if (json_get_integer(row, "id") == receiver->plan)
			plan = row;
	receiver->ended = plan != NULL ? json_get_integer(plan, "end_ms") != 0 :
	    ++receiver->missing > MISSING_MAX;
	if (strcmp(json_get_text(plan, "state"), "succeeded") == 0) {
		fprintf(stderr, "%s: done\n", receiver->name);
	} else if (receiver->ended) {
		receiver->status = CTL_EXIT_REFUSED;
		text_clean(why, sizeof(why), json_get_text(plan, "end_reason"));
		fprintf(stderr, "droverctl: plan %" JSON_INTEGER_FORMAT " on "
		    "%s did not succeed: %s\n", receiver->plan, receiver->name,
		    why[0] != '\0' ? why : "see droverctl plans --ended");
	}
}

/*
 * Poll once for all receivers. Returns true if all of them have finished, or if
 * the wait has failed with the exit status in *failure.
 */
static bool
poll_receivers(struct session *session, const struct ctl_options *options,
    struct copy_receiver *receivers, size_t count, int *failure)
{
	json_t *document, *transfers;
	int status = perform_fetch(session, options, "/api/v1/plans?ended=yes",
	    NULL, &document);
	const json_t *plans = json_object_get(document, "plans");
	bool ended = true;
	size_t i;

	transfers = fetch_rows(session, "/api/v1/transfers", "transfers");
	for (i = 0; i < count; i++) {
		/* The plans continue while droverd is unreachable. */
		if (plans != NULL && !receivers[i].ended)
			update_receiver(&receivers[i],
			    options->call.arguments[0], transfers, plans);
		ended = ended && receivers[i].ended;
	}
	json_decref(document);
	json_decref(transfers);
	*failure = act_is_gone(status) ? 0 : status;
	return ended || *failure != 0;
}

int
perform_wait_copies(struct session *session, const struct ctl_options *options,
    const json_int_t *plans)
{
	int64_t begun_ms = clock_ms(CLOCK_MONOTONIC), spent_ms;
	size_t count = (size_t)options->call.count - 1, i;
	struct copy_receiver *receivers = calloc(count, sizeof(*receivers));
	int status = 0;

	if (receivers == NULL)
		return CTL_EXIT_FAILED;
	for (i = 0; i < count; i++)
		receivers[i] = (struct copy_receiver){ .plan = plans[i + 1],
			.name = options->call.arguments[i + 1],
			.ended = plans[i + 1] == 0 };
	session->quiet = true;
	while (status == 0 &&
	    !poll_receivers(session, options, receivers, count, &status)) {
		spent_ms = clock_ms(CLOCK_MONOTONIC) - begun_ms;
		if (options->timeout &&
		    spent_ms >= (int64_t)options->timeout_ms)
			status = CTL_EXIT_TIMEOUT;
		else
			(void)poll(NULL, 0, (int)MIN(POLL_MS_MAX,
			    POLL_MS_MIN + spent_ms / 100));
	}
	session->quiet = false;
	if (status == CTL_EXIT_TIMEOUT)
		fputs("droverctl: timed out waiting; the plans continue, see "
		    "droverctl plans\n", stderr);
	for (i = 0; i < count && status == 0; i++)
		status = receivers[i].status;
	free(receivers);
	return status;
}
