#include "text/stored/legacy_rows.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/utf8.h"
#include "lib/util.h"
#include "text/guard_text.h"
#include "text/plan_row.h"
#include "text/stored/legacy_text.h"

/* The widths of the numbers.  A span is a start and a length. */
#define SUMMARY_BITS	7
#define NAME_BITS	6
#define START_BITS	9
#define LENGTH_BITS	8

/* The first bit of each number in the column "parts" of a fault. */
enum {
	SUMMARY_LENGTH = 0,
	ERROR_LENGTH = 7,
	SERVER_LENGTH = 13,
	QUOTATION_SPAN = 19,
	CHANGE_SPAN = 36
};

static size_t
get_bits(int64_t positions, unsigned int first, unsigned int count)
{
	return (uint64_t)positions >> first & ((1U << count) - 1);
}

/* An export removes private texts, but keeps the positions. */
static void
copy_range(char *part, size_t size, const char *text, size_t start,
    size_t length)
{
	str_clip(part, MIN(size, length + 1), start + length <= strlen(text) ?
	    text + utf8_boundary(text, start) : "");
}

static void
copy_span(char *part, size_t size, const char *text, int64_t positions,
    unsigned int first)
{
	copy_range(part, size, text, get_bits(positions, first, START_BITS),
	    get_bits(positions, first + START_BITS, LENGTH_BITS));
}

/*
 * Before 0.19.0, "evidence" started with "SERVER: SUMMARY (KNOWN ERROR)", the
 * quotation and the change were in "explanation", and "parts" located them.
 */
static void
unpack_parts(struct drover_fault_row *row)
{
	size_t server = get_bits(row->parts, SERVER_LENGTH, NAME_BITS);
	size_t summary = get_bits(row->parts, SUMMARY_LENGTH, SUMMARY_BITS);
	size_t name = get_bits(row->parts, ERROR_LENGTH, NAME_BITS);
	size_t used = server > 0 ? server + strlen(": ") : 0;
	char *evidence = row->evidence;

	copy_range(row->server, sizeof(row->server), evidence, 0, server);
	copy_range(row->summary, sizeof(row->summary), evidence, used, summary);
	used += summary;
	copy_range(row->known_error, sizeof(row->known_error), evidence,
	    used + strlen(" ("), name);
	if (name > 0)
		used += name + strlen(" ()");
	if (summary + name > 0)
		used += strlen("; ");
	used = utf8_boundary(evidence, MIN(used, strlen(evidence)));
	memmove(evidence, evidence + used, strlen(evidence + used) + 1);
	copy_span(row->quotation, sizeof(row->quotation), row->explanation,
	    row->parts, QUOTATION_SPAN);
	copy_span(row->change, sizeof(row->change), row->explanation,
	    row->parts, CHANGE_SPAN);
	row->parts = 0;
}

void
legacy_fill_fault(struct drover_fault_row *row)
{
	if (row->parts != 0)
		unpack_parts(row);
	/* A new member also publishes the findings of an older leader. */
	if (row->wanted == 0 && str_has_prefix(row->class, "placement.") &&
	    str_has_prefix(row->text, "0 of "))
		row->wanted = strtoll(row->text + strlen("0 of "), NULL, 10);
}

void
legacy_fill_prediction(struct drover_prediction_row *row)
{
	if (!row->typed)
		row->unproven = legacy_is_unproven(row->text);
}

/* Return the number before a label in "10 x 1.62 novelty", or 1. */
static double
parse_factor(const char *parts, const char *label)
{
	const char *at = strstr(parts, label);

	if (at == NULL)
		return 1;
	while (at > parts && at[-1] != ' ')
		at--;
	return strtod(at, NULL);
}

/* Parse "G10 hold: hold 3 is in force" or "G10 hold: have 3, need 0". */
static void
parse_guard(struct drover_plan_row *row, const char *item)
{
	char name[sizeof(row->guard_1)], reason[GUARD_TEXT_BYTES] = "";
	int64_t have, need;

	if (sscanf(item, " %23[^:;]: %95[^;]", name, reason) < 1)
		return;
	if (sscanf(reason, "have %" SCNd64 ", need %" SCNd64, &have,
	    &need) == 2)
		(void)guard_text(name, have, need, reason);
	plan_row_add_guard(row, name, reason);
}

void
legacy_fill_plan(struct drover_plan_row *row)
{
	const char *parts = row->risk_parts, *item = row->guards;

	/* A change of the clock moves the deadline, so it is not exact. */
	if (row->decide_by - row->proposed >
	    LEGACY_NO_DEADLINE_MS / 2 * NS_PER_MS)
		row->decide_by = 0;
	if (row->typed)
		return;
	row->has_impact = strchr(row->impact, ':') != NULL;
	row->risk_base = parts[0] != '\0' ? strtod(parts, NULL) : NAN;
	row->risk_scope = parse_factor(parts, " scope");
	row->risk_state = parse_factor(parts, " state");
	row->risk_novelty = parse_factor(parts, " novelty");
	row->risk_trust = parse_factor(parts, " trust");
	row->guard_1[0] = row->guard_2[0] = row->guard_3[0] = '\0';
	row->guards_pass = strcmp(item, "all pass") == 0;
	while (!row->guards_pass && *item != '\0') {
		parse_guard(row, item);
		item += strcspn(item, ";");
		item += strspn(item, ";");
	}
}

void
legacy_fill_step(struct drover_step_row *row)
{
	struct step_input input;

	if (row->typed)
		return;
	input = legacy_parse_argument(row->operation, row->argument);
	row->force = (input.flags & STEP_FORCE) != 0;
	str_set(row->operand, sizeof(row->operand), input.operand);
}
