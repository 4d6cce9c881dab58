/*
 * Test the detection of corrupt model files, with real files in virtual time.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/sample/scrub.h"
#include "lib/util.h"
#include "rules/digest.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define MIB		(1 << 20)
#define BYTES		(3 * MIB + 5)
#define WRITTEN_S	1000000000

static char store[SCRATCH_BYTES], digits[DIGEST_TEXT];
static unsigned char weights[BYTES];
static struct scrub_report report;
static struct scrub *scrub;
static int64_t now_ms;

static const char *
path_of(const char *name, const char *more)
{
	static char paths[2][SCRATCH_BYTES + 128];
	static int turn;

	turn = !turn;
	snprintf(paths[turn], sizeof(paths[0]), "%s/%s%s", store, name, more);
	return paths[turn];
}

static const char *
blob(void)
{
	return path_of("blobs/sha256-", digits);
}

/* Write a blob with a given mtime, because bit rot leaves it unchanged. */
static void
write_blob(const char *path, size_t bytes, time_t written_s)
{
	const struct timespec times[2] = { { .tv_sec = written_s },
		{ .tv_sec = written_s } };
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0644);

	CU_ASSERT_EQUAL(write(fd, weights, bytes), (ssize_t)bytes);
	CU_ASSERT_EQUAL(futimens(fd, times), 0);
	close(fd);
}

static void
rot(time_t written_s)
{
	weights[BYTES - 1] ^= 1;
	write_blob(blob(), BYTES, written_s);
	weights[BYTES - 1] ^= 1;
}

static void
write_manifest(const char *tag)
{
	FILE *file = fopen(path_of("manifests/h/", tag), "w");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fprintf(file, "{\"config\":{\"digest\":\"sha256:%s\",\"size\":%d},"
	    "\"layers\":[{\"digest\":\"sha256:%s\"}]}", digits, BYTES, digits);
	CU_ASSERT_EQUAL(fclose(file), 0);
}

static void
restart(void)
{
	struct store_reader reader;

	scrub_free(scrub);
	store_reader_init(&reader, NULL, "", store);
	scrub = scrub_new(&reader, path_of("scrub.json", ""));
	CU_ASSERT_PTR_NOT_NULL_FATAL(scrub);
}

static void
begin(void)
{
	unsigned char sum[DIGEST_BYTES];

	scratch_make(store, "scrub");
	CU_ASSERT_EQUAL(mkdir(path_of("blobs", ""), 0755), 0);
	CU_ASSERT_EQUAL(mkdir(path_of("manifests", ""), 0755), 0);
	CU_ASSERT_EQUAL(mkdir(path_of("manifests/h", ""), 0755), 0);
	CU_ASSERT_EQUAL(digest(weights, BYTES, sum), 0);
	digest_text(sum, DIGEST_BYTES, digits);
	write_blob(blob(), BYTES, WRITTEN_S);
	write_manifest("a");
	now_ms = WRITTEN_S * INT64_C(1000);
	restart();
}

static void
end(void)
{
	scrub_free(scrub);
	scrub = NULL;
	scratch_remove(store);
}

/*
 * Advance by ms, then step once per second until nothing is due.  Returns the
 * number of steps.
 */
static int
after(int64_t ms, int64_t bytes)
{
	int steps = 0;

	now_ms += ms;
	do {
		scrub_step(scrub, &(struct scrub_order){ .now_ms = now_ms,
		    .interval_ms = DAY_MS, .bytes = bytes }, &report);
		CU_ASSERT_TRUE_FATAL(++steps < 1000);
	} while (report.due_ms <= (now_ms += 1000));
	return steps;
}

static bool
says(const char *text)
{
	return report.count == 1 && strstr(report.damage[0].text, text) != NULL;
}

static void
scrubbing_respects_interval_and_rate_limit(void)
{
	begin();
	CU_ASSERT_EQUAL(after(DAY_MS / 2, MIB / 4), 1);
	CU_ASSERT_EQUAL(after(DAY_MS / 2, MIB / 4), 13);
	CU_ASSERT_EQUAL(report.count, 0);
	restart();
	CU_ASSERT_EQUAL(after(DAY_MS / 2, MIB / 4), 1);
	CU_ASSERT_EQUAL(after(DAY_MS / 2, MIB), 4);
	end();
}

static void
suspect(const char *model)
{
	struct scrub_order order = { .now_ms = now_ms, .interval_ms = DAY_MS,
		.bytes = 2 * BYTES, .scans = true };

	snprintf(order.suspect, sizeof(order.suspect), "%s", model);
	scrub_step(scrub, &order, &report);
	(void)after(1000, MIB);
}

static void
failing_model_checked_at_once(void)
{
	begin();
	(void)after(2 * SCRUB_REREAD_MS, MIB);
	rot(WRITTEN_S);
	suspect("");
	suspect("other");
	CU_ASSERT_EQUAL(report.count, 0);
	suspect("h:a");
	CU_ASSERT_TRUE(says("does not match"));
	end();

	begin();
	(void)after(1000, MIB);
	write_blob(blob(), BYTES - 1, WRITTEN_S);
	suspect("");
	CU_ASSERT_TRUE(says("wrong size"));
	end();
}

