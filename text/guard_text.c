#include "guard_text.h"
#include "lib/util.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"

enum guard_number {
	GUARD_NONE,
#define GUARD(NAME, number, id, name, help)	GUARD_##NAME = (number),
#include <drover/tables/guards.def>
#undef GUARD
};

static const struct {
	enum guard_number	 number;
	const char		*id;
	const char		*name;
} guards[] = {
#define GUARD(NAME, number, id, name, help)	{ GUARD_##NAME, id, name },
#include <drover/tables/guards.def>
#undef GUARD
};

static enum guard_number
find_guard(const char *guard)
{
	size_t length = strcspn(guard, " "), i;

	for (i = 0; i < ARRAY_SIZE(guards); i++)
		if (strcmp(guards[i].name, guard) == 0 ||
		    (strlen(guards[i].id) == length &&
		    strncmp(guards[i].id, guard, length) == 0))
			return guards[i].number;
	return GUARD_NONE;
}

/*
 * Return the message template. {have} and {need} stand for the actual and
 * required values, and {s} for a plural "s" unless the actual value is 1.
 */
static const char *
choose_template(enum guard_number guard, int64_t have, int64_t need)
{
	switch (guard) {
	case GUARD_MIN_READY:
		return have == 0 ? "a model would become unavailable" :
		    "a model would keep {have} ready slot{s} but needs {need}";
	case GUARD_BUDGET:
		/* During the pause after a rollback, "have" is 1. */
		return need == 0 ? "plan {have} has locked the node or "
		    "backend" :
		    "{have} disruptive plan{s} running or just finished "
		    "(limit {need})";
	case GUARD_PACE:
		return have == 0 ? "waiting {need} s after a failed repair" :
		    "{have} similar plan{s} already running (limit {need})";
	case GUARD_ATTEMPTS:
		return "{have} repair{s} tried in the last hour (limit {need})";
	case GUARD_QUORUM:
		return "{have} voter{s} would remain, but a quorum needs "
		    "{need}";
	case GUARD_LEADER:
		return "the node is the cluster leader";
	case GUARD_DRAINS:
		return "{have} drain{s} started in the last hour (limit "
		    "{need})";
	case GUARD_FLAP:
		return "the fault is flapping ({have} penalty points, limit "
		    "{need})";
	case GUARD_STORM:
		return "{have} node{s} reported the same fault at once";
	case GUARD_HOLD:
		return "hold {have} is in force";
	case GUARD_FRESH:
		return have == INT64_MAX ? "the node has sent no measurements" :
		    "the evidence is {have} s old (limit {need} s)";
	case GUARD_EXTENT:
		return "a plan for {have} node{s} needs two approvals";
	case GUARD_ONE_CHANGE:
		return "plan {have} must finish first";
	case GUARD_DISK:
		return "the state directory has {have} MiB free but needs "
		    "{need} MiB";
	case GUARD_VANISHED:
		return "{have} node{s} went down within a minute (limit "
		    "{need})";
	case GUARD_BATCH_WAIT:
		return "waiting to see whether plan {have} works";
	case GUARD_BATCH_STOP:
		return "plan {have} failed; approve again to resume, or wait "
		    "{need} s";
	default:
		return "the guard measured {have} against a limit of {need}";
	}
}

/* Convert milliseconds to seconds. */
static int64_t
scale(enum guard_number guard, int64_t have, int64_t need, bool is_need)
{
	int64_t value = is_need ? need : have;

	if (guard == GUARD_FRESH || (guard == GUARD_PACE && have == 0) ||
	    (guard == GUARD_BATCH_STOP && is_need))
		return value / MS_PER_S + (value % MS_PER_S > 0);
	return value;
}

const char *
guard_text(const char *guard, int64_t have, int64_t need,
    char text[GUARD_TEXT_BYTES])
{
	enum guard_number number = find_guard(guard);
	const char *at = choose_template(number, have, need);

	text[0] = '\0';
	for (; *at != '\0'; at++) {
		if (*at != '{') {
			str_add(text, GUARD_TEXT_BYTES, "%c", *at);
			continue;
		}
		if (at[1] != 's')
			str_add(text, GUARD_TEXT_BYTES, "%" PRId64,
			    scale(number, have, need, at[1] == 'n'));
		else if (have != 1)
			str_add(text, GUARD_TEXT_BYTES, "s");
		at = strchr(at, '}');
	}
	return text;
}
