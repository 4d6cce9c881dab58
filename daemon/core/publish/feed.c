#include "core/publish/feed.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/str.h"
#include "process/log.h"
#include "shm/build.h"
#include "store/flight_record.h"

#define RETRY_MS	250
/* Limit on the bytes buffered in the pipe for a slow recorder. */
#define IN_PIPE_MAX	(4u << 20)
/* Maximum number of events per record.  The rest go into the next record. */
#define EVENTS_MAX	256

static struct flight_record **
record_slot(struct feed *feed, uint64_t number)
{
	return &feed->records[number % FEED_RECORDS_MAX];
}

static void
drop_first(struct feed *feed)
{
	struct flight_record **record = record_slot(feed, feed->first);

	feed->bytes -= (*record)->bytes;
	free(*record);
	*record = NULL;
	feed->first++;
	if (feed->sent < feed->first)
		feed->sent = feed->first;
}

/* Discard the queue, so that the next record is a full snapshot (KEY). */
static void
reset_queue(struct feed *feed)
{
	while (feed->first < feed->next)
		drop_first(feed);
	feed->known = false;
}

static void
send_waiting(struct feed *feed)
{
	const struct flight_record *record;

	if (!feed->link.up || !feed->greeted)
		return;
	for (; feed->sent < feed->next &&
	    pipe_link_waiting(&feed->link) < IN_PIPE_MAX; feed->sent++) {
		record = *record_slot(feed, feed->sent);
		pipe_link_send(&feed->link, record, record->bytes);
	}
}

static void
queue_record(struct feed *feed, struct flight_record *record)
{
	if (record == NULL) {
		reset_queue(feed);
		return;
	}
	if (feed->next - feed->first == FEED_RECORDS_MAX ||
	    feed->bytes + record->bytes > FEED_BYTES_MAX) {
		if (!feed->behind)
			log_warnx("the recorder is falling behind: %" PRIu64
			    " steps will be missing from the flight log",
			    feed->next - feed->first + 1);
		feed->behind = true;
		reset_queue(feed);
		free(record);
		return;
	}
	*record_slot(feed, feed->next++) = record;
	feed->bytes += record->bytes;
}

/*
 * Resume from the recorder's last step if all later records are still queued.
 * Otherwise, start again with a full snapshot (KEY).
 */
static void
handle_hello(struct feed *feed, const struct recorder_response *response)
{
	bool same = feed->known &&
	    response->instance == feed->before.moment.instance;

	while (same && feed->first < feed->next &&
	    (*record_slot(feed, feed->first))->step <= response->step)
		drop_first(feed);
	if (!same || response->step > feed->step ||
	    (feed->first < feed->next ?
	    (*record_slot(feed, feed->first))->step != response->step + 1 :
	    feed->step != response->step))
		reset_queue(feed);
	feed->sent = feed->first;
	feed->greeted = true;
	if (!feed->known)
		feed_published(feed);
	send_waiting(feed);
}

static void
handle_response(struct feed *feed, const struct recorder_response *response)
{
	if (response->kind == RECORDER_HELLO) {
		handle_hello(feed, response);
		return;
	}
	if (response->kind == RECORDER_TOLD ||
	    response->kind == RECORDER_TELEMETRY)
		feed->report(feed->context, response->kind, response->error,
		    response->text);
	if (response->kind != RECORDER_DONE)
		return;
	feed->behind = false;
	while (feed->first < feed->sent &&
	    (*record_slot(feed, feed->first))->step <= response->step)
		drop_first(feed);
}

/* After reconnecting, resend the records that were not confirmed on disk. */
static void
handle_disconnect(void *context)
{
	struct feed *feed = context;

	feed->greeted = false;
	feed->answer_bytes = 0;
	feed->sent = feed->first;
}

static bool
handle_input(void *context, const char *bytes, size_t length)
{
	struct feed *feed = context;
	struct recorder_response response;
	size_t i;

	for (i = 0; i < length && feed->link.up; i++) {
		feed->response[feed->answer_bytes++] = (unsigned char)bytes[i];
		if (feed->answer_bytes < sizeof(response))
			continue;
		feed->answer_bytes = 0;
		memcpy(&response, feed->response, sizeof(response));
		response.text[sizeof(response.text) - 1] = '\0';
		if (response.magic != RECORDER_MAGIC)
			return false;
		handle_response(feed, &response);
	}
	return true;
}

static const struct pipe_link_calls calls = {
	.heard = handle_input,
	.down = handle_disconnect,
};

