#include "man/plan_tables.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "lib/util.h"
#include "man/mdoc.h"

static const struct { const char *constant, *name; } strategies[] = {
#define STRATEGY(NAME, number, name, ...)	{ #NAME, name },
#include <drover/tables/strategies.def>
#undef STRATEGY
};

const char *
strategy_name_of(const char *constant)
{
	for (size_t i = 0; i < ARRAY_SIZE(strategies); i++)
		if (strcmp(strategies[i].constant, constant) == 0)
			return strategies[i].name;
	return constant;
}

void
table_plan_states(void)
{
	puts(".Bl -tag -width Ds");
#define PLAN_STATE(NAME, number, word, live, help)	mdoc_entry(word, help);
#include <drover/tables/plan_states.def>
#undef PLAN_STATE
	puts(".El");
}

void
table_step_states(void)
{
	puts(".Bl -tag -width Ds");
#define STEP_STATE(NAME, number, word, open, help)	mdoc_entry(word, help);
#include <drover/tables/step_states.def>
#undef STEP_STATE
	puts(".El");
}

void
table_guards(void)
{
	puts(".Bl -tag -width Ds");
#define GUARD(NAME, number, id, name, help)	mdoc_entry(id " " name, help);
#include <drover/tables/guards.def>
#undef GUARD
	puts(".El");
}

static bool
is_strategy(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(strategies); i++)
		if (strcmp(strategies[i].name, name) == 0)
			return true;
	return false;
}

/* The list of strategies describes the operations that have their names. */
void
table_operations(void)
{
	static const struct { const char *name, *help; } rows[] = {
#define OPERATION(NAME, number, name, BY, idempotence, DISRUPTIVE,	\
    timeout_ms, help)							\
	{ name, help },
#include <drover/tables/operations.def>
#undef OPERATION
	};
	const char *separator = "These operations carry out the strategy of "
	    "the same name:";

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		if (!is_strategy(rows[i].name))
			continue;
		printf("%s\n.Cm %s", separator, rows[i].name);
		separator = " ,";
	}
	puts(" .\nThe others are:\n.Bl -tag -width Ds");
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (!is_strategy(rows[i].name))
			mdoc_entry(rows[i].name, rows[i].help);
	puts(".El");
}

void
table_knobs(void)
{
	puts(".Bl -tag -width Ds");
#define KNOB(NAME, name, option, brief, variable, usual, values, WAY, help) \
	mdoc_entry(name, help);						\
	if (sizeof(option) > 1)						\
		printf(".Dl %s%s%s\n", option,				\
		    sizeof(variable) > 1 ? ", or " : "", variable);	\
	printf(".Dl %s\n", values);
#include <drover/tables/knobs.def>
#undef KNOB
	puts(".El");
}

void
table_strategies(void)
{
	puts(".Bl -tag -width Ds");
#define STRATEGY(NAME, number, name, risk, duration_ms, cost, undo, a, b, \
    help)								\
	mdoc_item("Cm", name);						\
	printf(" Pq risk %d, %d%%%s\n", risk, (a) / 40,			\
	    undo ? ", reversible" : "");				\
	mdoc_paragraph(help);
#include <drover/tables/strategies.def>
#undef STRATEGY
	puts(".El");
}
