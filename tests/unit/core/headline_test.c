/* Test the first line of a notification. */
#include <string.h>

#include "core/notify/notice.h"
#include "detect/fault.h"
#include "lib/str.h"
#include "tests/unit/suite.h"

#define TITLE	"major: model.failing of n1/ollama tiny"

static struct drover_fault_row row;
static struct fault_notice notice;

static const char *
format_line(const char *explanation, const char *advice)
{
	static char line[NOTICE_TITLE_BYTES];

	str_clip(row.explanation, sizeof(row.explanation), explanation);
	str_clip(row.advice, sizeof(row.advice), advice);
	notice_headline(&notice, line);
	CU_ASSERT(strlen(line) <= NOTICE_HEADLINE_MAX);
	return line;
}

static void
open_fault(void)
{
	row = (struct drover_fault_row){ .diagnosis = "error" };
	notice = (struct fault_notice){ .kind = NOTICE_OPEN, .fault = 7,
		.class = "model.failing", .severity = DROVER_SEVERITY_MAJOR,
		.target = "n1/ollama", .device = "tiny", .diagnosed = &row,
		.symptom = "every request fails" };
}

static void
has_one_action(void)
{
	open_fault();
	CU_ASSERT_STRING_EQUAL(format_line("no space", "free some"),
	    TITLE ": no space; free some");
	CU_ASSERT_STRING_EQUAL(format_line("", ""),
	    TITLE ": every request fails; read the server's log for the "
	    "model's error");
	notice.plan = 9;
	CU_ASSERT_STRING_EQUAL(format_line("it exited", "find out why"),
	    TITLE ": it exited; run droverctl approve 9");
	str_set(row.diagnosis, sizeof(row.diagnosis), "suspended");
	CU_ASSERT_STRING_EQUAL(format_line("it is stopped", "resume it"),
	    TITLE ": it is stopped; resume it");
	notice.kind = NOTICE_OVER;
	CU_ASSERT_STRING_EQUAL(format_line("it is stopped", "resume it"),
	    "resolved: model.failing of n1/ollama tiny");
	notice.unannounced = true;
	CU_ASSERT_STRING_EQUAL(format_line("", ""),
	    "occurred and ended: model.failing of n1/ollama tiny");
}

static void
keeps_the_root_cause(void)
{
	const char *whole = "requests fail with \"unable to load model: "
	    "/usr/share/ollama/.ollama/models/blobs/sha256-0123\", and the log "
	    "says \"error loading model\"; this began after a change";

	open_fault();
	/* An older node sends no summary. */
	CU_ASSERT(str_has_prefix(format_line(whole, "undo it"),
	    TITLE ": requests fail with \"unable to load model"));
	CU_ASSERT(str_has_suffix(format_line(whole, "undo it"),
	    " ...; undo it"));
	str_set(row.summary, sizeof(row.summary), "the model cannot load "
	    "since OLLAMA_NUM_PARALLEL changed from 1 to 300");
	CU_ASSERT(str_has_suffix(format_line(whole, "undo it"),
	    "from 1 to 300; undo it"));
	CU_ASSERT(str_has_suffix(format_line(whole, CLIP(whole, 100)),
	    "from 1 to 300; see droverctl fault 7"));
}

static void
every_class_has_a_headline(void)
{
	struct drover_fault_row fault = { .target = "n1/ollama",
		.device = "hf.co/me/tiny:latest" };

	for (size_t i = 0; fault_kind_at(i) != NULL; i++) {
		str_set(fault.class, sizeof(fault.class),
		    fault_kind_at(i)->name);
		CU_ASSERT_FALSE(str_has_prefix(FAULT_HEADLINE(&fault),
		    fault.class));
	}
	str_set(fault.class, sizeof(fault.class), "model.missing");
	CU_ASSERT_STRING_EQUAL(FAULT_HEADLINE(&fault),
	    "tiny is missing from ollama on n1");
	/* This fault stays open after the model has been unloaded. */
	str_set(fault.class, sizeof(fault.class), "model.offgpu");
	CU_ASSERT_STRING_EQUAL(FAULT_HEADLINE(&fault),
	    "tiny on n1 fell back to the CPU");
	str_set(fault.class, sizeof(fault.class), "key.budget");
	str_set(fault.device, sizeof(fault.device), "key/lab/team");
	CU_ASSERT_STRING_EQUAL(FAULT_HEADLINE(&fault),
	    "the key lab/team has used up its budget");
}

static void
never_cuts_advice_or_a_character(void)
{
	char text[sizeof(row.advice)] = "";
	const char *line;

	open_fault();
	for (size_t i = 0; i < sizeof(text) / 3; i++) {
		str_add(text, sizeof(text), "\u6cb3");
		line = format_line(text, text);
		CU_ASSERT(str_has_suffix(line, text) ||
		    str_has_suffix(line, "; see droverctl fault 7"));
		CU_ASSERT(strstr(line, "...") == NULL ||
		    strstr(line, "\u6cb3 ...;") != NULL);
	}
}

static const struct suite_test tests[] = {
	{ "has one action", has_one_action },
	{ "every class has a headline", every_class_has_a_headline },
	{ "keeps the root cause", keeps_the_root_cause },
	{ "never cuts advice or a character",
	    never_cuts_advice_or_a_character },
};

SUITE_MAIN("core-headline", tests)
