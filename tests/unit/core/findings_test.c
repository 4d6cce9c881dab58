/*
 * Test the serialization of findings.  They must survive transfer to a machine
 * with a different clock, and malformed reports must be rejected.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/faults/findings.h"
#include "rules/cluster_state.h"
#include "tests/unit/suite.h"

#define HERE_MS		5000000
#define THERE_MS	900

static struct findings findings, others;
static char *bytes;
static bool whole;

static void
add_standing(const char *object, const char *device, const char *text)
{
	struct finding_standing *standing;

	findings.standing = reallocarray(findings.standing,
	    findings.standing_count + 1, sizeof(*standing));
	CU_ASSERT_PTR_NOT_NULL_FATAL(findings.standing);
	standing = &findings.standing[findings.standing_count++];
	memset(standing, 0, sizeof(*standing));
	findings_set_place(&standing->place, object, device);
	standing->class = FAULT_DISK_FULL;
	standing->since_ms = HERE_MS - 700;
	standing->confidence_ppm = 990000;
	standing->value_milli = 97500;
	standing->threshold_milli = FINDING_NO_VALUE;
	snprintf(standing->text, sizeof(standing->text), "%s", text);
}

static void
begin(void)
{
	findings = (struct findings){ .run = 7, .revision = 3,
		.begun_ms = HERE_MS - 60000, .gap_ms = 30000 };
	findings.reached = calloc(1, sizeof(*findings.reached));
	findings.ahead = calloc(1, sizeof(*findings.ahead));
	CU_ASSERT_PTR_NOT_NULL_FATAL(findings.reached);
	CU_ASSERT_PTR_NOT_NULL_FATAL(findings.ahead);
	findings.reached_count = findings.ahead_count = 1;
	findings.reached[0] = (struct finding_reached){
		.class = FAULT_PREDICTED_DISK_FULL, .number = 12,
		.at_ms = HERE_MS - 2000, .found_ms = HERE_MS - 1000 };
	findings_set_place(&findings.reached[0].place, "n1", "disk");
	findings_set_place(&findings.ahead[0], "n1", "disk");
}

static void
end(void)
{
	findings_free(&findings);
	findings_free(&others);
	free(bytes);
	bytes = NULL;
}

static int
send(bool all, const char *node)
{
	free(bytes);
	bytes = findings_write(&findings, HERE_MS, all);
	CU_ASSERT_PTR_NOT_NULL_FATAL(bytes);
	findings_free(&others);
	return findings_read(&others, node, bytes, strlen(bytes), THERE_MS,
	    &whole);
}

static void
times_converted_to_reader_clock(void)
{
	const struct finding_standing *standing;

	begin();
	add_standing("n1", "disk", "used 97.5 %, limit 95 %");
	CU_ASSERT_EQUAL_FATAL(send(true, "n1"), 0);
	CU_ASSERT_TRUE(whole);
	CU_ASSERT_EQUAL(others.begun_ms, THERE_MS - 60000);
	CU_ASSERT_EQUAL(others.gap_ms, 30000);
	standing = findings_find(&others, FAULT_DISK_FULL, "n1", "disk");
	CU_ASSERT_PTR_NOT_NULL_FATAL(standing);
	CU_ASSERT_EQUAL(standing->since_ms, THERE_MS - 700);
	CU_ASSERT_EQUAL(standing->value_milli, 97500);
	CU_ASSERT_EQUAL(standing->threshold_milli, FINDING_NO_VALUE);
	CU_ASSERT_STRING_EQUAL(standing->text, "used 97.5 %, limit 95 %");
	CU_ASSERT_EQUAL_FATAL(others.reached_count, 1);
	CU_ASSERT_EQUAL(others.reached[0].number, 12);
	CU_ASSERT_EQUAL(others.reached[0].at_ms, THERE_MS - 2000);
	CU_ASSERT_EQUAL(others.reached[0].found_ms, THERE_MS - 1000);
	CU_ASSERT_TRUE(findings_has_predictor(&others, "n1", "disk"));
	CU_ASSERT_FALSE(findings_has_predictor(&others, "n1", ""));
	end();
}

static void
unchanged_report_takes_few_bytes(void)
{
	begin();
	add_standing("n1", "disk", "full");
	CU_ASSERT_EQUAL(send(false, "n1"), 0);
	CU_ASSERT_FALSE(whole);
	CU_ASSERT_EQUAL(others.run, 7);
	CU_ASSERT_EQUAL(others.revision, 3);
	CU_ASSERT_EQUAL(others.standing_count, 0);
	CU_ASSERT_TRUE(strlen(bytes) < 80);
	end();
}

static void
node_cannot_report_for_another_node(void)
{
	begin();
	add_standing("n1/ollama", "", "down");
	CU_ASSERT_EQUAL(send(true, "n1"), 0);
	CU_ASSERT_EQUAL(send(true, "n"), -EPROTO);
	CU_ASSERT_EQUAL(send(true, "n2"), -EPROTO);
	CU_ASSERT_EQUAL(others.standing_count, 0);
	end();
}

static void
names_and_texts_sanitized(void)
{
	const size_t fits = sizeof(findings.standing->place.device) - 2;
	char name[200];

	begin();
	memset(name, 'x', sizeof(name) - 1);
	name[sizeof(name) - 1] = '\0';
	/* The length limit falls inside this multibyte character. */
	memcpy(name + fits, "\xc3\xa9", 2);
	add_standing("n1", name, "a\tb");
	CU_ASSERT_EQUAL(send(true, "n1"), 0);
	CU_ASSERT_EQUAL(strlen(others.standing[0].place.device), fits);
	CU_ASSERT_STRING_EQUAL(others.standing[0].text, "a?b");
	end();
}

