/*
 * Expands the tables in include/drover/tables/ into manual pages, so that the
 * pages always match the programs:
 *	man-tables PAGE.in > PAGE
 *
 * A line "@TABLE name@" is replaced by the named fragment.  The fragments are
 * listed near the end of this file and in programs.c.  A line "@FILE path@" is
 * replaced by the contents of that file, whose path is relative to PAGE.in.
 *	man-tables --pages  list the runbook of each event type
 *	man-tables --list   list the available fragments
 *
 * A table that only one module uses is included from that module's directory.
 */
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/tables/enums.def>

#include "config/backend_kind.h"
#include "api/limits.h"
#include "lib/str.h"
#include "lib/util.h"
#include "man/acts.h"
#include "man/config_tables.h"
#include "man/fault_tables.h"
#include "man/mdoc.h"
#include "man/plan_tables.h"
#include "man/programs.h"
#include "man/router_tables.h"

static const char *
unit_words(const char *unit)
{
	static const struct { const char *unit, *words; } names[] = {
		{ "bytes_per_s", "bytes per second" },
		{ "bits_per_s", "bits per second" },
		{ "per_s", "per second" },
		{ "ms", "milliseconds" },
		{ "us", "microseconds" },
		{ "ns", "nanoseconds" },
		{ "celsius", "degrees Celsius" },
		{ "mhz", "MHz" },
	};
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strcmp(names[i].unit, unit) == 0)
			return names[i].words;
	return unit;
}

/* Metrics. */

static void
print_metric(const char *name, const char *unit, const char *semantics, int key,
    const char *help)
{
	const char *notes[] = {
		strcmp(unit, "count") != 0 ? unit_words(unit) : NULL,
		strcmp(semantics, "COUNTER") == 0 ? "counter" : NULL,
		key ? "key" : NULL };
	const char *separator = " Pq ";

	mdoc_item("Cm", name);
	for (size_t i = 0; i < ARRAY_SIZE(notes); i++) {
		if (notes[i] == NULL)
			continue;
		printf("%s%s", separator, notes[i]);
		separator = ", ";
	}
	putchar('\n');
	mdoc_paragraph(help);
}

