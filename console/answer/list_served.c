#include <stdlib.h>
#include <string.h>

#include "answer.h"
#include "field.h"
#include "lib/json_get.h"
#include "list.h"

#define LAST	5	/* number of recent requests shown */

/* The results are valid until the end of the enclosing block. */
#define VALUE(row, member) format_value(row, member, (char[FIGURE_BYTES]){""})
#define SPAN(row, member) format_span(row, member, (char[FIGURE_BYTES]){""})

/* Format a member as a column of the request table, or as "-" if unknown. */
static const char *
format_value(const json_t *row, const char *member, char text[FIGURE_BYTES])
{
	field_short(text, field_find("request", member),
	    json_object_get(row, member));
	return text;
}

/* Format a duration as "412 ms" or "3.21 s". */
static const char *
format_span(const json_t *row, const char *member, char text[FIGURE_BYTES])
{
	const json_t *what = json_object_get(row, member);
	double ms = json_number_value(what);

	if (!json_is_number(what))
		return strcpy(text, "-");
	if (ms < 999.5)
		snprintf(text, FIGURE_BYTES, "%.0f ms", ms);
	else
		snprintf(text, FIGURE_BYTES, "%.2f s", ms / 1000);
	return text;
}

static bool
has_value(const json_t *row, const char *member)
{
	const json_t *what = json_object_get(row, member);

	return json_is_string(what) ? json_string_length(what) > 0 :
	    json_is_number(what) && json_number_value(what) != 0;
}

/*
 * Return the newest request that started before a time and reached a backend.
 */
static const json_t *
find_newest_before(const json_t *requests, json_int_t before)
{
	const json_t *row, *newest = NULL;
	json_int_t started, last = 0;
	size_t i;

	json_array_foreach(requests, i, row) {
		started = json_get_integer(row, "started");
		if (!has_value(row, "backend") || started >= before ||
		    started <= last)
			continue;
		newest = row;
		last = started;
	}
	return newest;
}

static void
print_recent(FILE *stream, const json_t *requests)
{
	const json_t *row = find_newest_before(requests, INT64_MAX);
	int i;

	if (row == NULL)
		return;
	fputs("\nrecent requests:\n", stream);
	for (i = 0; i < LAST && row != NULL; i++) {
		fprintf(stream, "  %s  %s/%s, %s: %s\n", VALUE(row, "started"),
		    VALUE(row, "backend_node"), VALUE(row, "backend"),
		    VALUE(row, "state"), VALUE(row, "why"));
		row = find_newest_before(requests, json_get_integer(row,
		    "started"));
	}
}

void
list_route(FILE *stream, const json_t *answer)
{
	const json_t *routes = json_object_get(answer, "routes");
	const json_t *models = json_object_get(answer, "models");
	const json_t *queues = json_object_get(answer, "queues");

	if (json_array_size(routes) > 0)
		show_table(stream, "route", routes);
	else
		fputs("no router has sent a request to a backend yet\n",
		    stream);
	if (models == NULL)
		return;
	if (json_array_size(routes) < json_array_size(models)) {
		fputc('\n', stream);
		show_table(stream, "model", models);
	}
	if (json_array_size(queues) > 0) {
		fputc('\n', stream);
		show_table(stream, "queue", queues);
	}
	print_recent(stream, json_object_get(answer, "requests"));
}

static int
compare_start_times(const void *one, const void *other)
{
	json_int_t a = json_get_integer(*(json_t *const *)one, "started");
	json_int_t b = json_get_integer(*(json_t *const *)other, "started");

	return (a > b) - (a < b);
}

void
list_queues(FILE *stream, const json_t *answer)
{
	const json_t *waiting = json_object_get(answer, "waiting");

	show_table(stream, "queue", json_object_get(answer, "queues"));
	if (json_array_size(waiting) == 0)
		return;
	fputc('\n', stream);
	show_table(stream, "request", waiting);
}

void
list_requests(FILE *stream, const json_t *answer)
{
	const json_t *rows = json_object_get(answer, "requests");
	size_t i, count = json_array_size(rows);
	json_t **order = calloc(count + 1, sizeof(*order));
	json_t *sorted = json_array();

	for (i = 0; order != NULL && i < count; i++)
		order[i] = json_array_get(rows, i);
	if (order != NULL)
		qsort(order, count, sizeof(*order), compare_start_times);
	for (i = 0; order != NULL && i < count; i++)
		json_array_append(sorted, order[i]);
	show_table(stream, "request", order != NULL ? sorted : rows);
	json_decref(sorted);
	free(order);
}

static void
print_caller(FILE *stream, const json_t *row)
{
	char key[FIGURE_BYTES];
	char address[FIGURE_BYTES];

	fprintf(stream, "  received  %s on %s, from %s", VALUE(row, "started"),
	    VALUE(row, "node"), format_value(row, "key", key));
	if (strcmp(format_value(row, "address", address), "-") != 0 &&
	    strcmp(address, key) != 0)
		fprintf(stream, " at %s", address);
	fputc('\n', stream);
}

static void
print_backend(FILE *stream, const json_t *row)
{
	if (has_value(row, "backend"))
		fprintf(stream, "  backend   %s/%s, %s tried\n",
		    VALUE(row, "backend_node"), VALUE(row, "backend"),
		    VALUE(row, "attempts"));
	if (has_value(row, "why"))
		fprintf(stream, "  why       %s\n", VALUE(row, "why"));
	if (has_value(row, "excluded"))
		fprintf(stream, "  excluded  %s\n", VALUE(row, "excluded"));
}

static void
print_answer(FILE *stream, const json_t *row)
{
	if (json_is_number(json_object_get(row, "ttft")))
		fprintf(stream, "  TTFT      %s\n", SPAN(row, "ttft"));
	if (has_value(row, "tokens") || has_value(row, "prompt_tokens"))
		fprintf(stream, "  tokens    %s generated, %s in the prompt\n",
		    VALUE(row, "tokens"), VALUE(row, "prompt_tokens"));
	fprintf(stream, "  duration  %s\n", SPAN(row, "duration"));
}

void
list_request(FILE *stream, const json_t *answer)
{
	const json_t *row = json_array_get(json_object_get(answer,
	    "requests"), 0);
	char wait[FIGURE_BYTES];

	fprintf(stream, "%s  %s", VALUE(row, "id"), VALUE(row, "state"));
	if (has_value(row, "status"))
		fprintf(stream, ", HTTP %s", VALUE(row, "status"));
	fprintf(stream, "\n  request   %s for %s\n", VALUE(row, "endpoint"),
	    VALUE(row, "model"));
	if (has_value(row, "alias"))
		fprintf(stream, "  alias     %s\n", VALUE(row, "alias"));
	if (has_value(row, "passed_over"))
		fprintf(stream, "  not used  %s\n", VALUE(row, "passed_over"));
	print_caller(stream, row);
	if (json_is_number(json_object_get(row, "ahead")))
		fprintf(stream, "  waiting   for a slot, behind %s others\n",
		    format_value(row, "ahead", wait));
	else
		fprintf(stream, "  waited    %s for a slot\n",
		    format_span(row, "wait", wait));
	print_backend(stream, row);
	print_answer(stream, row);
	if (has_value(row, "trace"))
		fprintf(stream, "  trace     %s\n", VALUE(row, "trace"));
}
