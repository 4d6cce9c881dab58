/* Test which observations become differences, and which a fault shows. */
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/changes/change_watch.h"
#include "core/publish/fault_differences.h"
#include "lib/str.h"
#include "lib/util.h"
#include "shm/writer.h"
#include "tests/unit/suite.h"

#define HOUR_NS	(3600 * NS_PER_S)

static struct facts facts;
static struct table_image models;
static struct drover_request_row request;
static const struct fact_subject server = { .target = "n1/one" };
static const struct fact_subject model = { .target = "n1/one", .model = "a" };
static const struct fact_subject machine = { .target = "n1", .detail = "game" };
static struct backend_entry entry = { .published = true };
static struct drover_node_row node = { .name = "n1", .cpus = 4 };
static const char *blamed = "";
static int marks;

static void
count_mark(void *context, enum event_id id, const char *object,
    const char *text)
{
	(void)context;
	(void)text;
	marks += id == EVENT_SERVER_CHANGED &&
	    strcmp(object, "backend/one") == 0;
}

static void
init_image(struct table_image *image, uint32_t table)
{
	table_image_free(image);
	table_image_init(image, table, &segment_core_schema.tables[table]);
}

static void
begin(void)
{
	static const struct event_sink sink = { .emit = count_mark };

	setenv("TZ", "UTC", 1);
	facts_free(&facts);
	facts_init(&facts, NULL);
	facts.now_ns = 480000 * HOUR_NS;
	facts.sink = &sink;
	marks = 0;
	init_image(&models, DROVER_TABLE_MODEL);
	(void)table_image_name(&models, "a",
	    &(struct drover_model_row){ .name = "a" });
	(void)table_image_name(&models, "b",
	    &(struct drover_model_row){ .name = "b" });
	request = (struct drover_request_row){ .node = "n1", .backend = "one",
		.backend_node = "n1", .model = "a", .key = "10.0.0.2",
		.program = "curl", .endpoint = "/api/chat", .status = 200,
		.state = DROVER_REQUEST_STATE_DONE, .tools = DROVER_SUPPORT_NO,
		.empty = DROVER_SUPPORT_NO, .prompt_tokens = 1000,
		.cached_tokens = 900, .tokens = 100, .generation_time = 2000 };
}

static void
send_requests(int count)
{
	while (count-- > 0) {
		request.started = facts.now_ns += 10 * NS_PER_S;
		change_watch_note_request(&facts, &request, &models);
	}
}

static void
sample(enum fact_id id, const struct fact_subject *subject, double amount,
    int count)
{
	while (count-- > 0)
		facts_note_amount(&facts, id, subject, amount);
}

static void
restart(void)
{
	json_t *saved = facts_to_json(&facts);
	char *text = json_dumps(saved, 0);
	int64_t now_ns = facts.now_ns;

	json_decref(saved);
	facts_free(&facts);
	saved = json_loads(text, 0, NULL);
	facts_init(&facts, saved);
	facts.now_ns = now_ns;
	json_decref(saved);
	free(text);
}

static void
check_text(const char *text, const char *expected)
{
	if (strcmp(text, expected) != 0)
		printf("expected: %s\n     got: %s\n", expected, text);
	CU_ASSERT_STRING_EQUAL(text, expected);
}

static void
expect(const char *expected)
{
	char text[2048] = "";

	for (size_t i = 0; i < facts.count; i++)
		str_add(text, sizeof(text), "%s%s", i > 0 ? "; " : "",
		    facts.differences[i].text);
	check_text(text, expected);
}

static void
expect_on_fault(const char *target, const char *device, const char *expected)
{
	struct drover_fault_row fault = { .node = "n1", .since = facts.now_ns };
	struct table_image image = { 0 };
	char key[24];

	init_image(&image, DROVER_TABLE_DIFFERENCE);
	for (size_t i = 0; i < facts.count; i++) {
		str_setf(key, sizeof(key), "%zu", i);
		(void)table_image_name(&image, key, &facts.differences[i]);
	}
	str_set(fault.target, sizeof(fault.target), target);
	str_set(fault.device, sizeof(fault.device), device);
	str_set(fault.change, sizeof(fault.change), blamed);
	fault_differences_fill(&fault, &image, facts.now_ns);
	check_text(fault.differences, expected);
	table_image_free(&image);
}

