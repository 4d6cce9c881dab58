/* Load the history of requests for the Requests screen. */
#include <errno.h>
#include <poll.h>

#include "input/loop_parts.h"
#include "lib/clock.h"

#define TIMEOUT_MS	15000
#define REFRESH_MS	2000
/* After a longer pause, the target "latest" would leave a gap. */
#define RELOAD_MS	10000
#define REQUESTS_MAX	1500

/* Older failures are loaded too, because a user looks for those. */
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
is_wanted(const struct loop *loop)
{
	return loop->ui->screen == SCREEN_REQUESTS && loop->place != NULL &&
	    !loop->ui->replay.active && !loop->ui->frozen &&
	    loop->data.attached && !loop->data.lost &&
	    loop->data.liveness != DROVER_WRITER_HUNG &&
	    !loop->source->image;
}

void
loop_load_requests(struct loop *loop, bool wait)
{
	struct request_loader *loader = &loop->requests;
	int64_t now_ms = clock_ms(CLOCK_BOOTTIME);
	struct pollfd ready = { .events = POLLIN };

	if (is_wanted(loop) && loader->pending == 0 &&
	    (loader->asked_ms == 0 ||
	    now_ms - loader->asked_ms >= REFRESH_MS)) {
		loader->replaces = !loader->is_loaded ||
		    now_ms - loader->asked_ms > RELOAD_MS ||
		    loop->data.history.count > REQUESTS_MAX;
		loader->asked_ms = now_ms;
		loader->is_loaded = true;
		send_targets(loop, loader->replaces ? everything : latest);
	}
	ready.fd = async_client_descriptor(loader->client);
	while (wait && loader->pending > 0 &&
	    (poll(&ready, 1, -1) >= 0 || errno == EINTR))
		loop_apply_requests(loop);
}

/* Returns false for a failure, such as the refusal of an older droverd. */
static bool
add_response(struct request_list *list, const struct async_response *response)
{
	json_t *body = response->fault != CLIENT_OK ? NULL :
	    json_loadb(response->response.body, response->response.length, 0,
	    NULL);
	const json_t *rows = json_object_get(body, "requests");
	bool is_valid = json_is_array(rows);

	for (size_t i = 0; i < json_array_size(rows); i++)
		(void)request_list_add(list, json_array_get(rows, i));
	json_decref(body);
	return is_valid;
}

void
loop_apply_requests(struct loop *loop)
{
	struct request_loader *loader = &loop->requests;
	struct async_response response;

	while (async_client_receive(loader->client, &response)) {
		loader->is_loaded &= add_response(&loader->received, &response);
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
