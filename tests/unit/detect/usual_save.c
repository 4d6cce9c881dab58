/* Test saving and loading baselines, including corrupt and forged data. */
#include <errno.h>
#include <math.h>
#include <stdlib.h>

#include "tests/unit/detect/usual_node.h"
#include "tests/unit/suite.h"

#define METRICS		MADE_KINDS
#define ROOM		(METRICS * USUAL_METRIC_BYTES_MAX)

static struct made_node node;
static uint8_t saved[ROOM], changed[ROOM], again[ROOM];
static size_t length;

static void
learn_and_save(void)
{
	usual_free(node.usual);
	made_begin(&node, METRICS, 1);
	made_run(&node, 3 * DAY_MS, MINUTE_MS);
	length = usual_save(node.usual, saved, sizeof(saved));
	CU_ASSERT_FATAL(length <= sizeof(saved));
}

static void
restart(void)
{
	usual_free(node.usual);
	node.usual = usual_new(node.metrics, node.count);
}

/* Recompute the trailing CRC-32, as a forger would. */
static void
seal(uint8_t *bytes, size_t size)
{
	uint32_t crc = UINT32_MAX;

	for (size_t i = 0; i < 8 * (size - 4); i++)
		crc = crc >> 1 ^ (((crc ^ (uint32_t)(bytes[i / 8] >> i % 8)) &
		    1) != 0 ? 0xedb88320 : 0);
	for (size_t i = 0; i < 4; i++)
		bytes[size - 4 + i] = (uint8_t)(~crc >> 8 * i);
}

/* Load from an exact-size copy, so that a sanitizer detects overruns. */
static int
load(const uint8_t *bytes, size_t size)
{
	uint8_t *copy = malloc(size > 0 ? size : 1);
	int result = usual_load(node.usual, memcpy(copy, bytes, size), size);

	free(copy);
	return result;
}

static bool
holds_what_was_saved(void)
{
	return usual_save(node.usual, again, sizeof(again)) == length &&
	    memcmp(again, saved, length) == 0;
}

static void
a_restart_resumes_from_the_saved_state(void)
{
	struct usual_learned before;

	learn_and_save();
	before = usual_learned(node.usual);
	restart();
	CU_ASSERT_EQUAL(usual_save(node.usual, NULL, 0), length);
	CU_ASSERT_EQUAL(load(saved, length), METRICS);
	CU_ASSERT(holds_what_was_saved());
	CU_ASSERT_EQUAL(usual_learned(node.usual).periods, before.periods);
	CU_ASSERT_EQUAL(usual_learned(node.usual).last_ms, before.last_ms);
	made_row(&node, 5 * HOUR_MS);
	CU_ASSERT_EQUAL(made_run(&node, HOUR_MS, MINUTE_MS), 0);
	node.added[MADE_FLAT] = 60;
	CU_ASSERT_EQUAL(made_run(&node, 3 * MINUTE_MS, MINUTE_MS), 1);
}

static void
the_bytes_are_little_endian_and_end_in_a_crc(void)
{
	learn_and_save();
	CU_ASSERT(memcmp(saved, "DRUS\1\0\0\0\7\0\0\0", 12) == 0);
	for (int i = 0; i < 8; i++)
		CU_ASSERT_EQUAL(saved[12 + i], node.time_ms >> 8 * i & 0xff);
	memcpy(changed, saved, length);
	seal(changed, length);
	CU_ASSERT(memcmp(changed, saved, length) == 0);
}

static void
metrics_are_matched_by_name_and_kind(void)
{
	const struct usual_metric metrics[] = { { "new", false },
	    { "m2", false }, { "m1", false }, { "m3", false } };
	double row[] = { 1e6, 100, 7, 5 };
	struct usual_verdict verdict = { 0 };
	struct usual *usual = usual_new(metrics, 4);

	learn_and_save();
	CU_ASSERT_EQUAL(usual_load(usual, saved, length), 2);
	for (int i = 1; i <= 60; i++) {
		CU_ASSERT_EQUAL(verdict.alarm, USUAL_QUIET);
		row[1] = i < 60 ? 100 : 200;
		usual_step(usual, node.time_ms + i * MINUTE_MS, row,
		    &verdict);
	}
	CU_ASSERT_EQUAL(verdict.alarm, USUAL_RAISED);
	CU_ASSERT_EQUAL(verdict.causes[0].metric, 1);
	CU_ASSERT_DOUBLE_EQUAL(verdict.causes[0].level, 100, 3);
	usual_free(usual);
}

static void
another_version_is_distinguished_from_damage(void)
{
	learn_and_save();
	memcpy(changed, saved, length);
	changed[4]++;
	seal(changed, length);
	CU_ASSERT_EQUAL(load(changed, length), -ENOTSUP);
	CU_ASSERT(holds_what_was_saved());
}

static void
damaged_bytes_are_refused_and_change_nothing(void)
{
	struct random random = { 1 };

	learn_and_save();
	for (size_t round = 0; round < 500; round++) {
		size_t cut = round < 40 ? round : random_next(&random) % length;

		memcpy(changed, saved, length);
		changed[random_next(&random) % length] ^= 1 << round % 8;
		CU_ASSERT_EQUAL_FATAL(load(changed, length), -EBADMSG);
		memcpy(changed, saved, length);
		if (cut >= 4)
			seal(changed, cut);
		CU_ASSERT_EQUAL_FATAL(load(changed, cut), -EBADMSG);
	}
	CU_ASSERT(holds_what_was_saved());
}

static void
forge(struct random *random)
{
	memcpy(changed, saved, length);
	for (uint64_t n = 1 + random_next(random) % 6; n > 0; n--) {
		size_t at = random_next(random) % (n % 2 != 0 ? length : 1200);

		changed[at] = (uint8_t)random_next(random);
	}
	seal(changed, length);
}

static void
forged_bytes_are_refused_or_harmless(void)
{
	size_t taken = 0, refused = 0;

	learn_and_save();
	for (uint64_t seed = 1; seed <= 1000; seed++) {
		struct random random = { seed };

		forge(&random);
		if (load(changed, length) < 0) {
			CU_ASSERT_FATAL(holds_what_was_saved());
			refused++;
			continue;
		}
		taken++;
		for (int i = 0; i < 80; i++) {
			made_run(&node, MINUTE_MS, MINUTE_MS);
			CU_ASSERT_FATAL(isfinite(node.verdict.score +
			    node.verdict.threshold) && node.verdict.score >= 0);
		}
		CU_ASSERT_EQUAL_FATAL(load(saved, length), METRICS);
	}
	CU_ASSERT(taken > 100 && refused > 100);
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(a_restart_resumes_from_the_saved_state),
	TEST(the_bytes_are_little_endian_and_end_in_a_crc),
	TEST(metrics_are_matched_by_name_and_kind),
	TEST(another_version_is_distinguished_from_damage),
	TEST(damaged_bytes_are_refused_and_change_nothing),
	TEST(forged_bytes_are_refused_or_harmless),
};

SUITE_MAIN("detect-usual-save", tests)