static void
values_are_compared_with_the_last_that_served(void)
{
	begin();
	facts_note_text(&facts, FACT_VERSION, &server, "1");
	facts_note_text(&facts, FACT_VERSION, &server, "");
	expect("");
	facts_note_text(&facts, FACT_VERSION, &server, "2");
	CU_ASSERT_EQUAL(marks, 1);
	restart();
	facts_note_text(&facts, FACT_VERSION, &server, "3");
	expect("the version changed from 1 to 3");
	facts_note_text(&facts, FACT_VERSION, &server, "1");
	expect("");
	facts_note_text(&facts, FACT_VERSION, &server, "2");
	send_requests(1);
	facts_note_text(&facts, FACT_VERSION, &server, "1");
	expect("the version changed from 1 to 2; "
	    "the version changed from 2 to 1");
	facts.now_ns += 25 * HOUR_NS;
	facts_expire(&facts);
	expect("the version changed from 2 to 1");
}

static void
list_models(const char *text)
{
	json_t *names = json_loads(text, 0, NULL);

	facts_note_models(&facts, "n1/one", names);
	json_decref(names);
}

static void
models_come_and_go(void)
{
	begin();
	list_models("{\"a\": true, \"b\": true}");
	expect("");
	restart();
	list_models("{\"a\": true, \"c\": true}");
	expect("c appeared in the list of models; "
	    "b disappeared from the list of models");
	list_models("{\"a\": true, \"b\": true, \"c\": true}");
	expect("c appeared in the list of models");
}

static void
amounts_differ_only_outside_their_range(void)
{
	begin();
	sample(FACT_MEMORY, &machine, 90, 10);
	sample(FACT_MEMORY, &machine, 20, 10);
	sample(FACT_MEMORY, &machine, 1, 2);
	sample(FACT_MEMORY, &machine, NAN, 5);
	sample(FACT_MEMORY, &machine, 20, 1);
	sample(FACT_GPU_HOLDERS, &machine, 0, 10);
	sample(FACT_GPU_HOLDERS, &machine, 0x1p28, 10);
	sample(FACT_GPU_SHARE, &model, 100, 10);
	expect("");
	restart();
	sample(FACT_GPU_HOLDERS, &machine, 0x1p33, 10);
	sample(FACT_GPU_SHARE, &model, 62, 10);
	expect("the GPU memory of other programs, such as game, rose from a "
	    "usual 256 MiB or less to 8.0 GiB; the share of a on the GPU fell "
	    "from a usual 100% to 62%");
}

static void
three_requests_make_a_difference(void)
{
	begin();
	request.cached_tokens = 0;
	send_requests(1);
	request.cached_tokens = 900;
	send_requests(4);
	request.cached_tokens = 0;
	request.empty = DROVER_SUPPORT_YES;
	request.finish = DROVER_REQUEST_FINISH_LIMIT;
	request.asked_tokens = 256;
	send_requests(2);
	expect("");
	send_requests(9);
	expect("curl (10.0.0.2) began to send a limit of 256 tokens instead "
	    "of no limit, context size or tools; three answers in a row to "
	    "curl (10.0.0.2) were empty, and ended at the token limit; the "
	    "cached share of the prompts of curl (10.0.0.2) for a fell from "
	    "a usual 90% or more to 0%");
	CU_ASSERT_EQUAL(facts.differences[0].served, 0);
	CU_ASSERT_EQUAL(marks, 0);
}

static void
every_setting_is_marked(void)
{
	begin();
	facts_note_change(&facts, FACT_SETTING, "n1/one", "A was added", 0);
	facts_note_change(&facts, FACT_OTHER, "n1/one", "B was added", 0);
	CU_ASSERT_EQUAL(marks, 2);
}

static void
passing_choice_is_withdrawn(void)
{
	begin();
	send_requests(9);
	request.model[0] = 'b';
	send_requests(3);
	expect("curl (10.0.0.2) began to request b instead of a");
	request.model[0] = 'a';
	send_requests(1);
	expect("");
}

static void
unlisted_names_are_not_repeated(void)
{
	begin();
	send_requests(5);
	str_set(request.model, sizeof(request.model), "my secret");
	str_set(request.endpoint, sizeof(request.endpoint), "/secret");
	request.status = 404;
	request.state = DROVER_REQUEST_STATE_REFUSED;
	send_requests(5);
	expect("");
}

static double
draw_factor(unsigned int *seed)
{
	double sum = 0;

	for (int i = 0; i < 12; i++)
		sum += rand_r(seed) / (double)RAND_MAX;
	return exp(sum - 6);
}

