/* What a runner's task adds to the record of its request. */
#include "capture_stage.h"

static void
a_task_adds_its_details(void)
{
	struct request_report request, *task;

	start(SERVER_LOG_FOLLOWED);
	request = make_request("tiny", 3000);
	request.is_estimated = true;
	send_entry(&request, false);
	task = end_task(&request);
	task->load_ms = 700;
	task->is_truncated = true;
	task->sent_tokens = 9000;
	task->kept_tokens = 900;
	CU_ASSERT(has_counted(1) && last.source == SOURCE_CAPTURE);
	CU_ASSERT(last.is_truncated && last.load_ms == 700);
	CU_ASSERT(last.prompt_tokens == 900 && !last.is_estimated);
	CU_ASSERT_EQUAL(counts.requests[0].ttft, 40);
	/* Each task could belong to either request. */
	for (int i = 0; i < 2; i++) {
		request = make_request("tiny", 3000);
		request.is_estimated = true;
		send_entry(&request, false);
		(void)end_task(&request);
	}
	CU_ASSERT(has_counted(3));
	CU_ASSERT(last.prompt_tokens == 7 && last.is_estimated);
	finish();
}

/* The runner keeps the name of the model that was requested first. */
static void
a_copy_of_a_model_gets_its_task(void)
{
	struct request_report request;

	for (uint32_t blob = 7; blob <= 8; blob++) {
		models[0].blob = 7;
		models[1].blob = blob;
		start(SERVER_LOG_FOLLOWED);
		request = make_request("other", 3000);
		request.is_estimated = true;
		send_entry(&request, false);
		COPY(end_task(&request)->model, "tiny:latest");
		CU_ASSERT(has_counted(1) && last.is_estimated == (blob != 7));
		CU_ASSERT_STRING_EQUAL(last.model, "other:latest");
		finish();
	}
	models[0].blob = models[1].blob = 0;
}

static void
an_older_log_adds_a_truncation(void)
{
	struct request_report request, *record;

	start(SERVER_LOG_FOLLOWED);
	request = make_request("tiny", 3000);
	send_entry(&request, false);
	record = log_request(&request);
	record->is_truncated = true;
	record->sent_tokens = 9000;
	record->kept_tokens = 7;
	CU_ASSERT(has_counted(1) && last.source == SOURCE_CAPTURE);
	CU_ASSERT(last.is_truncated && last.sent_tokens == 9000);
	finish();
}

/* The client has had 20 tokens, and then nothing during a long tool call. */
static void
the_runner_shows_held_tokens(void)
{
	const struct direct_running *first = counts.running;

	start(SERVER_LOG_FOLLOWED);
	running[running_count++] = make_request("tiny", 100);
	log_task(&running[0])->output_tokens = 800;
	advance(2);
	running[running_count++] = make_waiting("tiny");
	running[1].started_ns += 500 * NS_PER_MS;
	advance(3);
	CU_ASSERT_FATAL(counts.running_count == 2);
	CU_ASSERT(first[0].row.tokens == 800);
	CU_ASSERT(first[0].progress.phase == DROVER_REQUEST_PHASE_WRITING);
	CU_ASSERT(first[1].progress.phase == DROVER_REQUEST_PHASE_WAITING);
	CU_ASSERT_STRING_EQUAL(first[1].progress.behind, first[0].row.id);
	/* With a free slot, the server may be preparing its prompt. */
	status.value[BACKEND_METRIC_slots_total] = 2;
	advance(1);
	CU_ASSERT(first[1].progress.phase == DROVER_REQUEST_PHASE_UNKNOWN);
	status.value[BACKEND_METRIC_slots_total] = 1;
	finish();
}

static void
arriving_together_proves_no_order(void)
{
	const struct direct_running *first = counts.running;
	struct request_report unlisted;

	start(SERVER_LOG_FOLLOWED);
	unlisted = make_waiting("tiny");
	COPY(log_task(&unlisted)->model, "tiny:latest");
	advance(2);
	running[running_count++] = make_waiting("tiny");
	running[running_count++] = make_waiting("tiny");
	running[1].started_ns += NS_PER_MS;
	advance(3);
	CU_ASSERT_FATAL(counts.running_count == 2);
	for (int i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(first[i].progress.phase,
		    DROVER_REQUEST_PHASE_WAITING);
		CU_ASSERT_STRING_EQUAL(first[i].progress.behind, "");
		CU_ASSERT(isnan(first[i].progress.ahead));
	}
	/* Only the server's choice shows which of them is behind the other. */
	running[1].first_token_ms = running[1].output_tokens = 20;
	advance(1);
	CU_ASSERT_STRING_EQUAL(first[0].progress.behind, first[1].row.id);
	finish();
}

static bool
routed_waits_after(int seconds)
{
	advance(seconds);
	counts.routed_count = 0;
	for (size_t i = 0; i < watch.join.routed_count; i++)
		direct_counts_add_routed(&counts, &watch.join.routed[i]);
	return counts.routed_count == 1 &&
	    strcmp(counts.routed[0].id, routed_row->id) == 0 &&
	    counts.routed[0].phase == DROVER_REQUEST_PHASE_WAITING &&
	    isnan(counts.routed[0].ahead);
}

