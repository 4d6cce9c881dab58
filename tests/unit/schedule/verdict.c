/* Routing for a model that its node has judged hung. */
#include <stdio.h>

#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

static struct bed bed;

/* Backend "a" has the model "vectors" as well as "tiny". */
static void
setup(size_t backends)
{
	bed_make(&bed, backends);
	bed.models[backends] = bed.models[0];
	snprintf(bed.models[backends].name, sizeof(bed.models[0].name),
	    "vectors:latest");
	bed.model_count++;
	bed_take(&bed);
}

static void
judge(size_t model, bool hung)
{
	bed.models[model].hung = hung;
	bed_take(&bed);
}

static struct ticket
send_to_a(const char *model)
{
	struct ticket ticket = bed_ticket();

	ticket.model = model;
	ticket.pin_backend = "a";
	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	ticket.pin_backend = NULL;
	return ticket;
}

static int
count_sent_to_a(void)
{
	struct ticket ticket;
	int i, count = 0;

	for (i = 1; i <= 20; i++) {
		ticket = bed_ticket();
		ticket.affinity = (uint64_t)i;
		count += bed_ask(&bed, &ticket) == TICKET_RUNS &&
		    ticket.result.backend[0] == 'a';
		bed_end(&bed, &ticket, TICKET_LEFT, false);
	}
	return count;
}

static void
only_the_hung_model_is_affected(void)
{
	struct ticket hung, healthy;

	setup(1);
	hung = send_to_a("tiny");
	healthy = send_to_a("vectors");
	bed.now_ms += 60000;
	CU_ASSERT_FALSE(bed_refuses(&bed, &hung));
	judge(0, true);
	CU_ASSERT_TRUE(bed_refuses(&bed, &hung));
	CU_ASSERT_FALSE(bed_refuses(&bed, &healthy));
	CU_ASSERT_FALSE(bed_interrupts(&bed, &healthy));
	CU_ASSERT_EQUAL(bed_takers(&bed, "tiny", SCHEDULE_ANY), 0);
	CU_ASSERT_EQUAL(bed_takers(&bed, "vectors", SCHEDULE_ANY),
	    1);
	CU_ASSERT_EQUAL(bed_end(&bed, &hung, TICKET_HUNG, true),
	    TICKET_REFUSED);
	bed_end(&bed, &healthy, TICKET_DONE, false);
	bed_free(&bed);
}

static void
requests_move_at_the_verdict(void)
{
	struct ticket waiting, stream;

	setup(2);
	stream = send_to_a("tiny");
	ticket_began(bed.schedule, &stream, bed.now_ms);
	waiting = send_to_a("tiny");
	bed.now_ms += 5000;
	CU_ASSERT_FALSE(bed_interrupts(&bed, &stream));
	CU_ASSERT_FALSE(bed_moves(&bed, &waiting));
	judge(0, true);
	CU_ASSERT_TRUE(bed_interrupts(&bed, &stream));
	/* The last working replica must be worth the risk. */
	CU_ASSERT_FALSE(bed_moves(&bed, &waiting));
	bed.backends[1].repairable = true;
	bed_take(&bed);
	CU_ASSERT_TRUE(bed_moves(&bed, &waiting));
	CU_ASSERT_EQUAL(bed_end(&bed, &waiting, TICKET_MOVED, true),
	    TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(waiting.result.backend, "b");
	/* A stream is not resumed on a replica that is hung too. */
	judge(1, true);
	stream.report.resumes = true;
	CU_ASSERT_EQUAL(bed_end(&bed, &stream, TICKET_FAILED, true),
	    TICKET_ENDED);
	bed_end(&bed, &waiting, TICKET_LEFT, false);
	bed_free(&bed);
}

static void
the_last_replica_is_quarantined_until_its_repair(void)
{
	struct ticket ticket = bed_ticket();

	setup(1);
	judge(0, true);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	bed.now_ms += 5000;
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &ticket);
	CU_ASSERT_EQUAL(ticket.state, TICKET_REFUSED);
	bed.now_ms += 25000;
	CU_ASSERT_EQUAL(count_sent_to_a(), 1);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	bed.now_ms += 1000;
	judge(0, false);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &ticket);
	CU_ASSERT_EQUAL(ticket.state, TICKET_RUNS);
	bed_end(&bed, &ticket, TICKET_DONE, false);
	bed_free(&bed);
}

