#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "async_client.h"
#include "data/source.h"
#include "data/ui_data.h"
#include "draw/format.h"
#include "incident.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "state/past.h"
#include "store/flight_reader.h"
#include "when.h"

#define ASK_MS		15000
/* The number of the request for the replayable period. */
#define START_NUMBER	UINT32_MAX
#define HTTP_OK		200
#define TREND_NS	((int64_t)TREND_STEPS * TREND_STEP_S * NS_PER_S)

static const struct {
	const char	*name;
	int64_t		 seconds;
} paces[] = { { "1s", 1 }, { "10s", 10 }, { "1min", 60 }, { "10min", 600 },
	{ "1h", 3600 } };

static int
open_reader(struct past *past, const struct ui_source *source)
{
	int error;

	if ((source->image && source->end_ns == 0) ||
	    source->async_client != NULL)
		return -ENOTSUP;
	if (past->reader != NULL)
		return 0;
	error = replay_directory(source->path, past->directory,
	    sizeof(past->directory));
	return error != 0 ? error :
	    flight_reader_open(&past->reader, past->directory);
}

static void
format_error(const struct past *past, int error, char *diagnostic, size_t size)
{
	if (error == -ENOTSUP)
		str_fmt(diagnostic, size,
		    "replay is not available when viewing an image");
	else if (past->reader == NULL)
		str_fmt(diagnostic, size, "%s: %s", CLIP(past->directory, 200),
		    error == -ENOENT ?
		    "no flight log found; is the recorder running?" :
		    strerror(-error));
	else if (error == -ENOENT && flight_reader_first(past->reader) != 0) {
		str_fmt(diagnostic, size, "the flight log starts at %s",
		    FORMAT_DATE(flight_reader_first(past->reader)));
	} else {
		str_fmt(diagnostic, size, "flight log: %s", strerror(-error));
	}
}

/* Replay the records that lead up to wall_ns, to rebuild the trends. */
static int
replay_trends(struct past *past, int64_t wall_ns, struct trends *trends)
{
	const struct flight_image *image = flight_reader_image(past->reader);
	int error = flight_reader_seek(past->reader, wall_ns - TREND_NS);

	/* If the log is shorter, start at its first record (rounded to ms). */
	if (error == -ENOENT)
		error = flight_reader_seek(past->reader,
		    flight_reader_first(past->reader) + NS_PER_MS);
	for (bool more = error == 0; more; more = image->moment.wall_ns <
	    wall_ns && flight_reader_next(past->reader) == 1)
		INCIDENT_EACH_WITH_DOWN(row, image, node)
			/* The rows of an older release are shorter. */
			if (image->tables[DROVER_TABLE_NODE].row_bytes ==
			    sizeof(*row))
				trend_note(trends, data_node_hash(row->name),
				    row);
	return flight_reader_seek(past->reader, wall_ns);
}

void
past_fill(struct past *past, const struct ui_source *source,
    struct ui_data *data)
{
	struct trends trends = { 0 };

	if (!data->attached || open_reader(past, source) != 0 ||
	    replay_trends(past, data->now_ns, &trends) != 0) {
		trends_release(&trends);
		return;
	}
	trends_release(&data->trends);
	data->trends = trends;
	data_note(data);
}

static void
drop_image(struct past *past)
{
	if (!past->valid)
		return;
	source_close(&past->source);
	data_release(&past->data);
	past->valid = false;
}

/* Takes ownership of "bytes". */
static int
load_bytes(struct past *past, const struct ui_source *source, void *bytes,
    size_t length, int64_t wall_ns)
{
	int error;

	drop_image(past);
	error = source_open_bytes(&past->source, bytes, length, source->path);
	if (error == 0)
		error = data_init(&past->data);
	if (error != 0)
		return error;
	past->valid = true;
	(void)source_refresh(&past->source, &past->data);
	past->data.now_ns = past->data.heartbeat_ns = wall_ns;
	return 0;
}

int
past_go(struct past *past, const struct ui_source *source, int64_t wall_ns,
    char *diagnostic, size_t size)
{
	const struct flight_image *image;
	struct trends trends = { 0 };
	size_t length;
	void *bytes;
	int error = open_reader(past, source);

	if (error == 0 &&
	    (error = replay_trends(past, wall_ns, &trends)) == 0) {
		image = flight_reader_image(past->reader);
		if ((error = flight_image_bytes(image, &bytes, &length)) == 0)
			error = load_bytes(past, source, bytes, length,
			    image->moment.wall_ns);
	}
	if (error != 0)
		format_error(past, error, diagnostic, size);
	trends_release(error != 0 ? &trends : &past->data.trends);
	if (error == 0)
		past->data.trends = trends;
	return error;
}

bool
past_covers(struct past *past, const struct ui_source *source, int64_t wall_ns)
{
	return open_reader(past, source) == 0 &&
	    flight_reader_seek(past->reader, wall_ns) == 0 &&
	    flight_reader_image(past->reader)->moment.wall_ns >
	    wall_ns - FLIGHT_GAP_NS;
}

static int
open_client(struct past *past, const struct client_place *place)
{
	return past->async_client != NULL ? 0 :
	    async_client_open(&past->async_client, place, ASK_MS);
}

