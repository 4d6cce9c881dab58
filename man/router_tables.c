#include "man/router_tables.h"

#include <stdio.h>
#include <string.h>

#include "man/mdoc.h"

/* Print an endpoint, unless its help text only refers to the previous one. */
static void
print_endpoint(const char *method, const char *path, const char *help)
{
	if (strncmp(help, "the same", strlen("the same")) == 0)
		return;
	printf(".It Cm %s Pa %s\n", method, path);
	mdoc_sentence(help);
}

void
table_endpoints(void)
{
	puts(".Bl -tag -width Ds");
#define ENDPOINT(METHOD, path, DIALECT, access, handler, help)		\
	print_endpoint(#METHOD, path, help);
#define INFERENCE(path, DIALECT, KIND, canonical, help)			\
	print_endpoint("POST", path, help);
#include "lib/protocol/endpoints.def"
#undef INFERENCE
#undef ENDPOINT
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
#define RESULT_NONE	"There is no fault."
#define RESULT_MINOR	"The fault is minor."
#define RESULT_MAJOR	"The fault is major."
#define REASON(context, NAME, value, word, FAULT, help)			\
	printf(".It Cm %s\n", word);					\
	mdoc_sentence(help ".");					\
	puts(RESULT_##FAULT);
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
