#include "man/router_tables.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "man/mdoc.h"

static const struct endpoint_row {
	const char	*method;
	const char	*path;
	const char	*access;
	const char	*help;
} endpoints[] = {
#define ENDPOINT(METHOD, path, DIALECT, access, handler, help)		\
	{ #METHOD, path, #access, help },
#define INFERENCE(path, DIALECT, KIND, canonical, help)			\
	{ "POST", path, "KEY", help },
#include "lib/protocol/endpoints.def"
#undef INFERENCE
#undef ENDPOINT
};

/* Return the first row with the description that this row repeats or cites. */
static const struct endpoint_row *
find_original(const struct endpoint_row *row)
{
	char citation[128];

	while (str_has_prefix(row->help, "the same"))
		row--;
	for (size_t i = 0; i < ARRAY_SIZE(endpoints); i++) {
		str_setf(citation, sizeof(citation), "as %s %s",
		    endpoints[i].method, endpoints[i].path);
		if (strcmp(row->help, citation) == 0)
			row = &endpoints[i];
	}
	return row;
}

static bool
is_alike(const struct endpoint_row *a, const struct endpoint_row *b)
{
	return strcmp(a->method, b->method) == 0 &&
	    strcmp(find_original(a)->help, find_original(b)->help) == 0;
}

/* Print all paths with the same function as one item, at the first of them. */
static void
print_endpoint(const struct endpoint_row *row)
{
	const struct endpoint_row *other, *original = find_original(row);

	if (strcmp(row->access, "MEMBER") == 0 ||
	    strcmp(row->method, original->method) != 0)
		return;
	for (other = endpoints; other < row; other++)
		if (is_alike(other, row))
			return;
	fputs(".It", stdout);
	if (strcmp(row->method, "POST") != 0)
		printf(" Cm %s", row->method);
	for (; other < endpoints + ARRAY_SIZE(endpoints); other++)
		if (is_alike(other, row))
			printf(" %s %s", other == row ? "Pa" : ",",
			    other->path);
	putchar('\n');
	mdoc_sentence(original->help);
}

void
table_endpoints(void)
{
	puts(".Bl -tag -width Ds");
	for (size_t i = 0; i < ARRAY_SIZE(endpoints); i++)
		print_endpoint(&endpoints[i]);
	puts(".El");
}

void
table_attributes(void)
{
#define ATTRIBUTE(name, member, TYPE, scope, help)			\
	printf(".It Cm %s\n", name);					\
	mdoc_paragraph(help);
#include "daemon/exporter/attributes.def"
#undef ATTRIBUTE
}

void
table_delays(void)
{
	puts(".Bl -tag -width cache-miss");
#include <drover/tables/delays.def>
#define CAUSE(context, NAME, value, word, evidence, phrase, link, help)	\
	printf(".It Cm %s\n", word);					\
	mdoc_sentence(help);
	DROVER_DELAY_CAUSES(CAUSE, 0)
#undef CAUSE
	puts(".El");
}

void
table_cpu_reasons(void)
{
	puts(".Bl -tag -width other-program");
#include <drover/tables/cpu_reasons.def>
#define RESULT_NONE	" Pq harmless"
#define RESULT_MINOR	""
#define RESULT_MAJOR	" Pq major"
#define REASON(context, NAME, value, word, FAULT, help)			\
	printf(".It Cm %s%s\n", word, RESULT_##FAULT);			\
	mdoc_sentence(help ".");
	DROVER_CPU_REASONS(REASON, 0)
#undef REASON
	puts(".El");
}

void
table_topics(void)
{
	puts(".Bl -tag -width metrics -compact");
#define TOPIC(NAME, name, type, table, part, help)			\
	printf(".It Cm %s\n%s, as\n.Li %s\n", name, help, type);
#include "daemon/router/handlers/topics.def"
#undef TOPIC
	puts(".El");
}
