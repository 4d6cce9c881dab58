/*
 * The recorder process, the only writer of the flight log and the series.  If
 * it stalls or dies because of a disk problem, the core keeps running.
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <uv.h>

#include "lib/util.h"
#include "process/child_configuration.h"
#include "process/child_loop.h"
#include "process/log.h"
#include "process/memory.h"
#include "recorder/connection.h"
#include "recorder/exporter_process.h"
#include "recorder/history.h"
#include "store/flight_check.h"
#include "store/flight_log.h"
#include "store/recorder_message.h"
#include "text/utc.h"

/*
 * Delay before the first corruption check, and the interval between checks.
 * Each check reads one flight log file of at most 16 MiB.
 */
#define CHECK_FIRST_MS	5000
#define CHECK_MS	60000

struct recorder {
	uv_loop_t			 loop;
	uv_timer_t			 checks;
	struct flight_check		 check;
	uv_pipe_t			 server;
	struct child_loop		 child;
	struct recorder_connection *core; /* latest sender */
	const struct child_options	*options;
	struct config			*config;
	struct flight_log		*flight;
	struct history			*history;	/* NULL if disabled */
	struct exporter_process		 exporter;
	int				 told;	/* last error reported */
	/* TOLD and TELEMETRY reports, queued until the core connects. */
	struct recorder_answer		 news, telemetry;
	/* records lost during that error */
	uint64_t			 missed;
};

static void
limits_of(const struct recorder *recorder, struct flight_limits *limits)
{
	memset(limits, 0, sizeof(*limits));
	limits->bytes = (uint64_t)recorder->config->store.flight_size_bytes;
	limits->age_ns = (int64_t)recorder->config->store.flight_age_ms *
	    1000000;
	/* Keep files small, so that deleting one drops little of the log. */
	limits->file_bytes = MIN(limits->bytes / 16, UINT64_C(16) << 20);
}

static void
send_report(struct recorder *recorder, struct recorder_answer *news)
{
	if (recorder->core == NULL || news->kind == 0)
		return;
	recorder_conn_reply(recorder->core, news);
	news->kind = 0;
}

/* Send a report to the core, or queue it until the core connects. */
static void
queue_report(struct recorder *recorder, struct recorder_answer *news,
    enum recorder_answer_kind kind, int error, const char *text)
{
	*news = (struct recorder_answer){ .kind = kind, .error = error };
	snprintf(news->text, sizeof(news->text), "%.95s", text);
	send_report(recorder, news);
}

static void
report_to_core(void *context, int error, const char *text)
{
	struct recorder *recorder = context;

	queue_report(recorder, &recorder->news, RECORDER_TOLD, error, text);
}

static void
on_telemetry_report(void *context, int error, const char *text)
{
	struct recorder *recorder = context;

	queue_report(recorder, &recorder->telemetry, RECORDER_TELEMETRY, error,
	    text);
}

static void
report_result(struct recorder *recorder, const char *what, int error)
{
	char text[96];

	if (error == recorder->told)
		return;
	if (error != 0) {
		snprintf(text, sizeof(text), "%.30s: write failed: %.40s",
		    what, strerror(-error));
		recorder->missed = 0;
	} else {
		snprintf(text, sizeof(text), "recording resumed; %" PRIu64
		    " records were lost", recorder->missed);
	}
	log_warnx("%s", text);
	recorder->told = error;
	report_to_core(recorder, error, text);
}

static void
send_hello(struct recorder *recorder, struct recorder_connection *connection)
{
	const struct flight_image *image = flight_log_image(recorder->flight);
	struct recorder_answer answer = { .kind = RECORDER_HELLO };

	if (image != NULL) {
		answer.instance = image->moment.instance;
		answer.step = flight_log_step(recorder->flight);
	}
	recorder_conn_reply(connection, &answer);
}

static void
append_record(struct recorder *recorder, const struct flight_record *record)
{
	int error = flight_log_append(recorder->flight, record);

	if (error == -ESTALE) {
		send_hello(recorder, recorder->core);
		return;
	}
	if (error != 0)
		recorder->missed++;
	report_result(recorder, "flight log", error);
	history_feed(recorder->history, flight_log_image(recorder->flight));
}

static void
on_record(void *context, struct recorder_connection *connection,
    const struct flight_record *record)
{
	struct recorder *recorder = context;
	struct recorder_answer answer = { .kind = RECORDER_FLUSHED };

	if (record->kind == RECORDER_FLUSH) {
		answer.error = history_flush(recorder->history);
		recorder_conn_reply(connection, &answer);
		return;
	}
	/* The connection that last sent a record is the running core's. */
	recorder->core = connection;
	if (record->kind == FLIGHT_SCHEMA)
		report_result(recorder, "schema",
		    flight_log_schema(recorder->flight,
		    flight_payload(record), record->payload_bytes));
	else
		append_record(recorder, record);
}

/* Sync once for all records that arrived together. */
static void
on_drained(void *context, struct recorder_connection *connection)
{
	struct recorder *recorder = context;
	struct recorder_answer answer = { .kind = RECORDER_DONE };
	int error;

	if (connection != recorder->core)
		return;
	error = flight_log_sync(recorder->flight);
	if (error != 0)
		report_result(recorder, "flight log", error);
	answer.step = flight_log_step(recorder->flight);
	recorder_conn_reply(connection, &answer);
	/* Only now do we know that this connection is the core. */
	send_report(recorder, &recorder->news);
	send_report(recorder, &recorder->telemetry);
}

static void
on_closed(void *context, struct recorder_connection *connection)
{
	struct recorder *recorder = context;

	if (recorder->core == connection)
		recorder->core = NULL;
}