void
past_cancel(struct past *past)
{
	past->asking = false;
	if (past->async_client != NULL)
		async_client_drop(past->async_client, past->asked);
}

int
past_ask_start(struct past *past, const struct client_place *place)
{
	int error = open_client(past, place);

	return error != 0 ? error : async_client_send(past->async_client,
	    &(struct async_request){ .number = START_NUMBER, .method = "GET",
	    .target = "/api/v1/store" });
}

static int64_t
parse_start(const struct async_response *response)
{
	json_t *body = response->fault != CLIENT_OK ? NULL :
	    json_loadb(response->response.body, response->response.length, 0,
	    NULL);
	int64_t start_ns = json_get_integer(body, "replay_start_ns");

	json_decref(body);
	return start_ns;
}

int
past_ask(struct past *past, const struct client_place *place,
    int64_t wall_ns, int64_t later_ns)
{
	struct async_request request = { .method = "GET" };
	char target[64];
	int error = open_client(past, place);

	if (error != 0)
		return error;
	/* Only the latest request matters. */
	past_cancel(past);
	str_setf(target, sizeof(target), "/api/v1/image?at=%lld",
	    (long long)wall_ns + later_ns);
	request.number = ++past->asked;
	request.target = target;
	past->asked_ns = wall_ns;
	error = async_client_send(past->async_client, &request);
	past->asking = error == 0;
	return error;
}

static int
handle_response(struct past *past, const struct ui_source *source,
    struct async_response *response, char *diagnostic, size_t size)
{
	int error;

	past->asking = false;
	if (response->fault != CLIENT_OK) {
		str_clip(diagnostic, size, response->problem);
		return -EIO;
	}
	if (response->response.status != HTTP_OK) {
		source_explain_reply(&response->response, diagnostic, size);
		return -ENOENT;
	}
	error = load_bytes(past, source, response->response.body,
	    response->response.length, past->asked_ns);
	response->response.body = NULL;
	if (error != 0)
		str_fmt(diagnostic, size, "not a valid segment image");
	return error != 0 ? error : 1;
}

int
past_apply(struct past *past, const struct ui_source *source, int64_t *wall_ns,
    char *diagnostic, size_t size)
{
	struct async_response response;
	int result = 0;

	while (async_client_receive(past->async_client, &response)) {
		if (response.number == START_NUMBER)
			past->start_ns = parse_start(&response);
		else if (response.number == past->asked)
			result = handle_response(past, source, &response,
			    diagnostic, size);
		response_release(&response.response);
	}
	*wall_ns = past->asked_ns;
	return result;
}

void
past_release(struct past *past)
{
	drop_image(past);
	async_client_close(past->async_client);
	past->async_client = NULL;
	flight_reader_close(past->reader);
	past->reader = NULL;
}

/*
 * Treat changes within the same second as one, because each image converts
 * cluster time to wall time with a slightly different offset.
 */
static void
consider_time(int64_t time_ns, int64_t wall_ns, bool before, int64_t *found)
{
	int64_t later = time_ns / NS_PER_S - wall_ns / NS_PER_S;

	if (time_ns == 0 || (before ? later >= 0 : later <= 0))
		return;
	if (*found == 0 || (before ? time_ns > *found : time_ns < *found))
		*found = time_ns;
}

static void
consider_model(const struct ui_data *data, int64_t wall_ns, bool before,
    int64_t *found)
{
	ROW_EACH(fault, data, fault) {
		consider_time(fault->since, wall_ns, before, found);
		consider_time(fault->ended, wall_ns, before, found);
	}
	ROW_EACH(plan, data, plan) {
		consider_time(plan->proposed, wall_ns, before, found);
		consider_time(plan->decided, wall_ns, before, found);
		consider_time(plan->started, wall_ns, before, found);
		consider_time(plan->acted, wall_ns, before, found);
		consider_time(plan->ended, wall_ns, before, found);
	}
}

int64_t
past_change(const struct ui_data *live, const struct ui_data *past,
    int64_t wall_ns, bool before)
{
	int64_t found = 0;

	consider_model(live, wall_ns, before, &found);
	if (past != NULL)
		consider_model(past, wall_ns, before, &found);
	return found;
}

void
past_convert_period(char *text, size_t size, int64_t now_ns)
{
	int64_t start_ns, end_ns;

	if (!format_is_local() && when_parse_period(NULL, text, now_ns,
	    &start_ns, &end_ns) == 0)
		str_fmt(text, size, "@%lld @%lld",
		    (long long)(start_ns / NS_PER_S),
		    (long long)(end_ns / NS_PER_S));
}

void
past_step(struct ui *ui, const struct ui_data *data, int steps)
{
	int64_t step_ns = paces[ui->replay.pace].seconds * NS_PER_S;
	int64_t from_ns = ui->replay.active ? ui->replay.time_ns :
	    data->now_ns;

	ui->want_ns = from_ns + steps * step_ns;
	ui->want |= WANT_PAST;
}

void
past_pace(struct ui *ui, int longer)
{
	ui->replay.pace =
	    MIN(MAX(ui->replay.pace + longer, 0), (int)ARRAY_SIZE(paces) - 1);
	ui_say(ui, false, "[ and ] now step by %s",
	    paces[ui->replay.pace].name);
}

const char *
past_pace_name(const struct ui *ui)
{
	return paces[ui->replay.pace].name;
}
