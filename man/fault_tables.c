#include "man/fault_tables.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "man/mdoc.h"

const char *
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
#define FAULT_STATE(NAME, number, word, live, help)			\
	mdoc_item("Cm", word);						\
	putchar('\n');							\
	mdoc_paragraph(help);
#include <drover/tables/fault_states.def>
#undef FAULT_STATE
	puts(".El");
}

void
table_diagnoses(void)
{
	puts(".Bl -tag -width contention");
#define DIAGNOSIS(NAME, word, help)					\
	mdoc_item("Cm", word);						\
	putchar('\n');							\
	mdoc_paragraph(help);
#include "lib/detect/health/diagnoses.def"
#undef DIAGNOSIS
	puts(".El");
}

/* Print a nonzero duration in minutes if they are whole, else in seconds. */
static void
print_duration(const char *what, long long ms)
{
	if (ms == 0)
		return;
	if (ms % 60000 == 0)
		printf(", %s %lld min", what, ms / 60000);
	else
		printf(", %s %lld s", what, ms / 1000);
}

static void
print_fault_class(const char *name, const char *severity, long long confirm_ms,
    long long clear_ms, const char *page, const char *help)
{
	mdoc_item("Li", name);
	fputs(" Pq ", stdout);
	for (; *severity != '\0'; severity++)
		putchar(tolower((unsigned char)*severity));
	print_duration("opens in", confirm_ms);
	print_duration("clears in", clear_ms);
	putchar('\n');
	mdoc_sentence(help);
	if (page[0] != '\0')
		printf(".br\n.Xr %s 7\n", page);
}

void
table_fault_classes(void)
{
	puts(".Bl -tag -width Ds");
#define FAULT(NAME, number, name, TYPE, SCOPE, SEVERITY, confirm_ms,	\
    clear_ms, watch, page, help)					\
	print_fault_class(name, #SEVERITY, confirm_ms, clear_ms, page, help);
#include <drover/tables/faults.def>
#undef FAULT
	puts(".El");
}

void
table_outcomes(void)
{
	puts(".Bl -tag -width Ds");
#define OUTCOME(NAME, number, word, help)				\
	mdoc_item("Cm", word);						\
	putchar('\n');							\
	mdoc_paragraph(help);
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
