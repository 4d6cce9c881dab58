/* droverctl events: print the stored events and optionally follow new ones. */

#include <stdlib.h>
#include <string.h>

#include "act.h"
#include "answer.h"
#include "event_records.h"
#include "lib/clock.h"
#include "lib/hash.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "request.h"
#include "utc.h"
#include "when.h"

#define PAGE_EVENTS	1000	/* maximum events per response */
#define WAIT_SECONDS	30	/* long-poll timeout */

struct place {
	json_int_t	since;
	int64_t		from_ns;	/* earlier events are skipped */
	uint64_t	instance;	/* hash of the segment's ID, or 0 */
};

/* Detect a new segment, in which the sequence numbers start again. */
static bool
segment_changed(struct place *place, const json_t *response)
{
	const char *instance = json_get_string(json_object_get(response,
	    "segment"), "instance");
	uint64_t before = place->instance;

	if (instance != NULL)
		place->instance = hash_string(HASH_START, instance);
	return before != 0 && before != place->instance;
}

/* The node supplies its image even if it cannot reach the cluster. */
static void
fetch_records(struct session *session, struct event_records *records)
{
	struct client_request request = { .method = "GET",
		.target = "/api/v1/image" };
	struct client_response response = { 0 };
	struct drover_segment *image = NULL;

	if (session_ask(session, &request, &response) == 0 &&
	    response.status == 200 && drover_segment_attach_image(&image,
	    response.body, response.length) == 0)
		event_records_read(records, image);
	drover_segment_detach(image);
	response_release(&response);
}

/* Restore the texts that were cut, in the events from this time on. */
static void
complete_texts(struct session *session, json_t *events, int64_t from_ns)
{
	struct event_records records = { .audit = NULL };
	struct drover_event event = { .sequence = 0 };
	char text[EVENT_FULL_BYTES];
	bool fetched = false;
	json_t *row;
	size_t i;

	json_array_foreach(events, i, row) {
		event.time_ns = utc_read(json_get_string(row, "time"));
		str_clip(event.object, sizeof(event.object),
		    json_get_text(row, "object"));
		if (event.time_ns < from_ns || str_copy(event.text,
		    sizeof(event.text), json_get_text(row, "text")) != 0 ||
		    !event_records_needed(&event))
			continue;
		if (!fetched)
			fetch_records(session, &records);
		fetched = true;
		json_object_set_new(row, "text", json_string(
		    event_records_complete(&records, &event, text)));
	}
	event_records_free(&records);
}

static int
print_page(const struct ctl_options *options, const json_t *response,
    struct place *place, size_t *count)
{
	const json_t *events = json_object_get(response, "events");
	const json_t *next = json_object_get(response, "next");
	json_int_t lost = json_get_integer(response, "lost");
	size_t i;

	*count = 0;
	if (segment_changed(place, response)) {
		place->since = 0;
		return 0;
	}
	if (!json_is_array(events) || !json_is_integer(next)) {
		fputs("droverctl: the response does not contain an event "
		    "list\n", stderr);
		return CTL_EXIT_PROTOCOL;
	}
	*count = json_array_size(events);
	place->since = json_integer_value(next);
	if (lost > 0 && options->json)
		act_print_json(json_pack("{s:I}", "lost", lost));
	else if (lost > 0)
		printf("%" JSON_INTEGER_FORMAT " events were overwritten "
		    "before they could be read\n", lost);
	for (i = 0; i < *count; i++) {
		json_t *event = json_array_get(events, i);

		if (utc_read(json_get_string(event, "time")) < place->from_ns)
			continue;
		if (options->json)
			act_print_json(json_incref(event));
		else
			show_event(stdout, event);
	}
	return act_flush();
}

static int
fetch_page(struct session *session, const struct ctl_options *options,
    void *context, bool waiting, size_t *count)
{
	struct place *place = context;
	char target[VERB_TARGET_BYTES];
	struct client_request request = {
		.method = options->call.verb->method, .target = target,
		.wait_ms = waiting ? WAIT_SECONDS * 1000 : 0 };
	struct client_response response;
	json_t *document = NULL;
	int status;

	str_setf(target, sizeof(target), "%s?since=%" JSON_INTEGER_FORMAT
	    "&limit=%d&wait=%d", options->call.verb->pattern, place->since,
	    PAGE_EVENTS, waiting ? WAIT_SECONDS : 0);
	status = session_ask(session, &request, &response);
	if (status == 0 && session->quiet && response.status >= 500)
		status = CTL_EXIT_UNABLE;
	else if (status == 0)
		status = act_status(options, &response, &document);
	if (status == 0 && !options->json)
		complete_texts(session, json_object_get(document, "events"),
		    place->from_ns);
	if (status == 0)
		status = print_page(options, document, place, count);
	json_decref(document);
	response_release(&response);
	return status;
}

int
act_events(struct session *session, const struct ctl_options *options)
{
	const char *since = options->call.options[VERB_OPTION_SINCE];
	struct place place = { 0 };
	size_t count = 0;
	int status;

	if (since != NULL && since[strspn(since, "0123456789")] == '\0')
		place.since = strtoll(since, NULL, 10);
	else if (since != NULL)
		(void)when_parse_in(when_local, since, clock_ns(CLOCK_REALTIME),
		    &place.from_ns);
	/* Print the stored events first, without waiting for new ones. */
	do {
		status = fetch_page(session, options, &place, false, &count);
	} while (status == 0 && count == PAGE_EVENTS);
	if (status == 0 && options->call.options[VERB_OPTION_FOLLOW] != NULL)
		status = follow(session, options, fetch_page, &place);
	return status;
}
