/*
 * drover-exporter sends this node's requests and events to an OpenTelemetry
 * collector.  While a collector is configured, the recorder runs it under the
 * contract of process/child.h.  It is a separate process so that the others
 * need not load libcurl.
 *
 * The access log serves as its buffer, so the exporter never blocks anyone.
 * After a restart it resumes from the log, skipping records older than
 * QUEUE_LATE_NS.  It reports errors and recoveries to the recorder by sending a
 * struct recorder_response on CHILD_CONTROL_FD.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <curl/curl.h>
#include <uv.h>

#include <drover/segment.h>

#include "exporter/exporter.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "net/address.h"
#include "process/child_configuration.h"
#include "process/child_loop.h"
#include "process/log.h"
#include "store/recorder_message.h"

struct events {
	char				 path[PATH_MAX];
	char				 node[64];
	struct drover_segment		*segment; /* NULL if not attached */
	struct drover_event_cursor	 cursor;
	int64_t				 last_ns; /* time of the last event */
	/* Just attached, so skip events that were already returned. */
	bool				 anew;
	uint64_t			 lost; /* overwritten before reading */
};

/* Interval at which records are collected into batches. */
#define TOGETHER_MS	1000
#define RETRY_FIRST_MS	1000
#define RETRY_MAX_MS	60000
/* Report only repeated failures, so that a collector restart is ignored. */
#define FAILURES_TOLD	3
/* Time for a final flush.  The recorder waits only slightly longer. */
#define LAST_MS		3000
#define PLACE_BYTES	63

struct telemetry_flow {
	const char	*word;		/* last component of the URL */
	struct telemetry_queue	 queue;
	uint64_t	 next_ms;	/* loop time of the next attempt */
	uint64_t	 wait_ms;	/* delay after the next failure */
	unsigned int	 failures;	/* consecutive failures */
	uint64_t	 lost_before;	/* queue.lost at the last recovery */
	bool		 troubled;	/* a failure has been reported */
};

struct exporter {
	uv_loop_t			 loop;
	struct child_loop		 child;
	uv_timer_t			 look, last;
	uv_work_t			 work;
	const struct child_options	*options;
	struct config			*config;
	struct telemetry_source		 source;
	struct telemetry_flow		 flows[TELEMETRY_SIGNALS];
	struct tail			 tail;
	struct events			 events;
	struct json_writer		 record, body;
	struct post			 post;
	struct telemetry_flow		*posting;	/* NULL if idle */
	size_t				 batch; /* records in that batch */
	int				 turn; /* signal to try first */
	int				 place; /* position file, or -1 */
	char				 placed[PLACE_BYTES]; /* its content */
	bool				 attended;
	bool				 ends;
};

/* Read this node's events from core.seg, following restarts of the core. */

/* Start reading with the first event after last_ns. */
static void
events_open(struct events *events, const char *runtime_directory,
    const char *node, int64_t last_ns)
{
	memset(events, 0, sizeof(*events));
	str_setf(events->path, sizeof(events->path), "%s/core.seg",
	    runtime_directory);
	str_set(events->node, sizeof(events->node), node);
	events->last_ns = last_ns;
}

/* Reattach if the core has restarted.  Call this once a second. */
static void
events_poll(struct events *events)
{
	if (events->segment != NULL && drover_segment_liveness(events->segment,
	    0) != DROVER_WRITER_SUPERSEDED)
		return;
	drover_segment_detach(events->segment);
	events->cursor = (struct drover_event_cursor){ 0 };
	events->anew = true;
	/* A failure leaves the pointer NULL. */
	(void)drover_segment_attach(&events->segment, events->path);
}

/* Read the next event.  Returns false if none is available. */
static bool
events_next(struct events *events, struct drover_event *event)
{
	uint64_t lost = events->cursor.lost;

	while (events->segment != NULL && drover_event_next(events->segment,
	    &events->cursor, event) == 1) {
		/* Events dropped before our first one are not counted. */
		if (!events->anew)
			events->lost += events->cursor.lost - lost;
		lost = events->cursor.lost;
		/* Other nodes export their own events. */
		if (strcmp(event->node, events->node) != 0 ||
		    (events->anew && event->time_ns <= events->last_ns))
			continue;
		events->anew = false;
		events->last_ns = event->time_ns;
		return true;
	}
	return false;
}