static void
route_request(const char *endpoint, const char *model)
{
	static struct drover_request_row row;

	row = (struct drover_request_row){ .given = WALL_NS };
	str_setf(row.id, sizeof(row.id), "n1-%d", (int)++next_id);
	COPY(row.endpoint, endpoint);
	COPY(row.model, model);
	routed_row = &row;
}

static void
a_routed_request_waits_behind_a_task(void)
{
	struct request_report direct;

	start(SERVER_LOG_FOLLOWED);
	input.has_consent = false;
	advance(5);
	direct = make_waiting("tiny");
	COPY(log_task(&direct)->model, "tiny:latest");
	advance(2);
	/* Another model needs the memory, unless it may have been loaded. */
	models[1].state = DROVER_MODEL_STATE_STORED;
	route_request("/api/chat", "other:latest");
	CU_ASSERT_TRUE(routed_waits_after(3));
	log_watch.status.launched_ms = WALL_NS / NS_PER_MS;
	CU_ASSERT_FALSE(routed_waits_after(1));
	log_watch.status.launched_ms = 0;
	models[1].state = DROVER_MODEL_STATE_LOADED;
	/* The task proves nothing about these requests. */
	CU_ASSERT_FALSE(routed_waits_after(1));
	route_request("/api/chat", "absent:latest");
	CU_ASSERT_FALSE(routed_waits_after(3));
	route_request("/api/embed", "tiny:latest");
	CU_ASSERT_FALSE(routed_waits_after(3));
	route_request("/api/pull", "tiny:latest");
	CU_ASSERT_FALSE(routed_waits_after(3));
	route_request("/api/chat", "tiny:latest");
	CU_ASSERT_FALSE(routed_waits_after(1));
	CU_ASSERT_TRUE(routed_waits_after(1));
	status.value[BACKEND_METRIC_slots_total] = 2;
	CU_ASSERT_FALSE(routed_waits_after(1));
	status.value[BACKEND_METRIC_slots_total] = 1;
	CU_ASSERT_TRUE(routed_waits_after(1));
	/* A later task may be its own, and may end before the row does. */
	direct = make_waiting("tiny");
	COPY(log_task(&direct)->model, "tiny:latest");
	CU_ASSERT_FALSE(routed_waits_after(1));
	log_watch.running.count--;
	CU_ASSERT_FALSE(routed_waits_after(2));
	routed_row = NULL;
	finish();
}

static void
a_cloud_model_waits_for_no_memory(void)
{
	start(SERVER_LOG_FOLLOWED);
	running[running_count++] = make_request("tiny", 100);
	COPY(log_task(&running[0])->model, "tiny:latest");
	advance(2);
	models[1].state = DROVER_MODEL_STATE_STORED;
	route_request("/api/chat", "other:latest");
	CU_ASSERT_TRUE(routed_waits_after(3));
	models[1].elsewhere = true;
	CU_ASSERT_FALSE(routed_waits_after(1));
	models[1].elsewhere = false;
	models[1].state = DROVER_MODEL_STATE_LOADED;
	routed_row = NULL;
	finish();
}

static void
progress_needs_a_single_owner(void)
{
	start(SERVER_LOG_FOLLOWED);
	running[running_count++] = make_waiting("tiny");
	(void)log_task(&running[0]);
	advance(1);
	CU_ASSERT_FATAL(counts.running_count == 1);
	CU_ASSERT_EQUAL(counts.running[0].progress.prompt_read, 50);
	CU_ASSERT_STRING_EQUAL(counts.running[0].progress.program, "chat");
	CU_ASSERT_STRING_EQUAL(counts.running[0].row.key, "10.0.0.9");
	/* Two other requests start together, and one of them gets a task. */
	running_count = log_watch.running.count = 0;
	running[running_count++] = make_waiting("tiny");
	running[running_count++] = make_waiting("tiny");
	(void)log_task(&running[0]);
	advance(1);
	CU_ASSERT_FATAL(counts.running_count == 2);
	CU_ASSERT(isnan(counts.running[0].progress.prompt_read));
	CU_ASSERT(isnan(counts.running[1].progress.prompt_read));
	finish();
}

static void
only_a_task_can_stall(void)
{
	const struct logged_work *work = &entry.waiting.models[0].logged;
	struct request_report retry;

	start(SERVER_LOG_FOLLOWED);
	serve(1);
	running[running_count++] = make_waiting("tiny");
	advance(300);
	CU_ASSERT(!entry.waiting.has_stalled && work->requests == 0);
	log_task(&running[0])->speed = 10;
	advance(10);
	CU_ASSERT(entry.waiting.has_stalled && work->requests == 1);
	/* A retry that the engine never begins does not show a recovery. */
	running_count = log_watch.running.count = 0;
	retry = make_waiting("tiny");
	retry.result = REPORT_CANCELLED;
	send_entry(&retry, false);
	advance(10);
	CU_ASSERT(ended[SOURCE_CAPTURE] == 2 && work->requests == 1);
	finish();
}

