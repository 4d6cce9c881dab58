/* Tests of the choice among replicas that differ. */
#include <string.h>

#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

static struct bed bed;

/* Set up one backend for each context size. */
static void
begin(uint32_t a, uint32_t b, uint32_t c)
{
	bed_make(&bed, 3);
	bed.models[0].context_limit = a;
	bed.models[1].context_limit = b;
	bed.models[2].context_limit = c;
	bed_take(&bed);
}

static struct ticket
ticket_for(uint32_t context, unsigned int capabilities)
{
	struct ticket ticket = bed_ticket();

	ticket.needs.context = context;
	ticket.needs.capabilities = capabilities;
	return ticket;
}

/* Check the names of the backends that get any of many such requests. */
static bool
goes_to(struct ticket like, const char *expected)
{
	struct ticket ticket;
	unsigned int used = 0;
	int i;

	for (i = 0; i < 40; i++) {
		ticket = like;
		CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
		used |= 1u << (ticket.result.backend[0] - 'a');
		bed_end(&bed, &ticket, TICKET_NEUTRAL, false);
	}
	for (; *expected != '\0'; expected++)
		used ^= 1u << (*expected - 'a');
	return used == 0;
}

static enum ticket_state
decline(struct ticket *ticket, enum ticket_declined why, uint32_t demanded)
{
	ticket->report.declined = why;
	ticket->report.demanded = demanded;
	return bed_end(&bed, ticket, TICKET_UNABLE, true);
}

static void
context_decides(void)
{
	struct ticket ticket = ticket_for(9000, 0);

	begin(256, 1024, 4096);
	CU_ASSERT(goes_to(ticket_for(100, 0), "abc"));
	CU_ASSERT(goes_to(ticket_for(500, 0), "bc"));
	CU_ASSERT(goes_to(ticket, "c"));
	bed.models[2].loaded = false;
	bed_take(&bed);
	CU_ASSERT(goes_to(ticket, "c"));
	ticket.needs.sets_context = true;
	CU_ASSERT(goes_to(ticket, "ab"));
	bed_free(&bed);
}

static void
unknown_properties_exclude_nothing(void)
{
	begin(256, 0, 4096);
	CU_ASSERT(goes_to(ticket_for(500, 0), "bc"));
	bed.models[0].unsupported = bed.models[2].supports = MODEL_VISION;
	bed_take(&bed);
	CU_ASSERT(goes_to(ticket_for(0, MODEL_VISION), "bc"));
	CU_ASSERT(goes_to(ticket_for(0, MODEL_TOOLS), "abc"));
	bed_free(&bed);
}

static void
last_server_decides_itself(void)
{
	struct ticket ticket = ticket_for(500, MODEL_TOOLS);

	begin(256, 4096, 4096);
	bed.models[0].unsupported = MODEL_TOOLS;
	bed.backends[1].in_service = false;
	bed.backends[2].unhealthy = true;
	bed_take(&bed);
	CU_ASSERT(goes_to(ticket, "a"));
	bed_ask(&bed, &ticket);
	CU_ASSERT_STRING_EQUAL(ticket.result.excluded,
	    "here/b: out of service; here/c: failing");
	bed_free(&bed);
}

static void
waiting_long_prompt_blocks_no_short_one(void)
{
	struct ticket large[3], small[5];
	int i;

	begin(256, 256, 4096);
	for (i = 0; i < 3; i++) {
		large[i] = ticket_for(500, 0);
		CU_ASSERT_EQUAL(bed_ask(&bed, &large[i]),
		    i < 2 ? TICKET_RUNS : TICKET_WAITS);
	}
	CU_ASSERT_STRING_EQUAL(large[0].result.excluded,
	    "here/a: context 256; here/b: context 256");
	for (i = 0; i < 5; i++) {
		CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
		small[i] = ticket_for(100, 0);
		CU_ASSERT_EQUAL(bed_ask(&bed, &small[i]),
		    i < 4 ? TICKET_RUNS : TICKET_WAITS);
	}
	bed_end(&bed, &small[0], TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &small[4]);
	bed_end(&bed, &large[0], TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &large[2]);
	bed_free(&bed);
}