/* Queue the records and send them. */

/* Log a report, and send it through the recorder to become an event. */
static void
send_report(const struct exporter *exporter, const struct telemetry_flow *flow,
    int error, const char *what)
{
	struct recorder_response response = { .magic = RECORDER_MAGIC,
		.kind = RECORDER_TELEMETRY, .error = error };

	str_fmt(response.text, sizeof(response.text), "%s: %s", flow->word,
	    CLIP(what, 80));
	log_warnx("%s", response.text);
	if (exporter->attended)
		(void)send(CHILD_CONTROL_FD, &response, sizeof(response),
		    MSG_NOSIGNAL | MSG_DONTWAIT);
}

static void
report_recovery(struct exporter *exporter, struct telemetry_flow *flow)
{
	char text[80];

	if (!flow->troubled)
		return;
	flow->troubled = false;
	str_fmt(text, sizeof(text),
	    "export resumed; %" PRIu64 " records were lost",
	    flow->queue.lost - flow->lost_before);
	flow->lost_before = flow->queue.lost;
	send_report(exporter, flow, 0, text);
}

static void
queue_requests(struct exporter *exporter)
{
	struct telemetry_queue *queue =
	    &exporter->flows[TELEMETRY_TRACES].queue;
	int64_t now_ns = clock_ns(CLOCK_REALTIME), ended_ns;
	struct queue_place place;
	const char *line;
	size_t length;

	while (!queue_is_full(queue)) {
		place = exporter->tail.place;
		line = tail_line(&exporter->tail, &length);
		if (line == NULL)
			break;
		exporter->record.length = 0;
		if (exporter->config->telemetry.traces && encode_request(
		    &exporter->record, line, length, &exporter->source,
		    &ended_ns) == 0)
			queue_add(queue, &exporter->record, ended_ns, &place,
			    now_ns);
	}
}

static void
queue_events(struct exporter *exporter)
{
	struct telemetry_queue *queue = &exporter->flows[TELEMETRY_LOGS].queue;
	int64_t now_ns = clock_ns(CLOCK_REALTIME);
	struct queue_place place = { 0 };
	struct drover_event event;

	while (!queue_is_full(queue)) {
		place.offset = (uint64_t)exporter->events.last_ns;
		if (!events_next(&exporter->events, &event))
			break;
		exporter->record.length = 0;
		encode_event(&exporter->record, &event);
		if (exporter->config->telemetry.logs)
			queue_add(queue, &exporter->record, event.time_ns,
			    &place, now_ns);
	}
	queue->lost += exporter->events.lost;
	exporter->events.lost = 0;
}

static void
fill_queues(struct exporter *exporter)
{
	queue_requests(exporter);
	queue_events(exporter);
}

/* Save the position from which a restarted exporter should resume. */
static void
save_position(struct exporter *exporter)
{
	const struct queue_place *request = queue_place(
	    &exporter->flows[TELEMETRY_TRACES].queue);
	const struct queue_place *event = queue_place(
	    &exporter->flows[TELEMETRY_LOGS].queue);
	char text[PLACE_BYTES + 1];

	if (request == NULL)
		request = &exporter->tail.place;
	str_setf(text, sizeof(text), "%-20" PRIu64 " %-20" PRIu64 " %-20"
	    PRIu64 "\n", request->file, request->offset,
	    event != NULL ? event->offset : (uint64_t)exporter->events.last_ns);
	if (memcmp(text, exporter->placed, PLACE_BYTES) == 0 ||
	    pwrite(exporter->place, text, PLACE_BYTES, 0) != PLACE_BYTES)
		return;
	memcpy(exporter->placed, text, PLACE_BYTES);
}

static void
post_work(uv_work_t *work)
{
	struct exporter *exporter = work->data;

	post_send(&exporter->post);
}

static void	send_next(struct exporter *exporter);

