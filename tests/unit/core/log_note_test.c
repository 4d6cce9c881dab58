/* Test when the note about an unusable log appears. */
#include "core/reach/log_note.h"
#include "core/replicas/sources.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

static struct backend_status status;
static struct backend_entry entry;
static struct server_access reached;
static struct log_note_input input;

static void
begin(void)
{
	memset(&entry, 0, sizeof(entry));
	memset(&reached, 0, sizeof(reached));
	entry.log.state = SERVER_LOG_UNREADABLE;
	status = (struct backend_status){ .state = DROVER_BACKEND_STATE_UP,
		.name = "ollama" };
	input = (struct log_note_input){ .status = &status, .entry = &entry,
		.node = "n1", .access = &reached, .now_ms = DAY_MS,
		.boot_ms = MINUTE_MS };
}

static void
route_request(void)
{
	records_begin(&entry.records, &status, input.boot_ms, 1);
	sources_add_routed(&entry.records,
	    &(struct progress_row){ .model = "m", .served = 1 });
}

static bool
has_note(void)
{
	struct note_list list = { .count = 0 };

	log_note_add(&list, &input);
	return list.count == 1 && list.notes[0].is_notable;
}

static void
no_client_is_needed(void)
{
	begin();
	CU_ASSERT(has_note());
	entry.log.state = SERVER_LOG_NOT_UNDERSTOOD;
	CU_ASSERT(has_note());
	status.state = DROVER_BACKEND_STATE_DOWN;
	CU_ASSERT_FALSE(has_note());
	begin();
	entry.log.state = SERVER_LOG_OPENING;
	CU_ASSERT_FALSE(has_note());
	entry.log.state = SERVER_LOG_FOLLOWED;
	CU_ASSERT_FALSE(has_note());
}

static void
routed_traffic_is_exempt(void)
{
	begin();
	route_request();
	CU_ASSERT_FALSE(has_note());
	input.boot_ms += DAY_MS;
	CU_ASSERT(has_note());
	input.is_intercepted = true;
	CU_ASSERT_FALSE(has_note());
}

static void
direct_client_ends_exemption(void)
{
	begin();
	route_request();
	reached.client_count = 1;
	reached.clients[0].seen_ms = input.now_ms;
	CU_ASSERT(network_parse(&reached.clients[0].peer, "192.168.1.9"));
	CU_ASSERT(has_note());
	input.now_ms += 15 * MINUTE_MS;
	CU_ASSERT_FALSE(has_note());
	entry.direct.period.since_ns = 1;
	CU_ASSERT(has_note());
}

static void
flood_has_its_own_text(void)
{
	struct note_list list = { .count = 0 };

	begin();
	entry.log.state = SERVER_LOG_FLOODED;
	log_note_add(&list, &input);
	CU_ASSERT_EQUAL_FATAL(list.count, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(list.notes[0].text, "read all of its"));
	CU_ASSERT_PTR_NOT_NULL(strstr(list.notes[0].advice,
	    "\"droverctl logs n1/ollama\""));
}

static void
missing_errors_get_a_note(void)
{
	struct note_list list = { .count = 0 };

	begin();
	entry.log = (struct server_log){ .state = SERVER_LOG_FOLLOWED,
		.missing = "a reason" };
	log_note_add(&list, &input);
	CU_ASSERT_EQUAL_FATAL(list.count, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(list.notes[0].text, "read its errors"));
	CU_ASSERT(str_has_suffix(list.notes[0].text, ": a reason"));
}

static const struct suite_test tests[] = {
	{ "missing errors get a note", missing_errors_get_a_note },
	{ "the note names a flood, and a complete command",
	    flood_has_its_own_text },
	{ "the note needs no seen client", no_client_is_needed },
	{ "routed traffic gets no note", routed_traffic_is_exempt },
	{ "a direct client beside routed traffic gets the note",
	    direct_client_ends_exemption },
};

SUITE_MAIN("core-log_note", tests)
