/*
 * Use the tables that are installed with libdrover as external programs have
 * done since commit 3fbd3e9.  Later additions to a table must use new macros,
 * so that this file keeps compiling.
 */
#include <stdio.h>

#include <drover/segment.h>

#define EVENT(NAME, kind, severity, page, help)	kind,
static const char *const events[] = {
#include <drover/tables/events.def>
};

#define FAULT(NAME, number, name, TYPE, SCOPE, SEVERITY, confirm_ms,	\
    clear_ms, watch, page, help)					\
	{ number, name, #TYPE, page, help, clear_ms, watch },
static const struct {
	int		 number;
	const char	*name, *type, *page, *help;
	int		 clear_ms, watch;
} faults[] = {
#include <drover/tables/faults.def>
};

#define STRATEGY(NAME, number, name, risk, duration_ms, cost_slot_s, undo, \
    a, b, help)								\
	name,
static const char *const strategies[] = {
#include <drover/tables/strategies.def>
};

#define OPERATION(NAME, number, name, BY, idempotence, DISRUPTIVE, ...)	name,
static const char *const operations[] = {
#include <drover/tables/operations.def>
};

#define REPLY(number, NAME, http, text)	number,
static const int replies[] = {
#include <drover/tables/replies.def>
};

#define REMEDY(CLASS, STRATEGY)	#CLASS " " #STRATEGY,
static const char *const remedies[] = {
#include <drover/tables/remedies.def>
};

#define COUNT(list)	(sizeof(list) / sizeof((list)[0]))

int
main(void)
{
	printf("%zu %zu %zu %zu %zu %zu\n", COUNT(events), COUNT(faults),
	    COUNT(strategies), COUNT(operations), COUNT(replies),
	    COUNT(remedies));
	printf("%s %s, column type %d\n", faults[0].name, faults[0].type,
	    DROVER_TYPE_ENUM8);
	return events[0] == NULL || strategies[0] == NULL ||
	    operations[0] == NULL || replies[0] == 0 || remedies[0] == NULL;
}