/* Each client has two models, and sizes that vary by a factor of about 50. */
static void
steady_clients_show_nothing(void)
{
	for (unsigned int client = 1; client <= 20; client++) {
		unsigned int seed = client;

		begin();
		for (int i = 0; i < 1000; i++) {
			request.model[0] = i % 8 < 3 ? 'a' : 'b';
			request.prompt_tokens = ceil(800 * draw_factor(&seed));
			request.cached_tokens = i % 3 == 0 ? 0 :
			    floor(request.prompt_tokens * 0.8);
			request.tokens = ceil(200 * draw_factor(&seed));
			request.generation_time = request.tokens *
			    (20 + rand_r(&seed) % 10);
			send_requests(1);
		}
		expect("");
	}
}

static void
faults_show_the_three_most_relevant(void)
{
	begin();
	facts_note_change(&facts, FACT_SETTING, "n1/one", "old", facts.now_ns);
	send_requests(1);
	facts.now_ns += 2 * HOUR_NS - 10 * NS_PER_S;
	expect_on_fault("n1/one", "", "");
	facts_note_change(&facts, FACT_OWN, "n1/one", "A", facts.now_ns);
	facts_note_change(&facts, FACT_OTHER, "n1/one", "B", facts.now_ns);
	facts_note_change(&facts, FACT_OTHER, "n1/one", "B", facts.now_ns);
	facts_note_change(&facts, FACT_OWNER, "n1/two", "C", facts.now_ns);
	facts_note_change(&facts, FACT_OWNER, "n2/one", "D", facts.now_ns);
	facts_note_text(&facts, FACT_DIGEST, &model, "1");
	facts_note_text(&facts, FACT_DIGEST, &model, "2");
	expect_on_fault("n1/one", "a", "the digest of a changed from 1 to 2 "
	    "(noticed at 02:00 UTC); B (at 02:00 UTC); A by drover (at 02:00 "
	    "UTC)");
	/* Nothing has been served since, so the age does not matter. */
	facts.now_ns += 5 * HOUR_NS;
	expect_on_fault("n1", "b", "n1/two: C (at 02:00 UTC); n1/one: B (at "
	    "02:00 UTC); n1/one: A by drover (at 02:00 UTC)");

	/* A blamed change is not repeated. */
	blamed = "C at 02:00 UTC";
	expect_on_fault("n1/two", "", "");
	blamed = "";

	/* A later change that has served a client is no part of the fault. */
	begin();
	facts.now_ns += HOUR_NS;
	facts_note_change(&facts, FACT_SETTING, "n1/one", "E", facts.now_ns);
	send_requests(1);
	facts.now_ns -= HOUR_NS;
	expect_on_fault("n1/one", "", "");
}

static void
clients_cannot_displace_a_server(void)
{
	begin();
	facts_note_text(&facts, FACT_VERSION, &server, "1");
	facts_note_change(&facts, FACT_SETTING, "n1/one", "kept", 0);
	for (int i = 0; i < 800; i++) {
		str_setf(request.key, sizeof(request.key), "%d", i);
		request.empty = DROVER_SUPPORT_NO;
		send_requests(i < 40 ? 5 : 1);
		request.empty = DROVER_SUPPORT_YES;
		send_requests(i < 40 ? 3 : 0);
	}
	CU_ASSERT_EQUAL(json_object_size(facts.known), FACTS_MAX);
	facts_note_text(&facts, FACT_VERSION, &server, "2");
	CU_ASSERT_EQUAL(facts.count, DIFFERENCES_MAX);
	check_text(facts.differences[0].text, "kept");
	check_text(facts.differences[DIFFERENCES_MAX - 1].text,
	    "the version changed from 1 to 2");
}

/* Let the module sample one server.  Returns the number of differences. */
static size_t
sample_server(struct backend_status *status)
{
	static struct table_image tables[DROVER_TABLES];
	static uv_loop_t loop = { .time = HOUR_MS };
	struct backends backends = { .statuses = status, .published = 1,
		.entries = &entry, .count = 1 };
	struct core_services core = { .name = "n1", .loop = &loop,
		.backends = &backends, .local_rows = tables };
	/* A busy thread keeps the module from saving the facts. */
	struct change_watch watch = { .core = &core, .facts = facts,
		.thread = { .mutex = PTHREAD_MUTEX_INITIALIZER,
		    .running = true } };

	for (uint32_t i = 0; i < DROVER_TABLES; i++)
		init_image(&tables[i], i);
	table_image_begin(&tables[DROVER_TABLE_NODE]);
	(void)table_image_name(&tables[DROVER_TABLE_NODE], "n1", &node);
	table_image_end(&tables[DROVER_TABLE_NODE], NULL, NULL);
	change_watch_module.sample(&watch);
	facts = watch.facts;
	json_decref(watch.runners);
	return facts.count;
}