static bool has_neighbour;

/* Log a request of 3 s and its task of 1 s, and return the request's load. */
static double
charge_load(bool is_read, double request_ms, double task_ms)
{
	struct request_report request, *task;

	start(SERVER_LOG_FOLLOWED);
	input.has_consent = is_read;
	advance(5);
	request = make_request("tiny", 3000);
	request.load_ms = request_ms;
	if (has_neighbour) {
		running[running_count++] = request;
		running[running_count++] = make_request("other", 5000);
		advance(1);
		running_count = 0;
	}
	task = end_task(&request);
	task->started_ns = task->ended_ns - NS_PER_S;
	task->duration_ms = task->generation_ms = 1000;
	task->load_ms = task_ms;
	if (is_read)
		send_entry(&request, false);
	else
		log_request(&request)->load_ms = request_ms;
	advance(12);
	CU_ASSERT(counts.requests[0].tokens == 20);
	finish();
	return last.load_ms;
}

static void
only_a_load_counts_as_loading(void)
{
	/* The runner's figure omits what precedes its start. */
	CU_ASSERT_EQUAL(charge_load(true, 2000, 260), 2000);
	/* Ollama's figure includes the wait for another model to finish. */
	has_neighbour = true;
	CU_ASSERT_EQUAL(charge_load(true, 2000, 260), 260);
	has_neighbour = false;
	/* The request has arrived during the load. */
	CU_ASSERT_EQUAL(charge_load(false, 0, 5000), 1998);
	/* A later request has had the runner's first task. */
	CU_ASSERT(isnan(charge_load(false, 1200, 0)) && isnan(last.wait_ms));
	CU_ASSERT_EQUAL(charge_load(false, 2500, 0), 0);
}

static void
a_held_request_soon_stops(void)
{
	char id[sizeof(counts.requests[0].id)];
	struct request_report request;

	start(SERVER_LOG_FOLLOWED);
	log_watch.log.has_tokens = true;
	request = make_request("tiny", 3000);
	request.speed = 25;
	send_entry(&request, true);
	advance(1);
	CU_ASSERT_FATAL(counts.running_count == 1);
	COPY(id, counts.running[0].row.id);
	request.ended_ns = WALL_NS + 100 * NS_PER_MS;
	send_entry(&request, false);
	advance(1);
	CU_ASSERT_FATAL(counts.running_count == 1);
	CU_ASSERT(isnan(counts.running[0].progress.speed));
	CU_ASSERT_PTR_NOT_NULL(strstr(counts.running[0].row.why, "has ended"));
	advance(2);
	CU_ASSERT(counts.running_count == 0 && ended[SOURCE_CAPTURE] == 0);
	/* It keeps its ID, and its tokens are counted once. */
	CU_ASSERT(has_counted(1));
	CU_ASSERT_STRING_EQUAL(counts.requests[0].id, id);
	finish();
}

static void
a_possible_wait_is_admitted(void)
{
	struct request_report request;

	start(SERVER_LOG_FOLLOWED);
	input.has_consent = log_watch.is_ollama = false;
	advance(5);
	request = make_request("tiny", 500);
	request.started_ns -= 500 * NS_PER_MS;
	request.ended_ns -= 500 * NS_PER_MS;
	(void)end_task(&request);
	advance(1);
	CU_ASSERT(last.kind == REPORT_OF_REQUEST && last.reason == NULL);
	request = make_request("tiny", 1500);
	(void)end_task(&request);
	advance(1);
	CU_ASSERT_PTR_NOT_NULL(last.reason);
	advance(29);
	request = make_request("tiny", 30000);
	(void)end_task(&request);
	advance(1);
	CU_ASSERT(last.id == 1000 + request.id && last.reason != NULL);
	finish();
}

static const struct suite_test tests[] = {
	{ "a task adds its details", a_task_adds_its_details },
	{ "a copy of a model gets its task", a_copy_of_a_model_gets_its_task },
	{ "an older log adds a truncation", an_older_log_adds_a_truncation },
	{ "the runner shows held tokens", the_runner_shows_held_tokens },
	{ "arriving together proves no order",
	    arriving_together_proves_no_order },
	{ "a routed request waits behind a task",
	    a_routed_request_waits_behind_a_task },
	{ "a cloud model waits for no memory",
	    a_cloud_model_waits_for_no_memory },
	{ "progress needs a single owner", progress_needs_a_single_owner },
	{ "only a task can stall", only_a_task_can_stall },
	{ "only a load counts as loading", only_a_load_counts_as_loading },
	{ "a held request soon stops running", a_held_request_soon_stops },
	{ "a possible wait is admitted", a_possible_wait_is_admitted },
};

SUITE_MAIN("capture-tasks", tests)