static const struct connection_calls calls = {
	.record = on_record,
	.drained = on_drained,
	.closed = on_closed,
};

static void
on_connection(uv_stream_t *server, int status)
{
	struct recorder *recorder = server->data;
	struct recorder_connection *connection = status != 0 ? NULL :
	    recorder_conn_accept(server, &calls, recorder);

	if (connection != NULL && connection->may_feed)
		send_hello(recorder, connection);
}

static void
reload_configuration(void *context)
{
	struct recorder *recorder = context;
	struct flight_limits limits;
	struct config *config;

	if (child_configuration(&config, recorder->options->configuration) != 0)
		return;
	config_free(recorder->config);
	recorder->config = config;
	limits_of(recorder, &limits);
	flight_log_limit(recorder->flight, &limits);
	exporter_process_configure(&recorder->exporter, config);
}

static void
report_damage(struct recorder *recorder, const struct flight_damage *damage)
{
	char when[UTC_BYTES] = "the start", text[96];

	if (damage->file[0] == '\0')
		return;
	if (damage->last_good_ns != 0)
		utc_text(when, damage->last_good_ns / 1000000000);
	snprintf(text, sizeof(text), "flight log: removed %" PRIu64
	    " corrupt bytes after %s", damage->lost_bytes, when);
	report_to_core(recorder, -EUCLEAN, text);
	log_warnx("flight log: removed the last %" PRIu64
	    " bytes of %s, which were corrupt; the remaining data ends at %s",
	    damage->lost_bytes, damage->file, when);
}

static void
check_next(uv_timer_t *timer)
{
	struct recorder *recorder = timer->data;
	char path[PATH_MAX], name[FLIGHT_NAME_BYTES], text[96];
	int damaged;

	snprintf(path, sizeof(path), "%s/flight",
	    recorder->options->state_directory);
	damaged = flight_check_next(&recorder->check, path, name);
	/* Release the memory used by the check and by series batches. */
	memory_give_back();
	if (damaged != 1)
		return;
	snprintf(text, sizeof(text), "flight log: %.40s is partly corrupt",
	    name);
	report_to_core(recorder, -EUCLEAN, text);
	log_warnx("%s", text);
}

static int
open_flight(struct recorder *recorder)
{
	struct flight_limits limits;
	struct flight_damage damage;
	char path[PATH_MAX];
	int error;

	limits_of(recorder, &limits);
	snprintf(path, sizeof(path), "%s/flight",
	    recorder->options->state_directory);
	error = flight_log_open(&recorder->flight, path, &limits, &damage);
	if (error == 0)
		report_damage(recorder, &damage);
	else
		log_warnx("%s: %s", path, strerror(-error));
	return error;
}

/* Readers locate the stored files through links next to the segments. */
static void
link_beside_segments(const struct recorder *recorder, const char *name)
{
	char path[PATH_MAX], there[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s",
	    recorder->options->runtime_directory, name);
	snprintf(there, sizeof(there), "%s/%s",
	    recorder->options->state_directory, name);
	(void)unlink(path);
	if (symlink(there, path) != 0)
		log_warnx("%s: %s", path, strerror(errno));
}

/* Listen on a group-writable socket, so that readers can request a flush. */
static int
open_server(struct recorder *recorder)
{
	char path[PATH_MAX];
	mode_t mask;
	int error;

	snprintf(path, sizeof(path), "%s/%s",
	    recorder->options->runtime_directory, RECORDER_SOCKET);
	(void)unlink(path);
	uv_pipe_init(&recorder->loop, &recorder->server, 0);
	recorder->server.data = recorder;
	mask = umask(0117);
	error = uv_pipe_bind(&recorder->server, path);
	(void)umask(mask);
	if (error == 0)
		error = uv_listen((uv_stream_t *)&recorder->server, 16,
		    on_connection);
	if (error != 0)
		log_warnx("%s: %s", path, uv_strerror(error));
	return error;
}

int
main(int argc, char **argv)
{
	static struct child_options options;
	static struct recorder recorder;
	bool attended;

	/* Skip memory_settle(): large buffers are rare and can be mapped. */
	memory_begin();
	recorder.options = &options;
	recorder.config = child_begin("recorder", "parent", argc, argv,
	    &options, &attended);
	if (uv_loop_init(&recorder.loop) != 0)
		return CHILD_EXIT_OUTPUT;
	(void)signal(SIGPIPE, SIG_IGN);
	if (open_flight(&recorder) != 0)
		return CHILD_EXIT_OUTPUT;
	recorder.history = history_open(recorder.config,
	    options.state_directory, report_to_core, &recorder);
	if (open_server(&recorder) != 0)
		return CHILD_EXIT_OUTPUT;
	link_beside_segments(&recorder, "flight");
	link_beside_segments(&recorder, "rrd");
	uv_timer_init(&recorder.loop, &recorder.checks);
	recorder.checks.data = &recorder;
	uv_timer_start(&recorder.checks, check_next, CHECK_FIRST_MS, CHECK_MS);
	child_loop_start(&recorder.child, &recorder.loop, attended,
	    reload_configuration, &recorder);
	exporter_process_init(&recorder.exporter, &recorder.loop, &options,
	    on_telemetry_report, &recorder);
	exporter_process_configure(&recorder.exporter, recorder.config);
	uv_run(&recorder.loop, UV_RUN_DEFAULT);
	exporter_process_end(&recorder.exporter);
	history_close(recorder.history);
	flight_log_close(recorder.flight);
	config_free(recorder.config);
	exporter_process_await(&recorder.exporter);
	return CHILD_EXIT_ORDERLY;
}