/* The server's CPU use is in percent of one of four CPUs. */
static void
sample_cpu(double busy, double own, double requests)
{
	struct backend_status status = { .name = "one", .listens = true,
		.work_percent = NAN,
		.value[BACKEND_METRIC_in_flight] = requests };

	entry.report.percent = own;
	node.cpu_busy = busy;
	for (int i = 0; i < 3; i++)
		(void)sample_server(&status);
	node.cpu_busy = 0;
}

static void
a_saturated_cpu_is_listed_while_it_lasts(void)
{
	begin();
	sample_cpu(100, 380, 1);
	sample_cpu(70, 0, 1);
	sample_cpu(100, 0, 0);
	sample_cpu(100, NAN, 1);
	expect("");
	for (int i = 0; i < 2; i++) {
		sample_cpu(100, 100, 1);
		sample_cpu(100, 0, 0);
		sample_cpu(100, 80, 1);
		expect("the CPU became saturated, and other programs used 75% "
		    "of it");
		sample_cpu(20, 0, 0);
		expect("");
	}
}

static void
denied_access_removes_no_model(void)
{
	struct backend_model listed = { .name = "a" };
	struct backend_status status = { .name = "one", .models = &listed,
		.model_count = 1, .state = DROVER_BACKEND_STATE_UP };

	begin();
	CU_ASSERT_EQUAL(sample_server(&status), 0);
	status.model_count = 0;
	status.wants_key = true;
	CU_ASSERT_EQUAL(sample_server(&status), 0);
	status.wants_key = false;
	CU_ASSERT_EQUAL(sample_server(&status), 1);
}

/* Sample a shell that has a runner's arguments, and waits for its input. */
static void
sample_runner(struct backend_status *status, char *slots, char *port)
{
	char *argv[] = { "sh", "-c", "echo; read x", "--port", port, "-np",
		slots, "--no-mmap", "--api-key", "secret", "-ngl", "-1", NULL };
	int link[2];
	char byte;

	CU_ASSERT_FATAL(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0,
	    link) == 0);
	entry.work.members[0] = (struct work_member){ .pid = fork(),
		.program = { .role = PROGRAM_RUNNER, .blob = 7 } };
	if (entry.work.members[0].pid == 0) {
		(void)dup2(link[1], STDIN_FILENO);
		(void)dup2(link[1], STDOUT_FILENO);
		execv("/bin/sh", argv);
		_exit(1);
	}
	close(link[1]);
	CU_ASSERT_EQUAL(read(link[0], &byte, 1), 1);
	entry.work.count = 1;
	for (int i = 0; i < 5; i++)
		(void)sample_server(status);
	entry.work.count = 0;
	close(link[0]);
	(void)waitpid(entry.work.members[0].pid, NULL, 0);
}

static void
options_of_runners_are_compared(void)
{
	struct backend_model loaded = { .name = "a", .blob = 7,
		.state = DROVER_MODEL_STATE_LOADED };
	struct backend_status status = { .name = "one", .models = &loaded,
		.model_count = 1, .state = DROVER_BACKEND_STATE_UP };

	begin();
	sample_runner(&status, "1", "4001");
	sample_runner(&status, "1", "4002");
	expect("");
	sample_runner(&status, "4", "4003");
	expect("the runner of a was started with -np 4 --no-mmap -ngl -1 "
	    "instead of -np 1 --no-mmap -ngl -1");
}

static const struct suite_test tests[] = {
	{ "every setting is marked", every_setting_is_marked },
	{ "a saturated CPU is listed while it lasts",
	    a_saturated_cpu_is_listed_while_it_lasts },
	{ "a passing choice is withdrawn", passing_choice_is_withdrawn },
	{ "options of runners are compared", options_of_runners_are_compared },
	{ "denied access removes no model", denied_access_removes_no_model },
	{ "values are compared with the last that served",
	    values_are_compared_with_the_last_that_served },
	{ "models come and go", models_come_and_go },
	{ "amounts differ only outside their range",
	    amounts_differ_only_outside_their_range },
	{ "three requests make a difference",
	    three_requests_make_a_difference },
	{ "unlisted names are not repeated", unlisted_names_are_not_repeated },
	{ "steady clients show nothing", steady_clients_show_nothing },
	{ "faults show the three most relevant",
	    faults_show_the_three_most_relevant },
	{ "clients cannot displace a server",
	    clients_cannot_displace_a_server },
};

SUITE_MAIN("core-changes", tests)
