/* Check the filters of an incident export, and the limits of its file. */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "incident.h"
#include "lib/util.h"
#include "text/privacy.h"
#include "shm/schema.h"
#include "tests/unit/suite.h"

#define LONG_NODE	"gpuworkstationrack12slot3"

static struct drover_request_row request;

static void
collect(const char *table, const char *column, const char *name)
{
	char text[INCIDENT_TEXT_BYTES];

	snprintf(text, sizeof(text), "%s", name);
	scrub_collect(table, column, NULL, text);
}

static void
becomes(const char *table, const char *column, const char *from,
    const char *expected)
{
	char text[INCIDENT_TEXT_BYTES];

	snprintf(text, sizeof(text), "%s", from);
	snprintf(request.why, sizeof(request.why), "%s", from);
	scrub_filter(table, column, &request, text);
	if (strcmp(text, expected) != 0)
		printf("\"%s\" became \"%s\"\n", from, text);
	CU_ASSERT_STRING_EQUAL(text, expected);
}

static void
address_is_no_key(void)
{
	scrub_begin(true);
	collect("usage", "key", "127.0.0.1");
	collect("usage", "key", "::1");
	becomes("fault", "text", "connection to 127.0.0.1:11434 refused",
	    "connection to address1:11434 refused");
	becomes("usage", "key", "127.0.0.1", "address1");
	becomes("usage", "key", "::1", "address2");
}

static void
programs_are_anonymous(void)
{
	static const char *const cases[][2] = {
		{ "memory is full; Web Content (pid 7) has grown to 9 GiB",
		    "memory is full; program1 (pid 7) has grown to 9 GiB" },
		{ "the OOM killer killed node (pid 8) on this node",
		    "the OOM killer killed program2 (pid 8) on this node" },
		{ "the largest user is tmux: server (pid 9) with 1 GiB",
		    "the largest user is program3 (pid 9) with 1 GiB" },
		{ "the largest user is miner", "the largest user is program4" },
		{ "the backend quokka (pid 3) holds 1 GiB",
		    "the backend backend1 (pid 3) holds 1 GiB" },
		{ "10.0.0.1 (my-agent) sent 3 requests (all)",
		    "address1 (program5) sent 3 requests (all)" },
		{ "sent by my-agent from a container or VM",
		    "sent by program5 from a container or VM" },
		{ "sent by quokka-payroll", "sent by program6" },
		{ "user1 (payroll) sent 3", "user1 (program7) sent 3" },
		{ "port 80 is held by Acme Payroll (pid 4)",
		    "port 80 is held program8 (pid 4)" },
		{ "it is slowed by tax: 2027 (pid 5)",
		    "it is slowed program9 (pid 5)" },
		{ "a text is cut; Web Cont", "a text is cut; program1" },
		{ "a text is cut; it is whole", "a text is cut; it is whole" },
	};

	scrub_begin(true);
	collect("backend", "name", "quokka");
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		becomes("fault", "text", cases[i][0], cases[i][1]);
	becomes("request_progress", "program", "my-agent", "");
	scrub_begin(true);
	collect("fault", "explanation", "Acme Payroll (pid 4) holds 1 GiB");
	collect("gpu_process", "program", "trainer");
	becomes("fault", "text", "slow: Acme Pay", "slow: program1");
	becomes("fault", "text", "slow; trainer", "slow; program2");
	collect("gpu_process", "long_program", "train_payroll_model.py");
	becomes("fault", "text", "slow; train_payroll", "slow; program3");
	collect("request", "program", "@payroll.py");
	becomes("fault", "text", "2 requests from payroll.py failed",
	    "2 requests from program4 failed");
	collect("request", "program", "@node");
	becomes("fault", "text", "the node is down", "the node is down");
	scrub_begin(false);
	becomes("fault", "text", cases[0][0], cases[0][0]);
	becomes("fault", "quotation", "cannot parse my private diary",
	    "[removed]");
}