static void
overflow_moves_to_larger_context_only(void)
{
	struct ticket ticket = ticket_for(100, 0);

	begin(256, 1024, 4096);
	bed.models[1].loaded = bed.models[2].loaded = false;
	bed_take(&bed);
	bed_ask(&bed, &ticket);
	CU_ASSERT_STRING_EQUAL(ticket.result.backend, "a");
	CU_ASSERT_EQUAL(decline(&ticket, TICKET_DECLINED_CONTEXT, 2000),
	    TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(ticket.result.backend, "c");
	CU_ASSERT_EQUAL(decline(&ticket, TICKET_DECLINED_CONTEXT, 0),
	    TICKET_ENDED);
	bed_free(&bed);
}

static void
missing_capability_is_learned(void)
{
	struct ticket ticket = ticket_for(0, MODEL_EMBEDDING);
	char able[2] = "";
	int i;

	begin(0, 0, 0);
	bed_ask(&bed, &ticket);
	for (i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(decline(&ticket, TICKET_DECLINED_CAPABILITY,
		    MODEL_EMBEDDING), TICKET_RUNS);
	able[0] = ticket.result.backend[0];
	CU_ASSERT_PTR_NOT_NULL(strstr(ticket.result.excluded,
	    ": no embedding"));
	ticket.report.declined = TICKET_DECLINED_NONE;
	bed_end(&bed, &ticket, TICKET_NEUTRAL, false);
	bed_take(&bed);
	CU_ASSERT(goes_to(ticket_for(0, MODEL_EMBEDDING), able));
	for (i = 0; i < 3; i++)
		bed.models[i].identity.digest = 1;
	bed_take(&bed);
	CU_ASSERT(goes_to(ticket_for(0, MODEL_EMBEDDING), "abc"));
	bed_free(&bed);
}

/* Some versions of Ollama embed with models that lack the capability. */
static void
only_rejection_rules_server_out(void)
{
	struct ticket ticket = ticket_for(0, MODEL_EMBEDDING);

	bed_make(&bed, 2);
	bed.models[0].unsupported = MODEL_EMBEDDING;
	bed_take(&bed);
	bed_ask(&bed, &ticket);
	CU_ASSERT_EQUAL(decline(&ticket, TICKET_DECLINED_CAPABILITY,
	    MODEL_EMBEDDING), TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(ticket.result.backend, "a");
	bed_free(&bed);
}

static void
parts_stay_with_one_server_version(void)
{
	struct ticket part = ticket_for(0, MODEL_DIMENSIONS);
	int i;

	begin(0, 0, 0);
	for (i = 0; i < 3; i++)
		bed.models[i].identity = (struct replica_identity){ .digest = 1,
			.weights = 1, .server = i == 1 ? 9 : 24 };
	bed_take(&bed);
	part.needs.embeds = true;
	CU_ASSERT_EQUAL(schedule_takers(bed.schedule, "tiny", SCHEDULE_ANY,
	    &part.needs, bed.now_ms), 2);
	part.spreads = true;
	CU_ASSERT(goes_to(part, "ac"));
	bed_free(&bed);
}

/* Give the replicas these weights, where "?" is unknown. */
static void
set_weights(const char *weights)
{
	for (uint32_t i = 0; i < 3; i++)
		bed.models[i].identity = (struct replica_identity){
			.origin = 256 * (i + 1) + (uint32_t)weights[i],
			.weights = weights[i] == '?' ? 0 :
			    (uint32_t)weights[i] };
	bed_take(&bed);
}

static struct ticket
embedding_ticket(void)
{
	struct ticket ticket = bed_ticket();

	ticket.needs.embeds = true;
	return ticket;
}

static void
embeddings_need_proven_weights(void)
{
	begin(0, 0, 0);
	set_weights("x?x");
	CU_ASSERT(goes_to(embedding_ticket(), "ac"));
	bed_free(&bed);
	begin(0, 0, 0);
	set_weights("???");
	CU_ASSERT(goes_to(embedding_ticket(), "a"));
	bed_free(&bed);
	begin(0, 0, 0);
	set_weights("xyz");
	CU_ASSERT(goes_to(bed_ticket(), "abc"));
	bed_free(&bed);
}

/* This is all that a cluster with an older member has. */
static void
router_keeps_unrecorded_weights(void)
{
	struct ticket ticket = embedding_ticket();
	struct schedule_embedding state;

	begin(0, 0, 0);
	set_weights("xxx");
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	bed_end(&bed, &ticket, TICKET_NEUTRAL, false);
	bed.backends[2].in_service = false;
	set_weights("yyx");
	ticket = embedding_ticket();
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	CU_ASSERT(schedule_embedding(bed.schedule, "tiny", &state));
	CU_ASSERT_PTR_NOT_NULL(strstr(state.rival, "/a"));
	bed.backends[2].in_service = true;
	set_weights("yyy");
	CU_ASSERT(goes_to(embedding_ticket(), "abc"));
	bed_free(&bed);
}

static void
embeddings_wait_for_the_record(void)
{
	struct ticket ticket = embedding_ticket();

	bed_make(&bed, 3);
	for (size_t i = 0; i < 3; i++)
		strcpy(bed.models[i].name, "new");
	ticket.model = "new";
	bed.models[0].record = SCHEDULE_UNREAD;
	set_weights("xyx");
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	bed.models[0].record = SCHEDULE_RECORDED;
	bed.models[0].recorded.weights = 'y';
	bed_take(&bed);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &ticket);
	CU_ASSERT_STRING_EQUAL(ticket.result.backend, "b");
	bed_end(&bed, &ticket, TICKET_NEUTRAL, false);
	/* The core restarts, and has not read the state yet. */
	bed.models[0].record = SCHEDULE_UNREAD;
	bed.models[0].recorded.weights = 0;
	bed_take(&bed);
	ticket = embedding_ticket();
	ticket.model = "new";
	CU_ASSERT(goes_to(ticket, "b"));
	bed_free(&bed);
}

static void
stream_waits_for_restarted_server(void)
{
	struct ticket ticket = bed_ticket();

	begin(0, 0, 0);
	set_weights("???");
	ticket.needs.like = bed.models[1].identity;
	bed.models[1].identity.is_stale = true;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	set_weights("???");
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &ticket);
	CU_ASSERT_STRING_EQUAL(ticket.result.backend, "b");
	bed_end(&bed, &ticket, TICKET_NEUTRAL, false);
	bed_free(&bed);
}

static void
larger_server_of_other_kind_is_preferred(void)
{
	struct replica_needs needs = { .context = 500, .ollama_api = true };

	begin(256, 256, 4096);
	bed.backends[2].kind = SCHEDULE_LLAMA_SERVER;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_usable_kinds(&bed), SCHEDULE_ANY);
	CU_ASSERT_EQUAL(schedule_usable_kinds(bed.schedule, "tiny", &needs,
	    bed.now_ms), SCHEDULE_LLAMA_SERVER);
	bed_free(&bed);
}

