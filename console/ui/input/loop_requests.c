/* Load the history of requests for the screens that list them. */
#include <errno.h>
#include <poll.h>
#include <string.h>

#include "input/loop_parts.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "status/status.h"

#define TIMEOUT_MS	15000
#define REFRESH_MS	2000
/* After a longer pause, the target "latest" would leave a gap. */
#define RELOAD_MS	10000
#define PERIOD_MS	15000	/* between two loads of the same period */
#define RESULTS_MS	15000	/* between two loads for the first screen */
#define RESULTS_WAIT_MS	1000	/* the first screen is useful without them */
#define REQUESTS_MAX	1500

/* Load older failures too, because users search for them most often. */
static const char *const everything[] = { "/api/v1/requests?limit=1000",
	"/api/v1/requests?failed=yes&limit=250", NULL };
static const char *const latest[] = { "/api/v1/requests?since=15s&limit=250",
	NULL };

static void
send_targets(struct loop *loop, const char *const *targets)
{
	struct request_loader *loader = &loop->requests;

	if (loader->client == NULL &&
	    async_client_open(&loader->client, loop->place, TIMEOUT_MS) != 0)
		return;
	for (; *targets != NULL; targets++)
		loader->pending += async_client_send(loader->client,
		    &(struct async_request){ .method = "GET",
		    .target = *targets }) == 0;
}

static bool
can_load(const struct loop *loop)
{
	return loop->place != NULL && !loop->ui->replay.active &&
	    !loop->ui->frozen && loop->data.attached && !loop->data.lost &&
	    loop->data.liveness != DROVER_WRITER_HUNG && !loop->source->image;
}

/*
 * The table has only a few results of each node, and none after a restart.  If
 * they cannot fill the first screen, load more whenever they have changed.
 */
static void
load_results(struct loop *loop, int64_t now_ms)
{
	struct request_loader *loader = &loop->requests;
	bool was_replaced = loader->asked_ms != 0 || loader->results_ms == 0;
	uint64_t hash = 0;
	int count = 0;

	if (!was_replaced && now_ms - loader->results_ms < RESULTS_MS)
		return;
	ROW_EACH(row, &loop->data, request)
		if (request_is_over(row) && request_is_from_client(row)) {
			hash += (uint64_t)row->started;
			count++;
		}
	loader->results_ms = now_ms;
	/* This makes the other screens load their whole lists again. */
	loader->asked_ms = 0;
	if (count >= loop->ui->height ||
	    (!was_replaced && loader->is_loaded && hash == loader->results))
		return;
	loader->results = hash;
	loader->period[0] = '\0';
	loader->replaces = loader->is_loaded = true;
	send_targets(loop, (const char *const[]){ "/api/v1/requests?limit=64",
	    NULL });
}

/* The History screen needs only the failures of its period. */
static void
load_period(struct loop *loop, const struct period *period, int64_t now_ms)
{
	struct request_loader *loader = &loop->requests;
	bool only_failed = loop->ui->screen == SCREEN_HISTORY;
	char target[sizeof(loader->period)];

	str_setf(target, sizeof(target), "/api/v1/requests?since=@%lld&"
	    "until=@%lld&%s", (long long)period->start_s,
	    (long long)period->end_s, only_failed ? "failed=yes&limit=250" :
	    "limit=1000");
	if (strcmp(target, loader->period) == 0 &&
	    now_ms - loader->asked_ms < PERIOD_MS)
		return;
	str_set(loader->period, sizeof(loader->period), target);
	loader->asked_ms = now_ms;
	loader->replaces = loader->is_loaded = true;
	send_targets(loop, (const char *const[]){ target, NULL });
}

static void
load_latest(struct loop *loop, int64_t now_ms)
{
	struct request_loader *loader = &loop->requests;
	bool had_period = loader->period[0] != '\0';

	if (loader->asked_ms != 0 && !had_period &&
	    now_ms - loader->asked_ms < REFRESH_MS)
		return;
	loader->replaces = !loader->is_loaded || had_period ||
	    now_ms - loader->asked_ms > RELOAD_MS ||
	    loop->data.history.count > REQUESTS_MAX;
	loader->asked_ms = now_ms;
	loader->is_loaded = true;
	loader->period[0] = '\0';
	send_targets(loop, loader->replaces ? everything : latest);
}

void
loop_load_requests(struct loop *loop, bool wait)
{
	struct request_loader *loader = &loop->requests;
	const struct period *period = timeline_requests_period(loop->ui);
	int64_t now_ms = clock_ms(CLOCK_BOOTTIME);
	struct pollfd ready = { .events = POLLIN };
	bool is_first = loop->ui->screen == SCREEN_OVERVIEW;
	int count;

	if (can_load(loop) && loader->pending == 0) {
		if (period != NULL)
			load_period(loop, period, now_ms);
		else if (loop->ui->screen == SCREEN_REQUESTS)
			load_latest(loop, now_ms);
		else if (is_first)
			load_results(loop, now_ms);
	}
	ready.fd = async_client_descriptor(loader->client);
	while (wait && loader->pending > 0) {
		count = poll(&ready, 1, is_first ? RESULTS_WAIT_MS : -1);
		if (count == 0 || (count < 0 && errno != EINTR))
			break;
		loop_apply_requests(loop);
	}
}

const char *
loop_describe_gap(const struct ui_data *data, const json_t *body)
{
	if (!json_is_array(json_object_get(body, "requests")))
		return "droverd did not provide the requests";
	/* A single node lists itself as missing while its database lags. */
	if (json_array_size(json_object_get(body, "missing")) > 0)
		return data_has_others(data) ?
		    "the requests of some nodes are missing" :
		    "some requests may be missing";
	return json_get_flag(body, "more") ?
	    "earlier requests are omitted; choose a shorter period" : NULL;
}

/* Returns false if droverd did not provide the requests. */
static bool
add_response(struct loop *loop, const struct async_response *response,
    const char **gap)
{
	json_t *body = response->fault != CLIENT_OK ? NULL :
	    json_loadb(response->response.body, response->response.length, 0,
	    NULL);
	const json_t *rows = json_object_get(body, "requests");
	bool is_valid = json_is_array(rows);

	for (size_t i = 0; i < json_array_size(rows); i++)
		(void)request_list_add(&loop->requests.received,
		    json_array_get(rows, i));
	*gap = loop_describe_gap(&loop->data, body);
	json_decref(body);
	return is_valid;
}

void
loop_apply_requests(struct loop *loop)
{
	struct request_loader *loader = &loop->requests;
	struct async_response response;
	const char *gap;

	while (async_client_receive(loader->client, &response)) {
		loader->is_loaded &= add_response(loop, &response, &gap);
		if (loader->period[0] != '\0')
			loop->ui->timeline.requests_gap = gap;
		response_release(&response.response);
		if (--loader->pending > 0)
			continue;
		/* The rows stay as they are while the screen is frozen. */
		loader->is_loaded &= !loop->ui->frozen;
		if (loader->is_loaded)
			data_add_history(&loop->data, &loader->received,
			    loader->replaces);
		request_list_free(&loader->received);
		loop->stale = true;
	}
}