static void
secrets_are_removed(void)
{
	static const char *const cases[][2] = {
		{ "http://bob:p/w@h:1/v1?k=s",
		    "http://[removed]@h:1/[removed]" },
		{ "run --api-key abc now", "run --api-key [removed] now" },
		{ "MY_TOKEN=abc hf_x sk-y", "MY_TOKEN=[removed] [removed] "
		    "[removed]" },
		{ "bad input \"my diary\": no", "bad input [removed]" },
		{ "it's sent {\"prompt\":1}", "it's sent [removed]" },
		{ "every request fails: diary", "every request fails: "
		    "[removed]" },
		/* A stored text may end in the middle of a character. */
		{ "bad input \"my diary \xe2\x82", "bad input [removed]" },
		{ "every request fails: diary is out of memory",
		    "every request fails: out of memory" },
		{ LONG_NODE "/llama is down", LONG_NODE "/llama is down" },
		/* A label marks a secret, even one that resembles a name. */
		{ "run --api-key monkey", "run --api-key [removed]" },
		{ "password=slot3", "password=[removed]" },
		{ "monkey:7b is slow", "monkey:7b is slow" },
		{ "X-Api-Key: Bearer abc", "X-Api-Key: Bearer [removed]" },
	};
	static const char *const raw[][2] = {
		{ "password=\"it's my dog\" ok",
		    "password=\"[removed]\" ok" },
		{ "run --api-key 'a b' now", "run --api-key '[removed]' now" },
		{ "{\"token\": \"a b\", \"n\": 1}",
		    "{\"token\": \"[removed]\", \"n\": 1}" },
	};

	scrub_begin(false);
	collect("node", "name", LONG_NODE);
	collect("backend", "name", "ollama");
	collect("model", "name", "monkey:7b");
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		becomes("fault", "text", cases[i][0], cases[i][1]);
	for (size_t i = 0; i < ARRAY_SIZE(raw); i++)
		becomes("log", "raw", raw[i][0], raw[i][1]);
	becomes("key", "old_digest", "abc", "");
	request.status = 200;
	becomes("request", "why", "interrupted: diary", "interrupted");
	becomes("request", "why", "least loaded", "least loaded");
	request.status = 500;
	becomes("request", "why", "my diary", "[removed]");
	becomes("request", "why", "my exam failed", "[removed]");
	request.outcome = DROVER_REQUEST_OUTCOME_BACKEND_FAILED;
	becomes("request", "why", "b on n1 failed", "b on n1 failed");
	/* The outcome decides, whatever the wording. */
	request.status = 200;
	request.outcome = DROVER_REQUEST_OUTCOME_INTERRUPTED;
	becomes("request", "why", "cut off by my diary", "[removed]");
}

static void
names_are_replaced(void)
{
	static const char *const cases[][2] = {
		{ "gpu/llama2 and gpu/llama",
		    "node1/backend1 and node1/backend2" },
		{ "gpu2 at 05:52:18", "gpu2 at 05:52:18" },
		{ "backend.down of legal-7b:latest", "backend.down of "
		    "model1:latest" },
		{ "cut short: legal", "cut short: model1" },
		{ "10.1.2.3 fe80::1 aa:bb:cc:dd:ee:ff 10.1.2.3",
		    "address1 address2 address3 address1" },
		{ "bob@corp.fr db.corp.example box:8080",
		    "address4 address5 address6" },
		{ "cannot open /home/bob/m", "cannot open address7" },
	};

	scrub_begin(true);
	collect("node", "name", "gpu");
	collect("backend", "name", "llama2");
	collect("backend", "name", "llama");
	collect("model", "name", "legal-7b:latest");
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		becomes("fault", "text", cases[i][0], cases[i][1]);
	collect("audit", "object", "account/ann");
	collect("audit", "object", "key/revoked");
	collect("event", "object", "fault/25");
	becomes("event", "text", "ann, revoked, fault/25",
	    "user1, key1, fault/25");
	becomes("key", "models", "private*", "");
	becomes("alias", "models", "private", "");
	becomes("fault", "class", "gpu.lost", "gpu.lost");
}

