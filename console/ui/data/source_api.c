/* A source that polls droverd's API for segment images. */

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <jansson.h>

#include "data/source.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "text.h"

#define TIMEOUT_MS	10000
#define HUNG_NS		5000000000LL	/* without a heartbeat */
#define LATE_NS		5000000000LL
#define HTTP_OK		200

enum client_fault
source_open_api(struct ui_source *source, const struct client_place *place,
    char diagnostic[CLIENT_DIAGNOSTIC_BYTES])
{
	struct api_client client;
	enum client_fault fault = client_open(&client, place, TIMEOUT_MS);

	source_prepare(source);
	str_set(source->path, sizeof(source->path), client.name);
	str_clip(diagnostic, CLIENT_DIAGNOSTIC_BYTES, client.diagnostic);
	client_close(&client);
	if (fault != CLIENT_OK)
		return fault;
	if (async_client_open(&source->async_client, place, TIMEOUT_MS) == 0)
		return CLIENT_OK;
	str_fmt(diagnostic, CLIENT_DIAGNOSTIC_BYTES, "cannot create a thread");
	return CLIENT_FAILED;
}

void
source_ask(struct ui_source *source)
{
	struct async_request request = { .number = source->asked + 1,
		.method = "GET", .target = "/api/v1/image" };

	if (source->async_client == NULL || source->asking)
		return;
	if (async_client_send(source->async_client, &request) != 0)
		return;
	source->asked++;
	source->asking = true;
	source->asked_ns = clock_ns(CLOCK_REALTIME);
}

void
source_explain_reply(const struct client_response *response, char *problem,
    size_t size)
{
	json_t *object = json_loadb(response->body, response->length, 0, NULL);
	const json_t *reply = json_object_get(object, "reply");
	const char *text = json_get_string(reply, "text");
	char clean[200], more[100];

	text_clean(clean, sizeof(clean), text != NULL ? text :
	    "invalid response from droverd");
	text_clean(more, sizeof(more), json_get_text(reply, "detail"));
	str_fmt(problem, size, "%s%s%s (%lld)", clean,
	    *more != '\0' ? ": " : "", more, text != NULL ?
	    (long long)json_get_integer(reply, "number") :
	    (long long)response->status);
	json_decref(object);
}

/* Validate the image in a response and make it the current one. */
static int
attach_image(struct ui_source *source, struct client_response *response)
{
	struct drover_segment *segment;
	struct drover_segment_info info;
	int error = drover_segment_attach_image(&segment, response->body,
	    response->length);

	if (error != 0)
		return error;
	drover_segment_detach(source->segment);
	free(source->bytes);
	source->segment = segment;
	source->bytes = response->body;
	response->body = NULL;
	source_bind(source);
	drover_segment_info(segment, &info);
	/* Keep the event cursor, unless the image is from another core. */
	if (info.instance != source->instance)
		memset(&source->cursor, 0, sizeof(source->cursor));
	source->instance = info.instance;
	return 0;
}

/* The heartbeat uses the remote clock, so check only whether it changes. */
static void
update_liveness(struct ui_source *source, struct ui_data *data)
{
	struct drover_segment_info info;

	drover_segment_info(source->segment, &info);
	if (info.heartbeat_ns != source->beat || source->beat_ns == 0) {
		source->beat = info.heartbeat_ns;
		source->beat_ns = data->now_ns;
	}
	data->heartbeat_ns = source->beat_ns;
	data->liveness = data->now_ns - source->beat_ns > HUNG_NS ?
	    DROVER_WRITER_HUNG : DROVER_WRITER_ALIVE;
}

static int
show_image(struct ui_source *source, struct ui_data *data,
    struct client_response *response)
{
	int error = attach_image(source, response);

	if (error == 0)
		error = source_read_snapshot(source, data);
	if (error != 0) {
		str_fmt(data->problem, sizeof(data->problem),
		    error == -EPROTONOSUPPORT ?
		    "unsupported segment version; upgrade drover" :
		    "not a valid segment image");
		return error;
	}
	data_note(data);
	source_read_events(source, data);
	update_liveness(source, data);
	data->attached = true;
	return 0;
}

/* Strip the leading "host:port: " from a message, since the host is shown. */
static const char *
strip_path(const char *problem, const char *path)
{
	size_t length = strlen(path);

	return strncmp(problem, path, length) == 0 &&
	    strncmp(problem + length, ": ", 2) == 0 ?
	    problem + length + 2 : problem;
}

static void
handle_response(struct ui_source *source, struct ui_data *data,
    struct async_response *response)
{
	bool fine = false;

	source->asking = false;
	if (response->fault != CLIENT_OK)
		str_clip(data->problem, sizeof(data->problem),
		    strip_path(response->problem, source->path));
	else if (response->response.status != HTTP_OK)
		source_explain_reply(&response->response, data->problem,
		    sizeof(data->problem));
	else
		fine = show_image(source, data, &response->response) == 0;
	data->lost = !fine;
	if (fine)
		data->seen_ns = data->now_ns;
}

bool
source_api_refresh(struct ui_source *source, struct ui_data *data)
{
	struct async_response response;
	bool changed = false;

	data->remote = true;
	str_set(data->path, sizeof(data->path), source->path);
	if (!data->attached && !data->lost)
		str_fmt(data->problem, sizeof(data->problem),
		    "connecting ...");
	while (async_client_receive(source->async_client, &response)) {
		handle_response(source, data, &response);
		response_release(&response.response);
		changed = true;
	}
	if (source->asking && !data->lost &&
	    data->now_ns - source->asked_ns > LATE_NS) {
		data->lost = changed = true;
		str_fmt(data->problem, sizeof(data->problem),
		    "no response yet");
	}
	return changed;
}