void
feed_start(struct feed *feed, uv_loop_t *loop, const char *runtime_directory,
    feed_told *told, void *context)
{
	memset(feed, 0, sizeof(*feed));
	feed->report = told;
	feed->context = context;
	str_setf(feed->segment_path, sizeof(feed->segment_path), "%s/core.seg",
	    runtime_directory);
	pipe_link_start(&feed->link, loop, runtime_directory,
	    RECORDER_SOCKET, RETRY_MS, &calls, feed);
}

void
feed_stop(struct feed *feed)
{
	pipe_link_stop(&feed->link);
}

void
feed_free(struct feed *feed)
{
	if (feed->link.loop == NULL)
		return;
	reset_queue(feed);
	drover_segment_detach(feed->segment);
	flight_image_free(&feed->before);
	flight_image_free(&feed->now);
	free(feed->bits.bytes);
	feed->link.loop = NULL;
}

static int
attach_segment(struct feed *feed)
{
	const void *schema;
	size_t bytes;
	int error;

	if (feed->segment != NULL && drover_segment_liveness(feed->segment,
	    0) != DROVER_WRITER_SUPERSEDED)
		return 0;
	drover_segment_detach(feed->segment);
	feed->known = false;
	error = drover_segment_attach(&feed->segment, feed->segment_path);
	if (error != 0)
		return error;
	memset(&feed->cursor, 0, sizeof(feed->cursor));
	flight_image_free(&feed->before);
	flight_image_free(&feed->now);
	schema = segment_schema_of(feed->segment, &bytes);
	error = flight_image_init(&feed->now, schema, bytes);
	if (error == 0)
		error = flight_image_init_twin(&feed->before, &feed->now);
	if (error != 0) {
		drover_segment_detach(feed->segment);
		feed->segment = NULL;
	}
	return error;
}

/* Read new events, and store them in the image for use in a later KEY. */
static size_t
read_events(struct feed *feed, struct drover_event *events)
{
	size_t count = 0;

	while (count < EVENTS_MAX && drover_event_next(feed->segment,
	    &feed->cursor, &events[count]) == 1)
		flight_image_event(&feed->now, &events[count++]);
	return count;
}

/*
 * Read all events for a KEY, which keeps the newest.  A new segment starts with
 * old events, and a STEP would record them as if they had just occurred.
 */
static void
read_backlog(struct feed *feed)
{
	struct drover_event event;

	while (drover_event_next(feed->segment, &feed->cursor, &event) == 1) {
		flight_image_event(&feed->now, &event);
		flight_image_event(&feed->before, &event);
	}
}

/* Swap the two images, after adding the new events to the older one too. */
static void
swap_images(struct feed *feed, const struct drover_event *events, size_t count)
{
	struct flight_image image = feed->before;
	size_t i;

	for (i = 0; i < count; i++)
		flight_image_event(&image, &events[i]);
	feed->before = feed->now;
	feed->now = image;
	feed->known = feed->first < feed->next;
}

static void
queue_key(struct feed *feed)
{
	reset_queue(feed);
	queue_record(feed, flight_record_make(FLIGHT_SCHEMA, &feed->now.moment,
	    feed->step, feed->now.schema, feed->now.schema_bytes));
	queue_record(feed, flight_record_key(&feed->now, ++feed->step,
	    &feed->bits));
}

static bool
queue_step(struct feed *feed, const struct drover_event *events, size_t count)
{
	bool changed;

	feed->bits.used = 0;
	if (flight_encode(&feed->before, &feed->now, events, count,
	    &feed->bits, &changed) != 0) {
		reset_queue(feed);
		return false;
	}
	if (!changed)
		return false;
	queue_record(feed, flight_record_make(FLIGHT_STEP, &feed->now.moment,
	    ++feed->step, feed->bits.bytes, feed->bits.used));
	return feed->first < feed->next;
}

void
feed_published(struct feed *feed)
{
	static struct drover_event events[EVENTS_MAX];
	size_t count;

	if (feed->link.loop == NULL || feed->link.stopping ||
	    attach_segment(feed) != 0 ||
	    flight_image_capture(&feed->now, feed->segment,
	    clock_ns(CLOCK_REALTIME)) != 0)
		return;
	if (!feed->known) {
		read_backlog(feed);
		queue_key(feed);
		swap_images(feed, NULL, 0);
	} else {
		count = read_events(feed, events);
		if (queue_step(feed, events, count))
			swap_images(feed, events, count);
	}
	send_waiting(feed);
}
