#include "core/direct/capture_watch.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/pace.h"
#include "lib/str.h"
#include "lib/util.h"

/* This bounds the core's work and memory.  A reader then has to wait. */
#define LINES_PER_S	4096
#define LINES_MAX	32768
/* A reader may take this long to start, and to report a poll. */
#define START_MS	15000
#define LAG_MS		5000
/* A poll can be counted this long after its last packet. */
#define POLL_NS		(2 * NS_PER_S)
/* A restart of the server or the reader explains this many failures. */
#define EXCUSED_FAILURES 2
/* A reader that has lasted this long has worked. */
#define STABLE_MS	60000
#define RETRY_MAX_MS	300000
/* The counts are unknown for this long after requests may have been missed. */
#define GAP_MS		15000

static const char *const obstacles[CAPTURE_OBSTACLES] = {
	[CAPTURE_TLS] = "a client uses TLS",
	[CAPTURE_HTTP2] = "a client uses HTTP/2",
	[CAPTURE_ENCODING] = "a client uses compression"
};

static const char *
get_path(const char *variable, const char *path)
{
#ifdef DROVER_TESTS
	if (secure_getenv(variable) != NULL)
		return secure_getenv(variable);
#else
	(void)variable;
#endif
	return path;
}

const char *
capture_watch_get_socket(void)
{
	return get_path("DROVER_TEST_CAPTURE_SOCKET", CAPTURE_SOCKET);
}

bool
capture_watch_has_consent(void)
{
	return access(get_path("DROVER_TEST_CAPTURE_CONSENT", CAPTURE_CONSENT),
	    F_OK) == 0;
}

/* Only systemd starts the readers, unless a test has named their socket. */
bool
capture_watch_is_available(void)
{
	return access("/run/systemd/system", F_OK) == 0 ||
	    strcmp(capture_watch_get_socket(), CAPTURE_SOCKET) != 0;
}

static void
set_state(struct capture_watch *watch, enum server_capture_state state,
    const char *problem)
{
	watch->capture.state = state;
	str_clip(watch->capture.problem, sizeof(watch->capture.problem),
	    problem);
}

static void
read_message(struct capture_watch *watch, const json_t *message)
{
	int64_t now_ns = clock_ns(CLOCK_REALTIME);
	struct capture_status status;
	struct capture_entry entry;

	if (capture_wire_read_entry(&entry, message, now_ns)) {
		pace_note(entry.is_running ? PACE_USE : PACE_REQUEST);
		if (!entry.is_start)
			port_requests_add_entry(&watch->port, &entry);
		else if (watch->names != NULL)
			(void)client_names_look_up(watch->names, &entry.record,
			    now_ns);
	} else if (!capture_wire_read_status(&status, message, now_ns)) {
		log_stream_close(&watch->stream);
	} else {
		watch->status = status;
		if (status.refusal[0] != '\0') {
			log_stream_close(&watch->stream);
			return;
		}
		if (watch->port.announced.count > watch->port.running.count)
			pace_note(PACE_REQUEST);
		port_requests_add_status(&watch->port, &status);
	}
}

static void
read_messages(struct capture_watch *watch)
{
	json_t *message;

	for (; watch->budget > 0 &&
	    (message = log_stream_read(&watch->stream)) != NULL;
	    watch->budget--) {
		read_message(watch, message);
		json_decref(message);
	}
	if (watch->budget > 0 && watch->stream.is_open)
		return;
	uv_poll_stop(watch->poll);
	pace_note(PACE_EVENT);
}

static void
on_readable(uv_poll_t *poll, int status, int events)
{
	(void)status;
	(void)events;
	read_messages(poll->data);
}

static void
free_handle(uv_handle_t *handle)
{
	free(handle);
}

void
capture_watch_close(struct capture_watch *watch)
{
	if (watch->poll != NULL) {
		uv_close((uv_handle_t *)watch->poll, free_handle);
		close(watch->polled);
	}
	watch->poll = NULL;
	log_stream_close(&watch->stream);
	port_requests_close(&watch->port);
}

/* A late report would count a request twice, so a slow reader is ended too. */
static void
note_failure(struct capture_watch *watch, int64_t now_ms, const char *problem)
{
	if (watch->port.is_live) {
		watch->gap_ms = now_ms;
		if (now_ms - watch->opened_ms >= STABLE_MS)
			watch->failures = 0;
	}
	capture_watch_close(watch);
	watch->retry_ms = now_ms + MIN(RETRY_MAX_MS,
	    (((int64_t)1 << MIN(watch->failures, 10)) - 1) * MS_PER_S);
	if (++watch->failures > EXCUSED_FAILURES)
		set_state(watch, SERVER_CAPTURE_UNREADABLE, problem);
	else
		set_state(watch, SERVER_CAPTURE_OPENING, "");
}

static int
connect_reader(struct capture_watch *watch,
    const struct capture_watch_input *input)
{
	json_t *request;
	uv_poll_t *poll;
	int error;

	str_set(watch->order.url, sizeof(watch->order.url), input->status->url);
	request = capture_wire_pack_order(&watch->order);
	error = log_stream_connect(&watch->stream, input->socket, request);
	json_decref(request);
	if (error != 0)
		return error;
	if ((poll = malloc(sizeof(*poll))) == NULL)
		return -ENOMEM;
	watch->polled = fcntl(watch->stream.socket, F_DUPFD_CLOEXEC, 0);
	error = watch->polled == -1 ? -errno :
	    uv_poll_init(input->loop, poll, watch->polled);
	if (error != 0) {
		if (watch->polled != -1)
			close(watch->polled);
		free(poll);
		return error;
	}
	poll->data = watch;
	watch->poll = poll;
	return 0;
}