static void
findings_that_do_not_fit_omitted(void)
{
	char device[8];
	int i;

	begin();
	for (i = 0; i < FINDINGS_STANDING_MAX + 10; i++) {
		snprintf(device, sizeof(device), "%d", i);
		add_standing("n1", device, "full");
	}
	CU_ASSERT_EQUAL(send(true, "n1"), 0);
	CU_ASSERT_EQUAL(others.standing_count, FINDINGS_STANDING_MAX);
	CU_ASSERT_STRING_EQUAL(others.standing[0].place.device, "0");
	end();
}

static int
read_text(const char *text)
{
	return findings_read(&others, "n1", text, strlen(text), THERE_MS,
	    &whole);
}

#define HEAD	"{\"run\":1,\"revision\":1,\"begun_ms\":1,\"gap_ms\":1"
#define PLACE	"\"object\":\"n1\",\"device\":\"\""

static void
malformed_report_rejected(void)
{
	static const char *const texts[] = { "", "[]", "{}", "{\"run\":1",
		"{\"run\":-1,\"revision\":1,\"begun_ms\":1,\"gap_ms\":1}",
		"{\"run\":1,\"revision\":1,\"begun_ms\":1e9,\"gap_ms\":1}",
		HEAD ",\"standing\":[]}",
		HEAD ",\"standing\":{},\"reached\":[],\"ahead\":[]}",
		HEAD ",\"standing\":[1],\"reached\":[],\"ahead\":[]}",
		HEAD ",\"standing\":[],\"reached\":[],\"ahead\":[{}]}",
		HEAD ",\"standing\":[],\"reached\":[{\"class\":18," PLACE
		    ",\"number\":0,\"age_ms\":1,\"found_ms\":1}],"
		    "\"ahead\":[]}" };
	size_t i;

	for (i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		CU_ASSERT_EQUAL(read_text(texts[i]), -EPROTO);
	CU_ASSERT_EQUAL(read_text(HEAD "}"), 0);
	CU_ASSERT_EQUAL(read_text(HEAD ",\"standing\":[],\"reached\":[],"
	    "\"ahead\":[{" PLACE "}]}"), 0);
	findings_free(&others);
}

static void
class_of_newer_version_skipped(void)
{
	begin();
	add_standing("n1", "a", "full");
	add_standing("n1", "b", "full");
	findings.standing[0].class = (enum fault_class)60000;
	CU_ASSERT_EQUAL(send(true, "n1"), 0);
	CU_ASSERT_EQUAL_FATAL(others.standing_count, 1);
	CU_ASSERT_STRING_EQUAL(others.standing[0].place.device, "b");
	end();
}

static void
worst_findings_survive_a_full_report(void)
{
	char device[8];

	begin();
	for (int i = 0; i <= FINDINGS_STANDING_MAX; i++) {
		snprintf(device, sizeof(device), "%d", i);
		add_standing("n1", device, "full");
	}
	findings.standing[FINDINGS_STANDING_MAX].class = FAULT_BACKEND_STUCK;
	CU_ASSERT_EQUAL(send(true, "n1"), 0);
	CU_ASSERT_PTR_NOT_NULL(findings_find(&others, FAULT_BACKEND_STUCK, "n1",
	    device));
	end();
}

static void
new_class_needs_its_level(void)
{
	for (int level = FEATURE_EMBEDDINGS - 1; level <= FEATURE_EMBEDDINGS;
	    level++) {
		begin();
		findings.level = level;
		add_standing("n1", "tiny", "fails");
		findings.standing[0].class = FAULT_EMBEDDING_REFUSED;
		CU_ASSERT_EQUAL_FATAL(send(true, "n1"), 0);
		CU_ASSERT_EQUAL(others.standing_count,
		    level == FEATURE_EMBEDDINGS);
		end();
	}
}

static const struct suite_test tests[] = {
	{ "times are converted to the reader's clock",
	    times_converted_to_reader_clock },
	{ "an unchanged report takes a few bytes",
	    unchanged_report_takes_few_bytes },
	{ "a node cannot report for another node",
	    node_cannot_report_for_another_node },
	{ "names and texts are sanitized", names_and_texts_sanitized },
	{ "findings that do not fit are omitted",
	    findings_that_do_not_fit_omitted },
	{ "a malformed report is rejected", malformed_report_rejected },
	{ "a class of a newer version is skipped",
	    class_of_newer_version_skipped },
	{ "the worst findings survive a full report",
	    worst_findings_survive_a_full_report },
	{ "a new class needs its level", new_class_needs_its_level },
};

SUITE_MAIN("core-findings", tests)
