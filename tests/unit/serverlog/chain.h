/*
 * The path from the lines of a log to the records of requests, in virtual time.
 * It stands in for the follower's loop and for the core's tick.
 */
#ifndef DROVER_TESTS_SERVERLOG_CHAIN_H
#define DROVER_TESTS_SERVERLOG_CHAIN_H

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/direct/request_join.h"
#include "lib/util.h"
#include "serverlog/log_splitter.h"
#include "tests/unit/suite.h"

#define CHAIN_START_MS	1000000
#define CHAIN_ROUND_MS	50
#define CHAIN_MAX	4096

static struct log_tracker tracker;
static struct log_splitter splitter;
static struct chain {
	int64_t			now_ms, read_ms;
	int			follower;
	struct backend_model	models[3];
	struct backend_status	status;
	struct log_watch	watch;
	struct log_watch_input	input;
	struct request_join	join;
	struct join_input	join_input;
	struct port_requests	port;
	struct replica_records	records;
	/* This is called in each round, before the tracker advances. */
	void			(*poll)(void);
} chain;
/* The requests and pulls so far, and the tasks that were counted alone. */
static struct request_report records[CHAIN_MAX], lone_tasks[CHAIN_MAX];
static size_t count, lone_count;

static inline void
send_report(json_t *report)
{
	char *text = json_dumps(report, JSON_COMPACT);

	CU_ASSERT_FATAL(strlen(text) < LOG_REPORT_BYTES);
	CU_ASSERT_FATAL(dprintf(chain.follower, "%s\n", text) > 0);
	free(text);
	json_decref(report);
}

static inline void
tick(void)
{
	const struct request_report *report;

	chain.input.now_ms = chain.now_ms;
	chain.input.own.now_ns = chain.now_ms * NS_PER_MS;
	chain.watch.reported_ms = chain.now_ms;
	chain.watch.expected_ms = 0;
	records_begin(&chain.records, &chain.status, chain.now_ms,
	    chain.input.own.now_ns);
	log_watch_update(&chain.watch, &chain.input);
	chain.join_input.is_followed =
	    chain.watch.log.state == SERVER_LOG_FOLLOWED;
	request_join_update(&chain.join, &chain.join_input);
	chain.status.value[BACKEND_METRIC_probes] += chain.join.wants_models;
	RECORD_EACH_ENDED(report, &chain.status)
		records[count++ % CHAIN_MAX] = *report;
	for (size_t i = 0; i < chain.join.pulls.count; i++)
		records[count++ % CHAIN_MAX] = chain.join.pulls.items[i];
	RECORD_EACH_TASK(report, &chain.status)
		if (report->stage == REQUEST_ENDED)
			lone_tasks[lone_count++ % CHAIN_MAX] = *report;
}

/* The core reads a socket that is nearly full at once. */
static inline void
send_entry(void *context, const struct log_entry *entry)
{
	static unsigned int unread;

	(void)context;
	send_report(log_wire_pack_entry(entry));
	if (++unread % 64 == 0)
		tick();
}

static inline void
send_status(void)
{
	struct log_entry running[LOG_RUNNING_MAX];
	size_t listed = log_tracker_list_running(&tracker, running);

	for (size_t i = 0; i < listed; i++)
		send_report(log_wire_pack_entry(&running[i]));
	send_report(log_wire_pack_status(&tracker.status));
}

/* Let time pass without a line. */
static inline void
pass(int64_t ms)
{
	int64_t end_ms = chain.now_ms + ms;

	while ((chain.now_ms += CHAIN_ROUND_MS - chain.now_ms %
	    CHAIN_ROUND_MS) <= end_ms) {
		if (chain.now_ms % 250 != 0 && !log_runners_need_haste(
		    &tracker.runners, &tracker.tasks, chain.now_ms))
			continue;
		if (chain.poll != NULL)
			chain.poll();
		log_tracker_advance(&tracker, tracker.now.ms + chain.now_ms -
		    chain.read_ms);
		if (chain.now_ms % 250 == 0)
			send_status();
		if (chain.now_ms % MS_PER_S == 0)
			tick();
	}
	chain.now_ms = end_ms;
}

static inline void
begin_follower(enum log_framing framing)
{
	int64_t now_ns = chain.now_ms * NS_PER_MS;

	tracker = (struct log_tracker){ .is_ollama = chain.watch.is_ollama,
		.slack_ms = 250, .emit = send_entry, .position.ns = now_ns,
		.status = { .source = 1, .position.ns = now_ns } };
	splitter = (struct log_splitter){ .framing = framing,
		.tracker = &tracker, .position.ns = now_ns };
}

static inline void
begin_server(enum drover_backend_kind kind, enum log_framing framing,
    int64_t now_ms)
{
	int ends[2];

	if (chain.now_ms != 0) {
		close(chain.follower);
		log_watch_close(&chain.watch);
		request_join_free(&chain.join);
		port_requests_free(&chain.port);
		records_free(&chain.records);
	}
	CU_ASSERT_FATAL(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0,
	    ends) == 0);
	chain = (struct chain){ .now_ms = now_ms, .read_ms = now_ms,
		.follower = ends[1],
		.models = { { .name = "a:latest", .blob = 0x01234567,
		    .state = DROVER_MODEL_STATE_LOADED },
		    { .name = "b:latest", .blob = 0xbbbbbbbb },
		    { .name = "c:latest", .blob = 0xcccccccc } },
		.status = { .kind = kind, .models = chain.models,
		    .model_count = 3, .state = DROVER_BACKEND_STATE_UP,
		    .mark.is_wanted = true },
		.watch = { .is_ollama = kind == DROVER_BACKEND_KIND_OLLAMA,
		    .stream = { .is_open = true, .socket = ends[0] } },
		.input = { .status = &chain.status, .poll_ms = 10000,
		    .runtime_directory = "/dev/null" },
		.join_input = { .records = &chain.records,
		    .status = &chain.status, .log = &chain.watch,
		    .port = &chain.port, .dead_model = "",
		    .exited_model = "" } };
	begin_follower(framing);
	count = lone_count = 0;
}

static inline void
begin(enum log_framing framing)
{
	begin_server(DROVER_BACKEND_KIND_OLLAMA, framing, CHAIN_START_MS);
}

static inline void
add_bytes(const char *bytes, size_t length)
{
	if (splitter.framing == LOG_FRAMING_FILE)
		splitter.position.ns = chain.now_ms * NS_PER_MS;
	log_splitter_add(&splitter, bytes, length);
	chain.read_ms = chain.now_ms;
}

static inline void
add(int64_t delay_ms, const char *text)
{
	pass(delay_ms);
	add_bytes(text, strlen(text));
}

/* Return the number of records once nothing is held back any more. */
static inline size_t
finish(void)
{
	pass(16000);
	return count;
}

#endif