static void
open_reader(struct capture_watch *watch,
    const struct capture_watch_input *input)
{
	char problem[sizeof(watch->capture.problem)];
	int error = connect_reader(watch, input);

	watch->status = (struct capture_status){ .since_ns = 0 };
	watch->opened_ms = input->now_ms;
	watch->expected_ms = 0;
	if (error == 0)
		return;
	str_fmt(problem, sizeof(problem), "cannot connect to %s: %s",
	    CLIP(input->socket, 110), strerror(-error));
	note_failure(watch, input->now_ms, problem);
}

/* drover's own polls use the port, so a working reader keeps reporting. */
static bool
is_lagging(struct capture_watch *watch, const struct capture_watch_input *input)
{
	const struct backend_status *status = input->status;

	if (!watch->port.is_live)
		return input->now_ms - watch->opened_ms >= START_MS;
	if (watch->status.through_ns >= watch->expected_ns ||
	    status->state != DROVER_BACKEND_STATE_UP)
		watch->expected_ms = 0;
	if (watch->expected_ms == 0 &&
	    status->state == DROVER_BACKEND_STATE_UP &&
	    status->value[BACKEND_METRIC_probes] > watch->probes) {
		watch->expected_ms = input->now_ms;
		watch->expected_ns = watch->updated_ns - POLL_NS;
	}
	return watch->expected_ms != 0 &&
	    input->now_ms - watch->expected_ms >= LAG_MS;
}

/* The polls of an idle server are not counted as probes, so ask for one. */
static bool
needs_probe(const struct capture_watch *watch,
    const struct capture_watch_input *input)
{
	int64_t silent_ms = (input->now_ns - watch->status.through_ns) /
	    NS_PER_MS;

	return watch->port.is_live && watch->expected_ms == 0 &&
	    input->status->state == DROVER_BACKEND_STATE_UP &&
	    silent_ms >= (watch->port.is_behind ? LAG_MS :
	    3 * input->poll_ms);
}

static void
check_reader(struct capture_watch *watch,
    const struct capture_watch_input *input)
{
	const struct capture_status *status = &watch->status;
	int64_t lost_ns = MAX(status->lost_ns, status->obstacle_ns);

	if (lost_ns != 0 && lost_ns != watch->lost_ns)
		watch->gap_ms = watch->loss_ms = input->now_ms;
	watch->lost_ns = lost_ns;
	if (status->obstacle != CAPTURE_READABLE && input->has_log) {
		capture_watch_close(watch);
		watch->retry_ms = input->now_ms + RETRY_MAX_MS;
		set_state(watch, SERVER_CAPTURE_UNREADABLE,
		    obstacles[status->obstacle]);
	} else if (!watch->stream.is_open) {
		note_failure(watch, input->now_ms, status->refusal[0] != '\0' ?
		    status->refusal : "drover-capture keeps exiting");
	} else if (is_lagging(watch, input)) {
		note_failure(watch, input->now_ms,
		    "drover-capture does not keep up");
	} else if (status->obstacle != CAPTURE_READABLE &&
	    input->now_ns - status->obstacle_ns < RETRY_MAX_MS * NS_PER_MS) {
		set_state(watch, SERVER_CAPTURE_READING,
		    obstacles[status->obstacle]);
	} else if (watch->port.is_live) {
		set_state(watch, SERVER_CAPTURE_READING, "");
	}
}

static void
keep_reader(struct capture_watch *watch,
    const struct capture_watch_input *input)
{
	enum drover_backend_state state = input->status->state;
	bool listens = state == DROVER_BACKEND_STATE_UP ||
	    (state == DROVER_BACKEND_STATE_LOADING && input->status->listens);

	/* The reader of a server that has merely restarted must still drain. */
	if (strcmp(watch->order.url, input->status->url) != 0)
		capture_watch_close(watch);
	if (watch->capture.state < SERVER_CAPTURE_OPENING ||
	    (watch->server != input->server && watch->poll == NULL)) {
		watch->failures = 0;
		watch->retry_ms = 0;
		set_state(watch, SERVER_CAPTURE_OPENING, "");
	}
	watch->server = input->server;
	watch->names = input->names;
	watch->budget = MIN(LINES_MAX,
	    LINES_PER_S * MAX(input->tick_ms / MS_PER_S, 1));
	if (watch->poll != NULL) {
		read_messages(watch);
		check_reader(watch, input);
	}
	if (watch->poll == NULL && listens && input->now_ms >= watch->retry_ms)
		open_reader(watch, input);
	if (watch->poll != NULL && watch->budget > 0)
		(void)uv_poll_start(watch->poll, UV_READABLE, on_readable);
}

void
capture_watch_update(struct capture_watch *watch,
    const struct capture_watch_input *input)
{
	int64_t gap_ms;

	if (!input->is_suitable) {
		capture_watch_close(watch);
		set_state(watch, SERVER_CAPTURE_NONE, "");
	} else if (!str_has_prefix(input->status->url, "http://")) {
		capture_watch_close(watch);
		set_state(watch, input->has_consent ?
		    SERVER_CAPTURE_UNREADABLE : SERVER_CAPTURE_NONE,
		    "the server uses TLS");
	} else if (!input->has_consent) {
		capture_watch_close(watch);
		set_state(watch, SERVER_CAPTURE_OFF, "");
	} else {
		keep_reader(watch, input);
	}
	watch->probes = input->status->value[BACKEND_METRIC_probes];
	watch->updated_ns = input->now_ns;
	watch->wants_probe = needs_probe(watch, input);
	gap_ms = input->has_log ? watch->loss_ms : watch->gap_ms;
	watch->capture.has_gap = gap_ms != 0 && input->now_ms - gap_ms < GAP_MS;
}