static void
requests_are_anonymous(void)
{
	scrub_begin(true);
	collect("alias", "models", "absent=missing:latest");
	collect("model_2", "name", "overflow");
	collect("request", "backend", "retired");
	becomes("event", "text", "absent, missing, overflow and retired",
	    "model1, model2, model3 and backend1");
	becomes("request", "passed_over", "unlisted: not loaded", "");
	becomes("request", "endpoint", "/api/chat", "/api/chat");
	becomes("request", "endpoint", "/v1/models/legal", "/v1/models/path1");
	becomes("request", "endpoint", "/api/v1/nodes/gpu", "/api/v1/path2");
	becomes("request", "endpoint", "/payroll.html", "/path3");
	becomes("peer", "api", "head-office:443", "address1");
	becomes("node", "model_store", "/srv/Acme Corp", "address2");
	becomes("request", "unknown", "text", "");

	scrub_begin(false);
	becomes("request", "endpoint", "/v1/models/legal", "/v1/models/legal");
	becomes("request", "endpoint", "/sk-abc/chat", "/[removed]/chat");
}

/* A name must not survive in any column that can hold text from users. */
static void
every_column_is_anonymous(void)
{
	char text[INCIDENT_TEXT_BYTES];

	scrub_begin(true);
	collect("node", "name", "wombat");
	for (uint32_t i = 0; i < segment_wide_schema.table_count; i++) {
		const struct segment_table *table =
		    &segment_wide_schema.tables[i];

		for (uint32_t j = 0; j < table->column_count; j++) {
			const char *column = table->columns[j].name;

			if (privacy_of_column(table->name, column,
			    NULL).class == PRIVACY_PUBLIC)
				continue;
			strcpy(text, "x/wombat");
			scrub_filter(table->name, column, NULL, text);
			CU_ASSERT_PTR_NULL(strstr(text, "wombat"));
		}
	}
}

/* An older release has fewer tables, and shorter rows with fewer columns. */
static void
other_schemas_are_converted(void)
{
	struct segment_table table = segment_core_schema.tables[0];
	struct segment_schema schema = segment_core_schema;
	struct incident incident = { .filter = NULL };
	const struct drover_node_row *node;
	struct flight_image image;
	static uint64_t bytes[8192];

	table.column_count = 1;
	table.row_bytes = 72;
	table.rows_max = 8192;
	schema.tables = &table;
	schema.table_count = 1;
	segment_schema_store(&schema, bytes);
	CU_ASSERT_FATAL(flight_image_init(&image, bytes,
	    segment_schema_bytes(&schema)) == 0);
	CU_ASSERT_FATAL(flight_table_reserve(&image.tables[0], 8192) == 0);
	image.moment.wall_ns = NS_PER_S;
	image.tables[0].used = 1;
	memcpy(image.tables[0].rows, "\1\0\0\0\0\0\0\0n\033", 11);
	setenv("TMPDIR", "", 1);
	CU_ASSERT_EQUAL(incident_add(&incident, &image), 0);
	CU_ASSERT_NSTRING_EQUAL(incident.directory, "/tmp/", 5);
	node = incident_next(flight_log_image(incident.log), "node", NULL);
	CU_ASSERT_STRING_EQUAL(node->name, "n\xef\xbf\xbd");
	CU_ASSERT(isnan(node->cpu_busy));

	image.tables[0].used = 8192;
	CU_ASSERT_EQUAL(incident_add(&incident, &image), -EFBIG);
	image.tables[0].used = 1;
	incident.bytes = 256 << 20;
	CU_ASSERT_EQUAL(incident_add(&incident, &image), -EFBIG);
	incident.bytes = 0;
	incident.work = UINT64_C(128) << 30;
	CU_ASSERT_EQUAL(incident_add(&incident, &image), -EFBIG);
	incident_close(&incident);
	flight_image_free(&image);
}

#define SLOTS	6

