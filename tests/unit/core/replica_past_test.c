/* Check when the use of a replica is stored. */
#include <math.h>

#include "core/diagnose/offload_memory.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

#define START_NS	(100000 * NS_PER_S)

static void
steady_use_is_stored_every_ten_minutes(void)
{
	static struct offload_memory memory;
	struct replica_record record = { .used_ns = START_NS, .speed = 24 };
	struct replica_past past = { 0 };
	int writes = 0;

	for (int second = 0; second < 3600; second++) {
		record.used_ns += NS_PER_S;
		offload_memory_note_use(&memory, &past, &record, 5e9);
		writes += memory.changed;
		memory.changed = false;
	}
	CU_ASSERT_EQUAL(writes, 6);
	/* The model is unloaded, and its record has been replaced. */
	record = (struct replica_record){ .used_ns = 0 };
	offload_memory_note_use(&memory, &past, &record, NAN);
	offload_memory_note_use(&memory, &past, NULL, NAN);
	CU_ASSERT_FALSE(memory.changed);
	CU_ASSERT_EQUAL(past.used_ns, START_NS + 3600 * NS_PER_S);
	CU_ASSERT_EQUAL(past.speed, 24);
	CU_ASSERT_EQUAL(past.memory_bytes, 5e9);
}

static const struct suite_test tests[] = {
	{ "steady use is stored every ten minutes",
	    steady_use_is_stored_every_ten_minutes },
};

SUITE_MAIN("replica past", tests)
