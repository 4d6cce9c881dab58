/*
 * Serves images of the segment, and reports the period that can be replayed.  A
 * moment that this node's flight log lacks is requested from the members.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/api/gather.h"
#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/flight_files.h"
#include "store/flight_reader.h"
#include "text/utc.h"

#define IMAGE_TYPE	"application/octet-stream"
#define START		"replay_start_ns"

/* The result of a lookup in the local flight log. */
struct past_image {
	struct replay_found	 found;
	void			*bytes;
	size_t			 length;
	int			 error;
};

/* This blocks for a few milliseconds. */
static void
read_image(const struct api *api, int64_t wall_ns, struct past_image *image)
{
	char directory[PATH_MAX];

	*image = (struct past_image){ .error = replay_directory(api->view.path,
	    directory, sizeof(directory)) };
	if (image->error == 0)
		image->error = replay_image(directory, wall_ns, &image->bytes,
		    &image->length, &image->found);
}

/* Return the earliest start of the sources' logs and start_ns, or 0. */
static int64_t
earliest_start(const struct gather *gather, int64_t start_ns)
{
	int64_t other_ns;

	for (size_t i = 0; i < gather->count; i++) {
		other_ns = json_get_integer(gather->sources[i].body, START);
		if (other_ns > 0 && (start_ns == 0 || other_ns < start_ns))
			start_ns = other_ns;
	}
	return start_ns;
}

static void
send_image(struct api_exchange *exchange, const struct past_image *image)
{
	char detail[64], first[UTC_BYTES];

	if (image->error == 0) {
		exchange_reply_bytes(exchange, IMAGE_TYPE, image->bytes,
		    image->length);
	} else if (image->error == -ENOENT && image->found.first_ns != 0) {
		str_fmt(detail, sizeof(detail), "the flight log starts at %s",
		    utc_text(first, image->found.first_ns / NS_PER_S));
		exchange_reply_detail(exchange, REPLY_NO_MOMENT, detail,
		    json_pack("{s:I}", START,
		    (json_int_t)image->found.first_ns));
	} else {
		str_fmt(detail, sizeof(detail), "flight log: %s",
		    CLIP(strerror(-image->error), 40));
		exchange_refuse(exchange, REPLY_NO_MOMENT, detail);
	}
}

/* The local flight log has been searched already. */
static void
skip_local(struct gather_source *source)
{
	gather_deliver(source, NULL);
}

static bool
accept_image(struct gather_source *source,
    const struct passed_response *response)
{
	if (response->reply != REPLY_OK)
		return false;
	exchange_relay(source->gather->exchange, response);
	return true;
}

/* No member has the moment, so serve the last local one before it. */
static void
finish_image(struct gather *gather)
{
	const int64_t *wall_ns = gather->context;
	struct past_image image;

	read_image(gather->api, *wall_ns, &image);
	image.found.first_ns = earliest_start(gather, image.found.first_ns);
	send_image(gather->exchange, &image);
}

static void
serve_past(struct api_exchange *exchange, int64_t wall_ns)
{
	static const struct gather_calls calls = { skip_local, accept_image,
		finish_image };
	struct past_image image;
	struct gather *gather;
	int64_t *context;

	read_image(exchange->api, wall_ns, &image);
	if (image.error == 0 && image.found.wall_ns >
	    MIN(wall_ns, clock_ns(CLOCK_REALTIME)) - FLIGHT_GAP_NS) {
		send_image(exchange, &image);
		return;
	}
	if (image.error == 0) {
		free(image.bytes);
		image.error = -ENODATA;
	}
	context = exchange->node[0] != '\0' ? NULL : malloc(sizeof(*context));
	if (context == NULL) {
		send_image(exchange, &image);
		return;
	}
	*context = wall_ns;
	gather = gather_create(exchange, &calls, context);
	if (gather == NULL)
		return;
	gather_add_members(gather, true);
	gather_start(gather);
}

void
resource_image(struct api_exchange *exchange)
{
	unsigned long long at = 0;
	size_t length;
	void *bytes;
	int error;

	if (!resource_have_view(exchange))
		return;
	if (route_query_number(&exchange->request, "at", 0, INT64_MAX, 0,
	    &at) != 0)
		exchange_refuse(exchange, REPLY_BAD_FIELD,
		    exchange->match.route->query);
	else if (at != 0)
		serve_past(exchange, (int64_t)at);
	else if ((error = view_image(&exchange->api->view, &bytes,
	    &length)) != 0)
		exchange_refuse(exchange, REPLY_INTERNAL, strerror(-error));
	else
		exchange_reply_bytes(exchange, IMAGE_TYPE, bytes, length);
}

static void
describe_local(struct gather_source *source)
{
	struct flight_files files = { .count = 0 };
	char directory[PATH_MAX];
	json_int_t bytes = 0, start_ns;

	if (replay_directory(source->gather->api->view.path, directory,
	    sizeof(directory)) == 0)
		(void)flight_files_list(&files, directory);
	for (size_t i = 0; i < files.count; i++)
		bytes += (json_int_t)files.files[i].bytes;
	start_ns = files.count == 0 ? 0 : files.files[0].first_ms * NS_PER_MS;
	flight_files_free(&files);
	gather_deliver(source, json_pack("{s:I, s:[{s:I}]}", START, start_ns,
	    "logs", "flight_bytes", bytes));
}

static json_t *
time_or_null(int64_t time_ns)
{
	return time_ns > 0 ? json_integer(time_ns) : json_null();
}

static json_t *
describe_source(const struct gather_source *source)
{
	const json_t *log = json_array_get(json_object_get(source->body,
	    "logs"), 0);

	if (source->state != GATHER_ANSWERED)
		return json_pack("{s:s, s:s}", "node", source->node, "problem",
		    "cannot be reached");
	return json_pack("{s:s, s:o, s:I}", "node", source->node, START,
	    time_or_null(json_get_integer(source->body, START)), "flight_bytes",
	    json_get_integer(log, "flight_bytes"));
}

static void
finish_store(struct gather *gather)
{
	json_t *logs = json_array();

	for (size_t i = 0; i < gather->count; i++)
		json_array_append_new(logs,
		    describe_source(&gather->sources[i]));
	exchange_reply(gather->exchange, REPLY_OK, json_pack("{s:I, s:o, s:o}",
	    "time_ns", (json_int_t)clock_ns(CLOCK_REALTIME), START,
	    time_or_null(earliest_start(gather, 0)), "logs", logs));
}

void
resource_store(struct api_exchange *exchange)
{
	static const struct gather_calls calls = { describe_local, NULL,
		finish_store };
	struct gather *gather = gather_create(exchange, &calls, NULL);

	if (gather == NULL)
		return;
	/* Another node receives only the description of this node's log. */
	if (exchange->node[0] == '\0')
		gather_add_members(gather, true);
	gather_add_self(gather);
	gather->together = true;
	gather_start(gather);
}