static void
a_repair_ends_every_back_off(void)
{
	struct ticket ticket;
	int i;

	setup(2);
	for (i = 0; i < 10; i++) {
		ticket = bed_ticket();
		ticket.pin_backend = "a";
		bed_ask(&bed, &ticket);
		bed_end(&bed, &ticket, TICKET_FAILED, false);
	}
	bed.backends[0].doubtful = true;
	bed.backends[0].doubt_ms = bed.now_ms;
	bed.now_ms += 100;
	judge(0, true);
	CU_ASSERT_EQUAL(count_sent_to_a(), 0);
	bed.now_ms += 100;
	judge(0, false);
	CU_ASSERT_TRUE(count_sent_to_a() > 0);
	/* A canary that fails after the repair counts again. */
	bed.backends[0].doubt_ms = bed.now_ms += 100;
	bed_take(&bed);
	CU_ASSERT_EQUAL(count_sent_to_a(), 0);
	bed_free(&bed);
}

static void
any_other_replica_is_preferred(void)
{
	setup(2);
	bed.model_count--;
	bed.backends[1].kind = SCHEDULE_LLAMA_SERVER;
	judge(0, true);
	CU_ASSERT_EQUAL(bed_usable_kinds(&bed), SCHEDULE_LLAMA_SERVER);
	bed.backends[1].doubtful = true;
	bed_take(&bed);
	CU_ASSERT_EQUAL(count_sent_to_a(), 0);
	bed.backends[1].doubtful = false;
	bed.backends[1].in_remote_cluster = true;
	bed_take(&bed);
	CU_ASSERT_EQUAL(count_sent_to_a(), 0);
	bed_free(&bed);
}

static void
a_response_outweighs_the_verdict(void)
{
	struct ticket stream;

	setup(1);
	stream = send_to_a("tiny");
	ticket_began(bed.schedule, &stream, bed.now_ms);
	judge(0, true);
	ticket_goes_on(bed.schedule, &stream, bed.now_ms += 100);
	bed.now_ms += 10000;
	bed_take(&bed);
	CU_ASSERT_FALSE(bed_interrupts(&bed, &stream));
	CU_ASSERT_EQUAL(count_sent_to_a(), 20);
	bed_end(&bed, &stream, TICKET_DONE, false);
	bed_free(&bed);
}

static void
a_draining_backend_finishes_its_requests(void)
{
	struct ticket ticket;

	setup(2);
	ticket = send_to_a("tiny");
	bed.backends[0].draining = true;
	judge(1, true);
	bed.now_ms += 10000;
	CU_ASSERT_EQUAL(ticket_check(bed.schedule, &ticket, false, bed.now_ms),
	    TICKET_KEEP);
	/* A backend that is down will not respond either. */
	bed.backends[0].in_service = false;
	bed_take(&bed);
	CU_ASSERT_TRUE(bed_refuses(&bed, &ticket));
	bed_end(&bed, &ticket, TICKET_LEFT, false);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "only the hung model is affected", only_the_hung_model_is_affected },
	{ "requests move at the verdict", requests_move_at_the_verdict },
	{ "the last replica is quarantined until its repair",
	    the_last_replica_is_quarantined_until_its_repair },
	{ "a repair ends every back-off", a_repair_ends_every_back_off },
	{ "any other replica is preferred", any_other_replica_is_preferred },
	{ "a response outweighs the verdict",
	    a_response_outweighs_the_verdict },
	{ "a draining backend finishes its requests",
	    a_draining_backend_finishes_its_requests },
};

SUITE_MAIN("schedule verdict", tests)