/* Change, remove or add up to two rows, and sometimes resize the table. */
static void
edit_nodes(struct flight_table *table, uint32_t *seed)
{
	struct drover_node_row *row;

	if (rand_r(seed) % 8 == 0 || table->used == 0)
		CU_ASSERT_FATAL(flight_table_resize(table,
		    (uint32_t)rand_r(seed) % (SLOTS + 1)) == 0);
	for (int i = rand_r(seed) % 3; table->used > 0 && i > 0; i--) {
		row = (void *)flight_row(table,
		    (uint32_t)rand_r(seed) % table->used);
		memset(row, 0, table->row_bytes);
		if (rand_r(seed) % 4 == 0)
			continue;
		memcpy(row, &(uint32_t){ 1 }, sizeof(uint32_t));
		row->sampled = rand_r(seed);
	}
}

static int64_t
get_sampled(const struct flight_image *image, uint32_t slot)
{
	const struct flight_table *table = &image->tables[0];
	const struct drover_node_row *row = slot < table->used ?
	    (const void *)flight_row(table, slot) : NULL;

	return row != NULL ? row->sampled : 0;
}

/* Pass the changes through the codec, as the flight log does. */
static void
copy_state(struct flight_image *to, const struct flight_image *from,
    bool is_key)
{
	struct bits_writer bits = { .bytes = NULL };
	bool changed;

	if (is_key)
		flight_image_clear(to);
	CU_ASSERT_FATAL(flight_encode(is_key ? NULL : to, from, NULL, 0, &bits,
	    &changed) == 0);
	CU_ASSERT_FATAL(flight_decode(to, bits.bytes, bits.used) == 0);
	free(bits.bytes);
}

/* Unchanged rows are skipped, also across KEY records and omitted states. */
static void
every_edit_is_copied(void)
{
	struct segment_schema schema = segment_core_schema;
	struct incident incident = { .filter = NULL };
	struct flight_image written, source;
	static uint64_t bytes[8192];
	uint32_t seed = 1, wrong = 0;

	schema.table_count = 1;
	segment_schema_store(&schema, bytes);
	CU_ASSERT_FATAL(flight_image_init(&written, bytes,
	    segment_schema_bytes(&schema)) == 0);
	CU_ASSERT_FATAL(flight_image_init_twin(&source, &written) == 0);
	/* The table has rows only in states that are omitted. */
	for (int round = 0; round < 2; round++) {
		CU_ASSERT_FATAL(flight_table_resize(written.tables, 3) == 0);
		copy_state(&source, &written, false);
		CU_ASSERT_FATAL(flight_table_resize(written.tables, 0) == 0);
		copy_state(&source, &written, true);
		source.moment.wall_ns = 1 + round;
		CU_ASSERT_FATAL(incident_add(&incident, &source) == 0);
	}
	for (int step = 1; step <= 2000; step++) {
		edit_nodes(&written.tables[0], &seed);
		copy_state(&source, &written, rand_r(&seed) % 16 == 0);
		source.moment.wall_ns = step * NS_PER_S;
		if (rand_r(&seed) % 4 == 0)
			continue;
		CU_ASSERT_FATAL(incident_add(&incident, &source) == 0);
		for (uint32_t slot = 0; slot < SLOTS; slot++)
			wrong += get_sampled(&written, slot) !=
			    get_sampled(flight_log_image(incident.log), slot);
	}
	CU_ASSERT_EQUAL(wrong, 0);
	incident_close(&incident);
	flight_image_free(&source);
	flight_image_free(&written);
}

static const struct suite_test tests[] = {
	{ "a caller's address is no key", address_is_no_key },
	{ "secrets and quoted text are removed", secrets_are_removed },
	{ "names and addresses are replaced", names_are_replaced },
	{ "programs are anonymous", programs_are_anonymous },
	{ "requests are anonymous", requests_are_anonymous },
	{ "names are replaced in every column", every_column_is_anonymous },
	{ "other schemas are converted, within limits",
	    other_schemas_are_converted },
	{ "every edit of a row is copied", every_edit_is_copied },
};

SUITE_MAIN("incident", tests)