static void
long_prompt_only_loads_unverified_replica(void)
{
	struct ticket tickets[3], *last = &tickets[2];
	int i;

	bed_make(&bed, 1);
	bed.backends[0].memory_free = 1e9;
	bed.models[0].size = 1e6;
	bed.models[0].context_limit = bed.models[0].context = 4096;
	bed.backends[1] = bed.backends[0];
	bed.backends[1].name[0] = 'b';
	bed.models[1] = bed.models[0];
	bed.models[1].backend = 1;
	bed.models[1].context_limit = 256;
	bed.backend_count = bed.model_count = 2;
	bed_take(&bed);
	/* The node has restarted, and knows only the trained size again. */
	bed.models[1].context_limit = 4096;
	bed.models[1].loaded = false;
	bed_take(&bed);
	for (i = 0; i < 3; i++) {
		tickets[i] = ticket_for(3000, 0);
		CU_ASSERT_EQUAL(bed_ask(&bed, &tickets[i]),
		    i < 2 ? TICKET_RUNS : TICKET_WAITS);
	}
	bed.now_ms += 3000;
	CU_ASSERT_PTR_EQUAL_FATAL(schedule_next(bed.schedule, bed.now_ms),
	    last);
	CU_ASSERT_FATAL(last->result.load_only);
	CU_ASSERT_EQUAL(bed_end(&bed, last, TICKET_LEFT, true), TICKET_WAITS);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed.models[1].loaded = true;
	bed_take(&bed);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), last);
	CU_ASSERT(!last->result.load_only && last->result.attempts == 1);
	CU_ASSERT_STRING_EQUAL(last->result.backend, "b");
	bed_free(&bed);
}

