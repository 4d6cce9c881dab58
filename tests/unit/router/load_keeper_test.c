/* Test the model loads that the router keeps open without a client. */
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "../suite.h"
#include "replica/name.h"
#include "router/engine/request.h"
#include "router/proxy/forward.h"
#include "router/upstream/upstream.h"
#include "worker_fixture.h"

static void
background_load_sends_full_name(void)
{
	static struct request request;
	static struct forward forward = { .request = &request,
		.ticket = &request.ticket };
	struct sockaddr_in address;
	int listener = bind_loopback(&address, true), server;
	struct config *config = make_config("");

	forward.worker = open_worker(config, 1, &address);
	config->router.silence_time_ms = 3600000;
	memset(request.model, 'x', sizeof(request.model) - 1);
	model_name_shorten(request.ticket.result.id, request.model);
	CU_ASSERT_TRUE(model_name_is_shortened(request.ticket.result.id));
	strcpy(request.ticket.result.node, "n1");
	strcpy(request.ticket.result.backend, "a");
	load_start(&forward);
	server = await_request(forward.worker, listener);
	CU_ASSERT_PTR_NOT_NULL(strstr(received, request.model));
	load_keeper_module.worker_stop(forward.worker);
	close_worker(forward.worker);
	config_free(config);
	close(server);
	close(listener);
}

static void
spellings_share_one_background_load(void)
{
	static struct request request = { .model = "m",
		.ticket.result = { .id = "m", .node = "n1", .backend = "a" } };
	static struct forward forward = { .request = &request,
		.ticket = &request.ticket };
	struct sockaddr_in address;
	int listener = bind_loopback(&address, true), server;
	struct config *config = make_config("");
	const void *first;

	forward.worker = open_worker(config, 1, &address);
	config->router.silence_time_ms = 3600000;
	load_start(&forward);
	server = await_request(forward.worker, listener);
	first = LIST_FIRST(&forward.worker->loads);
	CU_ASSERT_PTR_NOT_NULL(first);
	strcpy(request.model, "M:latest");
	load_start(&forward);
	CU_ASSERT_PTR_EQUAL(LIST_FIRST(&forward.worker->loads), first);
	load_keeper_module.worker_stop(forward.worker);
	close_worker(forward.worker);
	config_free(config);
	close(server);
	close(listener);
}

/* A stream whose client has left during the load. */
static struct kept_stream {
	struct config		*config;
	struct worker		*worker;
	struct upstream_request	*outgoing;
	int			 listener, server;
} kept;

static bool
is_kept(void)
{
	return load_keeper_module.worker_is_busy(kept.worker);
}

/* Send part of the response, and let the router read it. */
static void
deliver(const char *text)
{
	uv_loop_t *loop = &kept.worker->loop;

	/* Afterwards, only the text can wake the loop. */
	(void)uv_run(loop, UV_RUN_NOWAIT);
	send_text(kept.server, text);
	CU_ASSERT_EQUAL_FATAL(poll(&(struct pollfd){ .fd = uv_backend_fd(loop),
	    .events = POLLIN }, 1, 60000), 1);
	(void)uv_run(loop, UV_RUN_NOWAIT);
}

/* Set the loop's clock, which keeps that time until the loop runs again. */
static bool
is_kept_at(uint64_t now_ms)
{
	kept.worker->loop.time = now_ms;
	load_keeper_module.worker_tick(kept.worker);
	return is_kept();
}

/*
 * Abandon a request for a cold model, and send the head of its response.
 * Returns the loop time at which the head arrived.
 */
static uint64_t
begin_kept_response(void)
{
	static struct request request;
	struct sockaddr_in address;
	bool connected;

	kept.listener = bind_loopback(&address, true);
	kept.config = make_config("");
	kept.config->router.silence_time_ms = 3600000;
	kept.worker = open_worker(kept.config, 0, NULL);
	make_backends(&kept.worker->router->dispatch, 1, &address, false);
	request = (struct request){ .worker = kept.worker, .model = "m",
		.head = { .method = "POST", .target = "/", .path = "/" },
		.body.data = "", .dialect = DIALECT_OPENAI,
		.ticket.class = SCHEDULE_NORMAL };
	phase_run(&request, PHASE_SCHEDULE);
	kept.server = await_request(kept.worker, kept.listener);
	kept.outgoing = request.forward->outgoing;
	load_take_over(request.forward);
	forward_free(request.forward);
	CU_ASSERT_TRUE_FATAL(is_kept_at(uv_now(&kept.worker->loop) + 5000));

	deliver("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
	CU_ASSERT_TRUE_FATAL(is_kept());
	return uv_now(&kept.worker->loop) -
	    upstream_silent_ms(kept.outgoing, &connected);
}

static void
close_kept(void)
{
	load_keeper_module.worker_stop(kept.worker);
	upstream_sweep(kept.worker, true);
	close_worker(kept.worker);
	config_free(kept.config);
	close(kept.server);
	close(kept.listener);
}

static void
short_response_finishes_after_load(void)
{
	CU_ASSERT_TRUE_FATAL(is_kept_at(begin_kept_response() + 999));
	deliver("3\r\n{}\n\r\n0\r\n\r\n");
	CU_ASSERT_FALSE(is_kept());
	/* Only a connection whose response was complete is reused. */
	CU_ASSERT_EQUAL(kept.worker->kept_count, 1);
	close_kept();
}

static void
long_response_is_cut_after_one_second(void)
{
	uint64_t begun_ms = begin_kept_response();

	deliver("3\r\n{}\n\r\n");
	CU_ASSERT_TRUE(is_kept());
	CU_ASSERT_FALSE(is_kept_at(begun_ms + 1000));
	CU_ASSERT_EQUAL(poll(&(struct pollfd){ .fd = kept.server,
	    .events = POLLRDHUP }, 1, 60000), 1);
	close_kept();
}

static const struct suite_test tests[] = {
	{ "a short response finishes after the load",
	    short_response_finishes_after_load },
	{ "a long response is cut after one second",
	    long_response_is_cut_after_one_second },
	{ "two spellings of a model share one background load",
	    spellings_share_one_background_load },
	{ "a background load sends the full name of the model",
	    background_load_sends_full_name },
};

SUITE_MAIN("router-load_keeper", tests)