#define METRIC(name, unit, semantics, key, title, help)			\
	print_metric(#name, #unit, #semantics, key, help);

static void
metrics_node(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/metrics_node.def>
	puts(".El");
}

static void
metrics_device(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/metrics_device.def>
	puts(".El");
}

static void
metrics_backend(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/metrics_backend.def>
	puts(".El");
}

static void
metrics_model(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/metrics_model.def>
#include <drover/tables/metrics_traffic.def>
	puts(".El");
}
#undef METRIC

/* Segment tables, their columns and their dictionaries. */

static void
print_table(const char *name, long rows_max, const char *help)
{
	mdoc_item("Cm", name);
	printf(" Pq at most %ld rows\n", rows_max);
	mdoc_paragraph(help);
}

static void
tables(void)
{
	puts(".Bl -tag -width Ds");
#define TABLE(name, NAME, rows_max, help)				\
	print_table(#name, rows_max, help);
#include <drover/tables/tables.def>
#undef TABLE
	puts(".El");
}

/* Return true if drover-metrics(7) describes the column. */
static bool
is_metric(const char *table, const char *column)
{
	static const struct { const char *table, *column; } metrics[] = {
#define METRIC(name, ...)	{ "node", #name },
#include <drover/tables/metrics_node.def>
#undef METRIC
#define METRIC(name, ...)	{ "device", #name },
#include <drover/tables/metrics_device.def>
#undef METRIC
#define METRIC(name, ...)	{ "backend", #name },
#include <drover/tables/metrics_backend.def>
#undef METRIC
	};

	for (size_t i = 0; i < sizeof(metrics) / sizeof(metrics[0]); i++)
		if (strcmp(metrics[i].table, table) == 0 &&
		    strcmp(metrics[i].column, column) == 0)
			return true;
	return false;
}

static void
print_column(const char *table, const char *name, const char *type,
    const char *argument_, const char *semantics, const char *unit,
    const char *help)
{
	int dictionary = strcmp(type, "ENUM8") == 0;

	if (is_metric(table, name))
		return;
	mdoc_item("Cm", name);
	fputs(" Pq", stdout);
	if (strcmp(type, "CHAR") == 0)
		printf(" char[%s]", argument_);
	else if (dictionary)
		printf(" enum %s", argument_);
	else
		printf(" %s", strcmp(type, "F64") == 0 ? "real" : "integer");
	if (strcmp(semantics, "STATE") != 0) {
		fputs(" , ", stdout);
		mdoc_lower(semantics);
	}
	if (strcmp(unit, "none") != 0)
		printf(" , %s", unit_words(unit));
	putchar('\n');
	mdoc_paragraph(help);
}

#define COLUMN(name, type, argument, semantics, unit, help)		\
	print_column(current, #name, #type, #argument, #semantics, #unit, help);

static void
columns(void)
{
	const char *current;

#define COLUMNS_BEGIN(table)						\
	current = #table;						\
	puts(".Ss Columns of the table " #table "\n.Bl -tag -width Ds");
#define COLUMNS_END	puts(".El");
#include "all_columns.inc"
}
#undef COLUMN

static void
dictionaries(void)
{
	puts(".Bl -tag -width Ds");
#define WORD(dictionary, NAME, value, text)				\
	printf("%s%s", (value) == 0 ? "" : ", ", text);
#define DICTIONARY(name, NAME)						\
	mdoc_item("Cm", #name);						\
	putchar('\n');							\
	DROVER_DICTIONARY_##NAME(WORD)					\
	puts("");
	DROVER_DICTIONARIES(DICTIONARY)
#undef DICTIONARY
#undef WORD
	puts(".El");
}

/* Events. */

static void
print_event(const struct mdoc_row *event)
{
	mdoc_item("Cm", event->name);
	if (strcmp(event->severity, "INFO") != 0) {
		fputs(" Pq ", stdout);
		mdoc_lower(event->severity);
	}
	putchar('\n');
	mdoc_paragraph(event->help);
}

static void
events(void)
{
	static const struct mdoc_row rows[] = {
#define EVENT(NAME, kind, severity, page, help)				\
	{ page, kind, #severity, help, 0, 0 },
#include <drover/tables/events.def>
#undef EVENT
	};

	mdoc_by_runbook(rows, ARRAY_SIZE(rows), print_event);
}

/* The management API. */
static void
print_resource(const char *method, const char *pattern, const char *role,
    const char *scope, const char *query, const char *help)
{
	bool viewer = strcmp(role, "VIEWER") == 0;
	bool leader = strcmp(scope, "LEADER") == 0;
	bool member = strcmp(scope, "MEMBER") == 0;
	size_t length;

	printf(".It Cm %s Pa %s\n", method, pattern);
	mdoc_sentence(help);
	if (!viewer || leader || member || query[0] != '\0')
		puts(".br");
	if (strcmp(role, "NONE") == 0)
		puts("No authentication is required.");
	else if (!viewer) {
		fputs("Role: ", stdout);
		mdoc_lower(role);
		puts(".");
	}
	if (leader || member)
		puts(leader ? "Served by the leader." : "Served by members.");
	if (query[0] == '\0')
		return;
	puts("Query:");
	for (; *query != '\0'; query += length + (query[length] == ' ')) {
		length = strcspn(query, " ");
		printf(".Cm %.*s%s\n", (int)length, query,
		    query[length] == ' ' ? " ," : " .");
	}
}

static void
resources(void)
{
	puts(".Bl -tag -width Ds");
#define RESOURCE(METHOD, pattern, handler, ROLE, SCOPE, query, help)	\
	print_resource(#METHOD, pattern, #ROLE, #SCOPE, query, help);
#include <drover/tables/resources.def>
#undef RESOURCE
	puts(".El");
}

static void
print_limit(const char *what, long value, const char *unit)
{
	printf(".It %s Ta %ld%s\n", what, value, unit);
}

static void
api_limits(void)
{
	puts(".Bl -column \"Time to receive a complete request\" \"65536 "
	    "bytes\"");
	print_limit("Request line", API_REQUEST_LINE_BYTES_MAX, " bytes");
	print_limit("Headers including the request line", API_HEAD_BYTES_MAX,
	    " bytes");
	print_limit("Headers", API_HEADERS_MAX, "");
	print_limit("Body", API_BODY_BYTES_MAX, " bytes");
	print_limit("Time to receive a complete request",
	    API_REQUEST_MS / 1000, " s");
	print_limit("Idle time between requests", API_IDLE_MS / 1000, " s");
	print_limit("Time to read a response", API_REPLY_MS / 1000, " s");
	print_limit("Connections, if the file limit allows",
	    API_CONNECTIONS, "");
	print_limit("Connections per user", API_CONNECTIONS_UID, "");
	print_limit("Time for the TLS handshake", API_HANDSHAKE_MS / 1000,
	    " s");
	print_limit("TLS connections", API_CONNECTIONS_REMOTE, "");
	print_limit("TLS connections per address",
	    API_CONNECTIONS_ADDRESS, "");
	print_limit("Concurrent handshakes", API_HANDSHAKES, "");
	print_limit("Events per response", API_EVENTS_MAX, "");
	print_limit("Audit records per response", API_AUDIT_MAX, "");
	print_limit("Time to wait for an event", API_WAIT_SECONDS_MAX, " s");
	puts(".El");
}

static void
print_reply(int number, const char *name, int http, const char *text)
{
	printf(".It %d %s Pq %d\n", number, name, http);
	mdoc_sentence(text);
}

static void
replies(void)
{
	puts(".Bl -tag -width Ds");
#define REPLY(number, NAME, http, text)	print_reply(number, #NAME, http, text);
#include <drover/tables/replies.def>
#undef REPLY
	puts(".El");
}

static void
roles(void)
{
	puts(".Bl -tag -width Ds");
#define ROLE(NAME, number, name, help)	mdoc_entry(name, help);
#include <drover/tables/roles.def>
#undef ROLE
	puts(".El");
}

static void
print_kind(const struct backend_traits *traits, const char *title)
{
	printf(".It Cm %s Ta ", traits->name);
	if (traits->port == 0)
		fputs("none", stdout);
	else
		printf("%u", traits->port);
	if (traits->newer_port != 0)
		printf(", %u", traits->newer_port);
	printf(" Ta %s\n", title);
}

static void
backend_kinds(void)
{
	puts(".Bl -column llama-server \"8080, 9931\" -offset indent");
	puts(".It Sy Kind Ta Sy Port Ta Sy Server");
#define KIND(context, NAME, value, word, driver, title, port, ...)	\
	print_kind(backend_traits(value), title);
	DROVER_BACKEND_KINDS(KIND, )
#undef KIND
	puts(".El");
}

static void
print_program(const char *role, const char *pattern, const char *verb)
{
	if (strcmp(role, "SERVER") == 0)
		printf(".It\n.Li %s%s%s\n", pattern, verb != NULL ? " " : "",
		    verb != NULL ? verb : "");
}

static void
backend_programs(void)
{
	puts(".Pp\n.Bl -item -compact -offset indent");
#define PROGRAM(KIND, ROLE, pattern, verb, port)			\
	print_program(#ROLE, pattern, verb);
	DROVER_BACKEND_PROGRAMS(PROGRAM)
#undef PROGRAM
	puts(".El");
}

/* The fragments that a page can include with @TABLE. */
static const struct fragment fragments[] = {
	{ "acts", acts_print },
	{ "acts-bounds", acts_print_bounds },
	{ "acts-common", acts_print_common },
	{ "acts-rows", acts_print_rows },
	{ "api-limits", api_limits },
	{ "attributes", table_attributes },
	{ "backend-kinds", backend_kinds },
	{ "backend-programs", backend_programs },
	{ "columns", columns },
	{ "config", table_config },
	{ "config-compatibility", table_config_compatibility },
	{ "config-rules", table_config_rules },
	{ "cpu-reasons", table_cpu_reasons },
	{ "dictionaries", dictionaries },
	{ "delays", table_delays },
	{ "endpoints", table_endpoints },
	{ "topics", table_topics },
	{ "events", events },
	{ "diagnoses", table_diagnoses },
	{ "fault-causes", table_fault_causes },
	{ "fault-classes", table_fault_classes },
	{ "fault-states", table_fault_states },
	{ "gpu-errors", table_gpu_errors },
	{ "guards", table_guards },
	{ "knobs", table_knobs },
	{ "metrics-backend", metrics_backend },
	{ "metrics-device", metrics_device },
	{ "metrics-model", metrics_model },
	{ "metrics-node", metrics_node },
	{ "operations", table_operations },
	{ "outcomes", table_outcomes },
	{ "plan-states", table_plan_states },
	{ "replies", replies },
	{ "resources", resources },
	{ "roles", roles },
	{ "step-states", table_step_states },
	{ "strategies", table_strategies },
	{ "tables", tables },
};
#define FRAGMENTS	(sizeof(fragments) / sizeof(fragments[0]))

static const struct fragment *
fragment_at(size_t i)
{
	return i < FRAGMENTS ? &fragments[i] :
	    &program_fragments[i - FRAGMENTS];
}

static int
fragment_print(const char *name, size_t length)
{
	const struct fragment *each;
	size_t i;

	for (i = 0; i < FRAGMENTS + program_fragment_count; i++) {
		each = fragment_at(i);
		if (strlen(each->name) == length &&
		    strncmp(each->name, name, length) == 0) {
			each->print();
			return 0;
		}
	}
	return -1;
}

/* Print a source file, escaped for a literal display. */
static int
file_print(const char *page, const char *name, size_t length)
{
	const char *slash = strrchr(page, '/');
	char path[4096], line[1024];
	FILE *file;

	str_setf(path, sizeof(path), "%.*s%.*s", slash == NULL ? 0 :
	    (int)(slash + 1 - page), page, (int)length, name);
	file = fopen(path, "r");
	if (file == NULL)
		return -1;
	while (fgets(line, sizeof(line), file) != NULL) {
		if (line[0] == '.' || line[0] == '\'')
			fputs("\\&", stdout);
		mdoc_escaped(line, strlen(line));
	}
	fclose(file);
	return 0;
}

static int
expand(const char *path)
{
	static const char start[] = "@TABLE ", verbatim[] = "@FILE ";
	char line[1024], *name, *end;
	unsigned int number = 0;
	FILE *page = fopen(path, "r");

	if (page == NULL) {
		fprintf(stderr, "%s: %s\n", path, strerror(errno));
		return 1;
	}
	while (fgets(line, sizeof(line), page) != NULL) {
		number++;
		end = strrchr(line, '@');
		name = line + sizeof(verbatim) - 1;
		if (strncmp(line, verbatim, sizeof(verbatim) - 1) == 0 &&
		    end > name) {
			if (file_print(path, name, (size_t)(end - name)) == 0)
				continue;
			fprintf(stderr, "%s:%u: no such file: %s", path,
			    number, name);
			fclose(page);
			return 1;
		}
		if (strncmp(line, start, sizeof(start) - 1) != 0) {
			fputs(line, stdout);
			continue;
		}
		name = line + sizeof(start) - 1;
		end = strchr(name, '@');
		if (end == NULL || fragment_print(name,
		    (size_t)(end - name)) != 0) {
			fprintf(stderr, "%s:%u: no such table: %s"
			    "man-tables --list prints the available tables\n",
			    path, number, name);
			fclose(page);
			return 1;
		}
	}
	fclose(page);
	return ferror(stdout) || fflush(stdout) != 0;
}

static void
page_print(const char *page, const char *kind)
{
	if (page[0] != '\0')
		printf("%s.7 %s\n", page, kind);
}

int
main(int argc, char **argv)
{
	size_t i;

	if (argc == 2 && strcmp(argv[1], "--list") == 0) {
		for (i = 0; i < FRAGMENTS + program_fragment_count; i++)
			puts(fragment_at(i)->name);
		return 0;
	}
	if (argc == 2 && strcmp(argv[1], "--pages") == 0) {
#define EVENT(NAME, kind, severity, page, help)	page_print(page, kind);
#include <drover/tables/events.def>
#undef EVENT
		return 0;
	}
	if (argc != 2) {
		fputs("usage: man-tables page.in | --list | --pages\n",
		    stderr);
		return 2;
	}
	return expand(argv[1]);
}