static void
corruption_remembered_until_file_replaced(void)
{
	begin();
	rot(WRITTEN_S);
	after(DAY_MS, MIB);
	CU_ASSERT_TRUE(says("does not match"));
	CU_ASSERT_STRING_EQUAL(report.damage[0].model, "h:a");
	restart();
	CU_ASSERT_EQUAL(after(0, MIB), 1);
	CU_ASSERT_TRUE(says("does not match"));

	/* Simulate a failed repair. */
	CU_ASSERT_EQUAL(rename(blob(), path_of("aside", "")), 0);
	after(SCRUB_DAMAGED_MS, MIB);
	CU_ASSERT_TRUE(says("is missing"));
	CU_ASSERT_EQUAL(rename(path_of("aside", ""), blob()), 0);
	after(SCRUB_DAMAGED_MS, MIB);
	CU_ASSERT_TRUE(says("does not match"));

	write_blob(path_of("new", ""), BYTES, WRITTEN_S);
	CU_ASSERT_EQUAL(rename(path_of("new", ""), blob()), 0);
	now_ms += SCRUB_DAMAGED_MS;
	scrub_step(scrub, &(struct scrub_order){ .now_ms = now_ms,
	    .interval_ms = DAY_MS, .bytes = 1 }, &report);
	CU_ASSERT_EQUAL(report.count, 0);
	end();
}

static void
damage_reported_while_repair_replaces_manifest(void)
{
	begin();
	rot(WRITTEN_S);
	after(DAY_MS, MIB);
	CU_ASSERT_EQUAL(mkdir(path_of("manifests/h/drover-repair", ""), 0755),
	    0);
	write_manifest("drover-repair/1");
	CU_ASSERT_EQUAL(unlink(path_of("manifests/h/a", "")), 0);
	CU_ASSERT_EQUAL(rename(blob(), path_of("aside", "")), 0);
	after(SCRUB_DAMAGED_MS, MIB);
	CU_ASSERT_TRUE(says("is missing"));
	CU_ASSERT_STRING_EQUAL(report.damage[0].model, "h:a");

	/* The verdict survives, so the file need not be read again. */
	write_manifest("a");
	CU_ASSERT_EQUAL(rename(path_of("aside", ""), blob()), 0);
	CU_ASSERT_EQUAL(after(SCRUB_DAMAGED_MS, MIB), 1);
	CU_ASSERT_TRUE(says("does not match"));
	end();
}

static void
modified_file_checked_next_for_each_model(void)
{
	begin();
	write_manifest("b");
	after(0, MIB);
	restart();
	rot(WRITTEN_S + 5);
	after(SCRUB_LOOK_MS, MIB);
	CU_ASSERT_EQUAL(report.count, 2);
	write_blob(blob(), BYTES, WRITTEN_S + 9);
	after(SCRUB_DAMAGED_MS, MIB);
	CU_ASSERT_EQUAL(report.count, 0);
	end();
}

static void
size_change_damage_but_removal_not(void)
{
	begin();
	write_blob(blob(), 1000, WRITTEN_S);
	CU_ASSERT_EQUAL(after(0, 1), 1);
	CU_ASSERT_TRUE(says("wrong size"));
	CU_ASSERT_EQUAL(unlink(path_of("manifests/h/a", "")), 0);
	after(SCRUB_DAMAGED_MS, 1);
	CU_ASSERT_EQUAL(report.count, 0);
	end();
}

static void
failed_scan_keeps_records(void)
{
	begin();
	CU_ASSERT_EQUAL(after(DAY_MS, MIB), 4);
	CU_ASSERT_EQUAL(rename(path_of("manifests", ""), path_of("kept", "")),
	    0);
	write_blob(path_of("manifests", ""), 0, WRITTEN_S);
	CU_ASSERT_EQUAL(after(SCRUB_LOOK_MS, MIB), 1);
	CU_ASSERT_EQUAL(unlink(path_of("manifests", "")), 0);
	CU_ASSERT_EQUAL(rename(path_of("kept", ""), path_of("manifests", "")),
	    0);
	/* The blob is not read again. */
	CU_ASSERT_EQUAL(after(SCRUB_LOOK_MS, MIB), 1);
	end();
}

static void
file_that_returns_is_not_damaged(void)
{
	begin();
	after(0, MIB);
	CU_ASSERT_EQUAL(rename(blob(), path_of("kept", "")), 0);
	after(DAY_MS, MIB);
	CU_ASSERT_TRUE(says("is missing"));
	CU_ASSERT_EQUAL(rename(path_of("kept", ""), blob()), 0);
	after(SCRUB_DAMAGED_MS, MIB);
	CU_ASSERT_EQUAL(report.count, 0);
	end();
}

static const struct suite_test tests[] = {
	{ "scrubbing respects its interval and rate limit",
	    scrubbing_respects_interval_and_rate_limit },
	{ "corruption is remembered until the file is replaced",
	    corruption_remembered_until_file_replaced },
	{ "damage is reported while a repair replaces the manifest",
	    damage_reported_while_repair_replaces_manifest },
	{ "a modified file is checked next for each model",
	    modified_file_checked_next_for_each_model },
	{ "a failing model is checked at once", failing_model_checked_at_once },
	{ "a size change is damage, but a removal is not",
	    size_change_damage_but_removal_not },
	{ "a failed scan keeps the records", failed_scan_keeps_records },
	{ "a file that returns is not damaged",
	    file_that_returns_is_not_damaged },
};

SUITE_MAIN("core-scrub", tests)
