/*
 * Wait for "model copy" to finish and report its progress. The wait survives a
 * restart of droverd, as the plans do.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "config/backend_kind.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "perform.h"
#include "request.h"
#include "schedule/model_name.h"
#include "text.h"

#define LOOK_MS		1000
#define SEEN_BYTES	256
/* Give up after this many polls that find neither a plan nor the model. */
#define MISSING_MAX	10

struct copy_receiver {
	const char	*name;		/* "n2", or "n2/ollama" */
	char		 seen[SEEN_BYTES];	/* last progress line printed */
	unsigned int	 missing;	/* consecutive polls without a plan */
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
	snprintf(id, PERFORM_ID_BYTES, "%.*s/%016" PRIx64, VERB_ID_BYTES - 1,
	    whole, text_hash(text_hash(TEXT_HASH_START, whole), node));
}

/* Fetch target and return its member "list", or NULL on failure. */
static json_t *
fetch_rows(struct session *session, const char *target, const char *list)
{
	struct client_request request = { .method = "GET",
		.target = target };
	json_t *document = NULL, *rows;
	struct answer answer;

	if (session_ask(session, &request, &answer) == 0 &&
	    answer.status == 200)
		document = json_loadb(answer.body, answer.length, 0, NULL);
	answer_release(&answer);
	rows = json_incref(json_object_get(document, list));
	json_decref(document);
	return rows;
}

/*
 * Return the receiver's last row for the model. device names the column that
 * holds the model name.
 */
static const json_t *
find_row(const json_t *rows, const char *device, const char *model,
    const struct copy_receiver *receiver)
{
	const json_t *row, *found = NULL;
	size_t i;

	json_array_foreach(rows, i, row)
		if (model_name_same(json_get_text(row, device), model) &&
		    perform_names(receiver->name, json_get_text(row, "node"),
		    json_get_text(row, "backend")))
			found = row;
	return found;
}

/*
 * Ignore models on backends other than Ollama, since a llama-server on the same
 * node may already have a model with the same name.
 */
static void
keep_ollama_models(json_t *models, const json_t *backends)
{
	json_t *others = json_object();
	const json_t *row;
	char name[SEEN_BYTES];
	size_t i;

	json_array_foreach(backends, i, row) {
		snprintf(name, sizeof(name), "%s/%s", json_get_text(row,
		    "node"), json_get_text(row, "name"));
		if (!backend_traits(backend_kind_of_name(json_get_text(row,
		    "kind")))->manages_models)
			(void)json_object_set_new(others, name, json_true());
	}
	for (i = json_array_size(models); i-- > 0;) {
		row = json_array_get(models, i);
		snprintf(name, sizeof(name), "%s/%s", json_get_text(row,
		    "node"), json_get_text(row, "backend"));
		if (json_object_get(others, name) != NULL)
			(void)json_array_set_new(models, i, json_null());
	}
	json_decref(others);
}

/* The target of a plan has the form "n2/ollama". */
static bool
has_plan(const json_t *plans, const char *model,
    const struct copy_receiver *receiver)
{
	const json_t *plan;
	const char *slash;
	size_t i;

	json_array_foreach(plans, i, plan) {
		slash = strchr(json_get_text(plan, "target"), '/');
		if (model_name_same(json_get_text(plan, "device"), model) &&
		    perform_names(receiver->name, json_get_text(plan, "node"),
		    slash == NULL ? NULL : slash + 1))
			return true;
	}
	return false;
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
		snprintf(text, sizeof(text), "%s: %.0f%% of %.1f GB, %s", name,
		    100 * done / size, size / 1e9, message);
	else
		snprintf(text, sizeof(text), "%s: %s", name, message);
	if (strcmp(text, receiver->seen) == 0)
		return;
	strcpy(receiver->seen, text);
	fprintf(stderr, "%s\n", text);
}

/*
 * A plan may disappear shortly before the model appears, so allow a few polls.
 */
static void
update_receiver(struct copy_receiver *receiver, const char *model,
    const json_t *models, const json_t *transfers, const json_t *plans)
{
	const json_t *transfer = find_row(transfers, "model", model, receiver);

	if (transfer != NULL)
		report_progress(receiver, transfer);
	if (find_row(models, "name", model, receiver) != NULL)
		receiver->ended = true;
	else if (has_plan(plans, model, receiver))
		receiver->missing = 0;
	else if (++receiver->missing > MISSING_MAX) {
		receiver->ended = true;
		receiver->status = CTL_EXIT_REFUSED;
		fprintf(stderr, "droverctl: cannot copy the model to %s; see "
		    "droverctl plans --ended\n", receiver->name);
	}
}

/* Poll once for all receivers. Returns true if all of them have finished. */
static bool
poll_receivers(struct session *session, const char *model,
    struct copy_receiver *receivers, size_t count)
{
	json_t *models = fetch_rows(session, "/api/v1/models", "models");
	json_t *plans = fetch_rows(session, "/api/v1/plans", "plans");
	json_t *transfers = fetch_rows(session, "/api/v1/transfers",
	    "transfers");
	json_t *backends = fetch_rows(session, "/api/v1/backends", "backends");
	bool ended = true;
	size_t i;

	keep_ollama_models(models, backends);
	for (i = 0; i < count; i++) {
		/* The plans continue while droverd is unreachable. */
		if (models != NULL && plans != NULL && backends != NULL &&
		    !receivers[i].ended)
			update_receiver(&receivers[i], model, models, transfers,
			    plans);
		ended = ended && receivers[i].ended;
	}
	json_decref(models);
	json_decref(plans);
	json_decref(backends);
	json_decref(transfers);
	return ended;
}

int
perform_wait_copies(struct session *session, const struct ctl_options *options)
{
	const struct timespec pause = { .tv_sec = LOOK_MS / 1000 };
	int64_t end_ms = options->timeout ?
	    clock_ms(CLOCK_MONOTONIC) + (int64_t)options->timeout_ms :
	    INT64_MAX;
	size_t count = (size_t)options->call.count - 1, i;
	struct copy_receiver *receivers = calloc(count, sizeof(*receivers));
	int status = 0;

	if (receivers == NULL)
		return CTL_EXIT_FAILED;
	for (i = 0; i < count; i++)
		receivers[i].name = options->call.arguments[i + 1];
	session->quiet = true;
	while (status == 0 &&
	    !poll_receivers(session, options->call.arguments[0],
	    receivers, count)) {
		if (clock_ms(CLOCK_MONOTONIC) >= end_ms)
			status = CTL_EXIT_TIMEOUT;
		else
			nanosleep(&pause, NULL);
	}
	session->quiet = false;
	for (i = 0; i < count && status == 0; i++)
		status = receivers[i].status;
	free(receivers);
	return status;
}
