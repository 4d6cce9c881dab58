/* A worker's limit on requests, against a simulated loop in virtual time. */
#include <string.h>

#include "lib/util.h"
#include "router/engine/overload.h"
#include "tests/unit/suite.h"

#define SWEEP_MS	250
#define PATIENCE_MS	5000
/* The CPU time of a request.  The worker's capacity is 200 per second. */
#define SERVE_MS	5.0
#define REFUSE_MS	0.6
#define CAPACITY	200
#define SLOTS		32
#define QUEUE_MAX	65536

struct world {
	struct overload	overload;
	int64_t		now_ms;
	double		busy_ms;
	int64_t		arrived_ms[QUEUE_MAX];
	unsigned int	head, tail;
	unsigned int	closed;
	unsigned int	served;
	unsigned int	refused;	/* or left unaccepted */
};

struct load {
	unsigned int	rate;		/* requests per second */
	unsigned int	backend_rate;	/* what the backends can serve */
	int64_t		patience_ms;
};

static struct world world;

/* Return the CPU time that the arrival has cost. */
static double
arrive(void)
{
	struct overload_request request = { .now_ms = world.now_ms,
		.in_flight = world.tail - world.head + 1 };
	enum overload_verdict verdict;

	/* A client whose connection was closed must connect again. */
	if (world.closed > 0 &&
	    !overload_accept(&world.overload, request.in_flight - 1)) {
		world.refused++;
		return 0;
	}
	verdict = overload_judge(&world.overload, &request);
	if (verdict == OVERLOAD_ADMIT)
		world.arrived_ms[world.tail++ % QUEUE_MAX] = world.now_ms;
	else
		world.refused++;
	world.closed += verdict == OVERLOAD_CLOSE;
	return verdict == OVERLOAD_ADMIT ? 0 : REFUSE_MS;
}

/* Serve the oldest request, whether or not its client is about to give up. */
static void
serve(const struct load *load)
{
	bool late = world.now_ms - world.arrived_ms[world.head++ % QUEUE_MAX] >
	    load->patience_ms;

	overload_count(&world.overload, late);
	world.served += !late;
}

static void
sweep(void)
{
	unsigned int in_flight = world.tail - world.head;

	overload_update(&world.overload, &(struct overload_sample){
		.now_ms = world.now_ms,
		.busy_ms = world.busy_ms,
		.in_flight = in_flight,
		.running = MIN(in_flight, SLOTS),
	});
}

/* Run in steps of 1 ms, and count the results of this run only. */
static void
run(const struct load *load, int64_t seconds)
{
	int64_t end_ms = world.now_ms + 1000 * seconds;
	double arrivals = 0, slots = 0, work_ms = 0;

	world.served = world.refused = 0;
	while (world.now_ms < end_ms) {
		arrivals += load->rate / 1000.0;
		while (arrivals >= 1) {
			arrivals--;
			work_ms += arrive();
		}
		slots = MIN(slots + load->backend_rate / 1000.0, SLOTS);
		if (work_ms < 1 && slots >= 1 && world.head < world.tail) {
			slots--;
			work_ms += SERVE_MS;
			serve(load);
		}
		world.busy_ms += MIN(work_ms, 1);
		work_ms -= MIN(work_ms, 1);
		if (++world.now_ms % SWEEP_MS == 0)
			sweep();
	}
}

static void
reset(void)
{
	memset(&world, 0, sizeof(world));
}

static void
throughput_is_kept_until_the_overload_ends(void)
{
	unsigned int factor;

	for (factor = 2; factor <= 5; factor++) {
		const struct load load = { factor * CAPACITY, 10000,
			PATIENCE_MS };

		reset();
		run(&load, 60);
		run(&load, 20);
		CU_ASSERT(world.served >= 20 * CAPACITY * 8 / 10);
		CU_ASSERT(world.refused > 0);
		run(&(struct load){ CAPACITY / 2, 10000, PATIENCE_MS }, 10);
		CU_ASSERT_EQUAL(world.overload.limit, 0);
	}
}

static void
patient_clients_are_never_refused(void)
{
	reset();
	run(&(struct load){ 3 * CAPACITY, 10000, INT64_MAX }, 60);
	CU_ASSERT_EQUAL(world.refused, 0);
	CU_ASSERT_EQUAL(world.overload.limit, 0);
}

static void
slow_backends_are_no_reason_to_refuse(void)
{
	reset();
	run(&(struct load){ 3 * CAPACITY, CAPACITY / 2, PATIENCE_MS }, 60);
	CU_ASSERT(world.overload.lost > 0);
	CU_ASSERT_EQUAL(world.refused, 0);
}

static void
a_late_loop_runs_fewer_requests(void)
{
	struct overload overload = { 0 };
	struct overload_sample sample = { .lag_ms = 2 * OVERLOAD_LAG_MS,
		.in_flight = 1000, .running = 1000 };
	int i;

	for (i = 0; i < 40 * 20; i++) {
		overload_count(&overload, true);
		if (i % 20 != 0)
			continue;
		sample.now_ms += SWEEP_MS;
		sample.busy_ms += SWEEP_MS;
		overload_update(&overload, &sample);
	}
	CU_ASSERT(overload.limit > 500 && overload.limit < 1000);
}

/* An idle moment must not open the way for the whole flood. */
static void
the_limit_grows_only_with_the_load(void)
{
	struct overload overload = { .limit = 100 };
	struct overload_sample sample = { .in_flight = 10 };

	for (sample.now_ms = 1; sample.now_ms < 3000; sample.now_ms += SWEEP_MS)
		overload_update(&overload, &sample);
	CU_ASSERT(overload.limit > 0 && overload.limit <= 100);
	sample.in_flight = 100;
	overload_update(&overload, &sample);
	CU_ASSERT(overload.limit > 100 && overload.limit < 200);
}

static void
urgent_requests_are_refused_last(void)
{
	struct overload overload = { .limit = 10 };
	struct overload_request request = { .in_flight = 12 };

	CU_ASSERT_EQUAL(overload_judge(&overload, &request), OVERLOAD_REFUSE);
	request.urgent = true;
	CU_ASSERT_EQUAL(overload_judge(&overload, &request), OVERLOAD_ADMIT);
	request.in_flight = 16;
	CU_ASSERT_EQUAL(overload_judge(&overload, &request), OVERLOAD_REFUSE);
}

static void
busy_time_advances_while_the_thread_runs(void)
{
	double first_ms = overload_read_busy_ms();
	long i;

	for (i = 0; i < 10000000 && overload_read_busy_ms() == first_ms; i++)
		continue;
	CU_ASSERT(overload_read_busy_ms() > first_ms);
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(throughput_is_kept_until_the_overload_ends),
	TEST(patient_clients_are_never_refused),
	TEST(slow_backends_are_no_reason_to_refuse),
	TEST(a_late_loop_runs_fewer_requests),
	TEST(the_limit_grows_only_with_the_load),
	TEST(urgent_requests_are_refused_last),
	TEST(busy_time_advances_while_the_thread_runs),
};

SUITE_MAIN("router-overload", tests)