/* Neither replica has been loaded, so both claim the trained context size. */
static void
first_long_prompt_awaits_context(void)
{
	struct ticket ticket = ticket_for(9000, 0);
	int first;

	bed_make(&bed, 2);
	bed.options.queue_ms = SCHEDULE_PATIENT;
	bed.rule.ttft_ms = bed.rule.tpot_ms = 0;
	for (int i = 0; i < 2; i++) {
		bed.models[i].loaded = false;
		bed.models[i].context_limit = 32768;
	}
	bed.backends[0].in_service = bed.backends[1].in_service = false;
	bed_take(&bed);
	bed.backends[0].in_service = bed.backends[1].in_service = true;
	bed_take(&bed);
	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_FATAL(ticket.result.load_only);
	first = ticket.result.backend[0] - 'a';
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_LEFT, true),
	    TICKET_WAITS);
	/* A large model takes many minutes to load from a slow disk. */
	for (int i = 0; i < 10; i++) {
		bed.now_ms += 60000;
		CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
		schedule_load_continues(bed.schedule, "here",
		    first == 0 ? "a" : "b", "tiny", bed.now_ms);
	}
	bed.models[first].loaded = true;
	bed.models[first].context_limit = bed.models[first].context = 4096;
	bed_take(&bed);
	CU_ASSERT_PTR_EQUAL_FATAL(schedule_next(bed.schedule, bed.now_ms),
	    &ticket);
	CU_ASSERT_EQUAL(ticket.result.backend[0], 'b' - first);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_LEFT, true),
	    TICKET_WAITS);
	/* After a failed load, the request itself gets the server's error. */
	schedule_load_ended(bed.schedule, "here", first == 0 ? "b" : "a",
	    "tiny", false, bed.now_ms);
	bed.now_ms += 100;
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &ticket);
	CU_ASSERT(ticket.state == TICKET_RUNS && !ticket.result.load_only);
	bed_free(&bed);
}

static void
dimensions_are_not_relaxed(void)
{
	struct ticket ticket = ticket_for(0, MODEL_DIMENSIONS);

	begin(0, 0, 0);
	bed.models[0].unsupported = bed.models[1].unsupported =
	    MODEL_DIMENSIONS;
	bed.models[2].unsupported = MODEL_DIMENSIONS;
	bed.backends[2].in_service = false;
	bed_take(&bed);
	CU_ASSERT(goes_to(ticket, "ab"));
	bed.models[2].unsupported = 0;
	bed.models[2].supports = MODEL_DIMENSIONS;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(ticket.result.why, "\"dimensions\""));
	CU_ASSERT(ticket.result.outcome == DROVER_REQUEST_OUTCOME_REFUSED);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "the first long prompt awaits the context size",
	    first_long_prompt_awaits_context },
	{ "a long prompt only loads an unverified replica",
	    long_prompt_only_loads_unverified_replica },
	{ "dimensions are not relaxed", dimensions_are_not_relaxed },
	{ "the context decides", context_decides },
	{ "unknown properties exclude nothing",
	    unknown_properties_exclude_nothing },
	{ "the last server decides itself", last_server_decides_itself },
	{ "a waiting long prompt blocks no short one",
	    waiting_long_prompt_blocks_no_short_one },
	{ "an overflow moves to a larger context only",
	    overflow_moves_to_larger_context_only },
	{ "a missing capability is learned", missing_capability_is_learned },
	{ "only a rejection rules a server out",
	    only_rejection_rules_server_out },
	{ "parts stay with one server version",
	    parts_stay_with_one_server_version },
	{ "embeddings need proven weights", embeddings_need_proven_weights },
	{ "a router keeps unrecorded weights",
	    router_keeps_unrecorded_weights },
	{ "embeddings wait for the record", embeddings_wait_for_the_record },
	{ "a stream waits for a restarted server",
	    stream_waits_for_restarted_server },
	{ "a larger server of another kind is preferred",
	    larger_server_of_other_kind_is_preferred },
};

SUITE_MAIN("replica", tests)
