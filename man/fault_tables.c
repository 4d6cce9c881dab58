#include "man/fault_tables.h"

#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "man/mdoc.h"
#include "man/plan_tables.h"

static const char *
fault_class_name(const char *constant)
{
#define FAULT(NAME, number, name, TYPE, SCOPE, SEVERITY, confirm_ms,	\
    clear_ms, watch, page, help)					\
	if (strcmp(constant, #NAME) == 0)				\
		return name;
#include <drover/tables/faults.def>
#undef FAULT
	return constant;
}

void
table_fault_states(void)
{
	puts(".Bl -tag -width Ds");
#define FAULT_STATE(NAME, number, word, live, help)	mdoc_entry(word, help);
#include <drover/tables/fault_states.def>
#undef FAULT_STATE
	puts(".El");
}

void
table_diagnoses(void)
{
	puts(".Bl -tag -width contention");
#define DIAGNOSIS(NAME, word, help)	mdoc_entry(word, help);
#include "lib/detect/health/diagnoses.def"
#undef DIAGNOSIS
	puts(".El");
}

static void
print_remedies(const char *class)
{
	static const struct { const char *class, *strategy; } remedies[] = {
#define REMEDY(CLASS, STRATEGY)	{ #CLASS, #STRATEGY },
#define LATER_REMEDY	REMEDY
#include <drover/tables/remedies.def>
#undef REMEDY
	};
	size_t count = 0;

	for (size_t i = 0; i < ARRAY_SIZE(remedies); i++)
		if (strcmp(fault_class_name(remedies[i].class), class) == 0)
			printf("%s\n.Li %s", count++ == 0 ? ".br\nStrategies:" :
			    " ,", strategy_name_of(remedies[i].strategy));
	if (count > 0)
		putchar('\n');
}

static void
print_fault_class(const struct mdoc_row *class)
{
	mdoc_item("Cm", class->name);
	fputs(" Pq ", stdout);
	mdoc_lower(class->severity);
	if (class->confirm_ms > 0)
		printf(", opens %ds", class->confirm_ms / 1000);
	if (class->clear_ms > 0)
		printf(", clears %ds", class->clear_ms / 1000);
	putchar('\n');
	mdoc_sentence(class->help);
	print_remedies(class->name);
}

void
table_fault_classes(void)
{
	static const struct mdoc_row rows[] = {
#define FAULT(NAME, number, name, TYPE, SCOPE, SEVERITY, confirm_ms,	\
    clear_ms, watch, page, help)					\
	{ page, name, #SEVERITY, help, confirm_ms, clear_ms },
#include <drover/tables/faults.def>
#undef FAULT
	};

	mdoc_by_runbook(rows, ARRAY_SIZE(rows), print_fault_class);
}

void
table_outcomes(void)
{
	puts(".Bl -tag -width Ds");
#define OUTCOME(NAME, number, word, help)	mdoc_entry(word, help);
#include <drover/tables/outcomes.def>
#undef OUTCOME
	puts(".El");
}

/* Print each root cause with the faults that it can cause. */
void
table_fault_causes(void)
{
	const char *before = "";

	puts(".Bl -tag -width Ds");
#define CAUSE(ROOT, FAULT, WHERE)					\
	if (strcmp(before, #ROOT) != 0) {				\
		mdoc_item("Cm", fault_class_name(#ROOT));		\
		putchar('\n');						\
	}								\
	before = #ROOT;							\
	printf(".Li %s\n", fault_class_name(#FAULT));
#include <drover/tables/causes.def>
#undef CAUSE
	puts(".El");
}

static void
print_recovery(int code, const char *advice, const char *xids,
    const char *messages)
{
	char text[512];
	int length;

	printf(".It Cm %d : No %s\n", code, advice);
	str_fmt(text, sizeof(text), "Xid %s", xids);
	mdoc_paragraph(text);
	while (*messages != '\0') {
		length = (int)strcspn(messages, "|");
		printf(".Dl \"%.*s\"\n", length, messages);
		messages += length + (messages[length] == '|');
	}
}

void
table_gpu_errors(void)
{
	puts(".Bl -tag -width Ds");
#define RECOVERY(NAME, code, advice, xids, messages)			\
	print_recovery(code, advice, xids, messages);
#include "gpu/errors.def"
#undef RECOVERY
	puts(".El");
}