static void
on_posted(uv_work_t *work, int status)
{
	struct exporter *exporter = work->data;
	struct telemetry_flow *flow = exporter->posting;
	const struct post *post = &exporter->post;

	exporter->posting = NULL;
	if (status == 0 && post->outcome != POST_LATER)
		queue_remove(&flow->queue, exporter->batch);
	flow->queue.lost += post->lost;
	if (post->outcome == POST_TAKEN) {
		flow->failures = 0;
		flow->wait_ms = RETRY_FIRST_MS;
		report_recovery(exporter, flow);
	} else {
		log_debug("%s: %s", post->url, post->why);
		/* A pause after each partial success would lose far more. */
		if (post->outcome == POST_REFUSED &&
		    post->lost < post->records) {
			flow->wait_ms = RETRY_FIRST_MS;
		} else {
			flow->next_ms = uv_now(&exporter->loop) +
			    MAX(flow->wait_ms, post->wait_s * UINT64_C(1000));
			flow->wait_ms = MIN(2 * flow->wait_ms, RETRY_MAX_MS);
		}
		flow->failures++;
		if (!flow->troubled && (post->outcome == POST_REFUSED ||
		    flow->failures >= FAILURES_TOLD)) {
			flow->troubled = true;
			send_report(exporter, flow, -EIO, post->why);
		}
	}
	save_position(exporter);
	/* Unless there is a backlog, new records wait for the next tick. */
	if (exporter->batch == QUEUE_BATCH_MAX || exporter->ends)
		fill_queues(exporter);
	send_next(exporter);
}

static bool
start_post(struct exporter *exporter, enum telemetry_signal signal)
{
	struct telemetry_flow *flow = &exporter->flows[signal];
	const struct config *config = exporter->config;
	struct post *post = &exporter->post;

	exporter->body.length = 0;
	exporter->body.failed = false;
	encode_begin(&exporter->body, signal, &exporter->source);
	exporter->batch = queue_batch(&flow->queue, &exporter->body);
	encode_end(&exporter->body);
	if (exporter->body.failed)
		return false;
	post_address(post, config->telemetry.endpoint, flow->word);
	str_set(post->headers, sizeof(post->headers),
	    config->telemetry.headers);
	str_set(post->certificate, sizeof(post->certificate),
	    config->telemetry.certificate);
	post->body = exporter->body.bytes;
	post->length = exporter->body.length;
	post->records = exporter->batch;
	exporter->posting = flow;
	if (uv_queue_work(&exporter->loop, &exporter->work, post_work,
	    on_posted) != 0)
		exporter->posting = NULL;
	return exporter->posting != NULL;
}

/*
 * Send the next batch, unless one is already in flight.  The signals take
 * turns, so that a steady flow of spans cannot hold back the events.
 */
static void
send_next(struct exporter *exporter)
{
	uint64_t now_ms = uv_now(&exporter->loop);
	struct telemetry_flow *flow;
	int i, signal;

	if (exporter->posting != NULL)
		return;
	for (i = 0; i < TELEMETRY_SIGNALS; i++) {
		signal = exporter->turn;
		exporter->turn = (signal + 1) % TELEMETRY_SIGNALS;
		flow = &exporter->flows[signal];
		if (flow->queue.count > 0 && now_ms >= flow->next_ms &&
		    start_post(exporter, (enum telemetry_signal)signal))
			return;
	}
	if (exporter->ends)
		uv_stop(&exporter->loop);
}

static void
on_tick(uv_timer_t *timer)
{
	struct exporter *exporter = timer->data;
	int64_t now_ns = clock_ns(CLOCK_REALTIME);
	int i;

	tail_poll(&exporter->tail);
	events_poll(&exporter->events);
	/* Do not drop records from a queue whose batch is in flight. */
	for (i = 0; i < TELEMETRY_SIGNALS; i++)
		if (exporter->posting != &exporter->flows[i])
			queue_drop_late(&exporter->flows[i].queue, now_ns);
	fill_queues(exporter);
	send_next(exporter);
	save_position(exporter);
}

static void
on_flush_timeout(uv_timer_t *timer)
{
	uv_stop(timer->loop);
}

static void
on_terminate(void *context)
{
	struct exporter *exporter = context;

	exporter->ends = true;
	uv_timer_start(&exporter->last, on_flush_timeout, LAST_MS, 0);
	fill_queues(exporter);
	send_next(exporter);
}

static void
describe_source(struct exporter *exporter)
{
	struct telemetry_source *source = &exporter->source;
	const struct config *config = exporter->config;
	struct address_host listen;

	memset(source, 0, sizeof(*source));
	config_node_name(config, source->node);
	(void)gethostname(source->host, sizeof(source->host) - 1);
	source->scheme = config->router.certificate[0] != '\0' ? "https" :
	    "http";
	if (address_host_read(&listen, config->router.listen, "") != 0)
		return;
	source->port = (unsigned int)atoi(listen.port);
	/* Report a wildcard address as the host name. */
	if (str_copy(source->address, sizeof(source->address),
	    listen.name) != 0 || address_is_wildcard(listen.name))
		str_set(source->address, sizeof(source->address), source->host);
}

static void
reload_configuration(void *context)
{
	struct exporter *exporter = context;
	struct config *config;
	int i;

	if (child_configuration(&config, exporter->options->configuration) != 0)
		return;
	config_free(exporter->config);
	exporter->config = config;
	describe_source(exporter);
	/* The collector may have changed, so reset the backoff. */
	for (i = 0; i < TELEMETRY_SIGNALS; i++) {
		exporter->flows[i].next_ms = 0;
		exporter->flows[i].wait_ms = RETRY_FIRST_MS;
	}
}

/* Resume from the saved position, unless it is older than QUEUE_LATE_NS. */
static void
restore_position(struct exporter *exporter)
{
	int64_t now_ns = clock_ns(CLOCK_REALTIME), last_ns;
	struct queue_place request;
	char path[PATH_MAX], text[PLACE_BYTES + 1] = "";
	struct stat status;
	uint64_t event_ns;
	bool known;

	str_setf(path, sizeof(path), "%s/telemetry.place",
	    exporter->options->state_directory);
	exporter->place = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
	known = exporter->place != -1 &&
	    fstat(exporter->place, &status) == 0 &&
	    now_ns - status.st_mtime * INT64_C(1000000000) < QUEUE_LATE_NS &&
	    pread(exporter->place, text, PLACE_BYTES, 0) == PLACE_BYTES &&
	    sscanf(text, "%" SCNu64 " %" SCNu64 " %" SCNu64, &request.file,
	    &request.offset, &event_ns) == 3;
	last_ns = known ? (int64_t)event_ns : now_ns - QUEUE_LATE_NS;
	if (tail_open(&exporter->tail, exporter->options->state_directory,
	    known ? &request : NULL) != 0)
		fatal(1, "out of memory");
	events_open(&exporter->events, exporter->options->runtime_directory,
	    exporter->source.node, last_ns);
}

int
main(int argc, char **argv)
{
	static struct child_options options;
	static struct exporter exporter;

	exporter.options = &options;
	exporter.config = child_begin("exporter", "recorder", argc, argv,
	    &options, &exporter.attended);
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != 0)
		fatal(1, "cannot initialize libcurl");
	exporter.flows[TELEMETRY_TRACES].word = "traces";
	exporter.flows[TELEMETRY_LOGS].word = "logs";
	exporter.flows[TELEMETRY_TRACES].wait_ms = RETRY_FIRST_MS;
	exporter.flows[TELEMETRY_LOGS].wait_ms = RETRY_FIRST_MS;
	(void)signal(SIGPIPE, SIG_IGN);
	if (uv_loop_init(&exporter.loop) != 0)
		return CHILD_EXIT_OUTPUT;
	describe_source(&exporter);
	restore_position(&exporter);
	exporter.work.data = &exporter;
	uv_timer_init(&exporter.loop, &exporter.look);
	uv_timer_init(&exporter.loop, &exporter.last);
	exporter.look.data = &exporter;
	uv_timer_start(&exporter.look, on_tick, 0, TOGETHER_MS);
	child_loop_start(&exporter.child, &exporter.loop, exporter.attended,
	    reload_configuration, &exporter);
	exporter.child.terminated = on_terminate;
	uv_run(&exporter.loop, UV_RUN_DEFAULT);
	/* Force a write, to update the file's modification time. */
	exporter.placed[0] = '\0';
	save_position(&exporter);
	/* Use _exit(), since a worker thread may still be sending a request. */
	_exit(CHILD_EXIT_ORDERLY);
}
