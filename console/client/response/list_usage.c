#include <math.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "lib/json_get.h"
#include "lib/util.h"
#include "list.h"
#include "terminal_table.h"
#include "text/figure.h"
#include "utc.h"

/* A client gets a note from this many requests, and this mean prompt size. */
#define NOTE_REQUESTS	5
#define NOTE_TOKENS	4000
/* A narrower terminal cannot hold the exact figures of clients. */
#define EXACT_WIDTH	110

/* An optional figure is shown only if the total has it. */
static bool
has_figure(const json_t *response, const struct column *column)
{
	const json_t *total =
	    json_object_get(json_object_get(response, "total"), column->name);

	return !column->optional || json_is_real(total) ||
	    json_integer_value(total) > 0;
}

static int
add_figures(const json_t *response, const struct column_set *figures,
    struct column *columns, int count)
{
	for (int i = 0; i < figures->count; i++)
		if (has_figure(response, &figures->column[i]))
			columns[count++] = figures->column[i];
	return count;
}

/* Select the dimensions that the report is grouped by. */
static struct column_set
select_dimensions(const json_t *response,
    struct column columns[LIST_COLUMNS_MAX])
{
	const struct column_set *dimensions = &columns_usage_dimensions;
	int count = 0;
	json_t *name;
	size_t i;

	json_array_foreach(json_object_get(response, "by"), i, name) {
		if (!json_is_string(name) || count == dimensions->count)
			continue;
		for (int j = 0; j < dimensions->count; j++)
			if (strcmp(dimensions->column[j].name,
			    json_string_value(name)) == 0)
				columns[count++] = dimensions->column[j];
	}
	return (struct column_set){ columns, count };
}

void
list_usage_missing(FILE *stream, const json_t *response)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(response, "missing"), i, row)
		fprintf(stream, "incomplete: %s %s\n", LIST_WORD(row, "node"),
		    LIST_WORD(row, "reason"));
}

static bool
is_grouped_by(const struct column_set *set, const char *name)
{
	for (int i = 0; i < set->count; i++)
		if (strcmp(set->column[i].name, name) == 0)
			return true;
	return false;
}

/*
 * "until" names the last period.  For an hour or a minute, that is its start,
 * so print its last second instead.
 */
static void
print_range(FILE *stream, const json_t *response)
{
	const char *period = json_get_string(response, "period") == NULL ?
	    "day" : LIST_WORD(response, "period");
	int64_t start_s = utc_read(json_get_text(response, "until")) / NS_PER_S;
	int length_s = strcmp(period, "hour") == 0 ? 3600 :
	    strcmp(period, "minute") == 0 ? 60 : 0;
	char end[UTC_BYTES];

	fprintf(stream, "Usage from %s to %s (whole %ss, UTC)%s\n",
	    LIST_WORD(response, "since"), start_s != 0 && length_s != 0 ?
	    utc_text(end, start_s + length_s - 1) :
	    LIST_WORD(response, "until"), period,
	    json_get_flag(response, "complete") ? "" :
	    ", INCOMPLETE: see the last lines");
}

/* Return the decimals that show "digits" significant ones, or else "least". */
static int
count_decimals(double value, int digits, int least)
{
	return value > 0 ? MAX(digits - 1 - (int)floor(log10(value)), least) :
	    least;
}

static void
round_estimate(json_t *row, const char *name, int decimals)
{
	double value = json_get_number(row, name);
	int shown = count_decimals(value, 2, decimals);
	double scale = pow(10, shown);

	/* A smaller number would be printed with an exponent. */
	if (value > 0 && value < 1e-4)
		json_object_set_new(row, name,
		    json_sprintf("%.*f", shown, value));
	else if (value > 0)
		json_object_set_new(row, name,
		    json_real(round(value * scale) / scale));
}

/*
 * The counters show neither that the prompts repeat each other, nor whether a
 * server has read the rest or only not reported its cache.
 */
json_t *
list_usage_note(const json_t *row)
{
	double requests = json_get_number(row, "requests");
	double tokens = json_get_number(row, "prompt_tokens") / requests;
	double cached = fmax(json_get_number(row, "cached_percent"), 0);

	if (json_get_string(row, "client") == NULL ||
	    json_get_integer(row, "unmetered") > 0 || cached >= 50 ||
	    !(requests >= NOTE_REQUESTS && tokens >= NOTE_TOKENS))
		return NULL;
	return json_sprintf("sends about %.0fk tokens per request; %.0f%% are "
	    "known to be cached", tokens / 1000, cached);
}

static void
format_figures(json_t *row, double total_gpu_ms)
{
	double gpu_ms = json_get_number(row, "gpu_ms");
	double cached = json_get_number(row, "cached_percent");
	double wait_ms = json_get_number(row, "wait_ms");
	char text[FIGURE_BYTES];

	round_estimate(row, "estimated_wh", 3);
	round_estimate(row, "estimated_cost", 4);
	json_object_set_new(row, "gpu_ms", gpu_ms > 0 ? json_sprintf(
	    "%s %3.0f%%", value_format_real(text, sizeof(text), gpu_ms, UNIT_ms,
	    STYLE_SHORT), 100 * gpu_ms / total_gpu_ms) : json_null());
	if (cached >= 0)
		json_object_set_new(row, "cached_percent",
		    json_sprintf("%.0f%%", cached));
	if (wait_ms >= 0)
		json_object_set_new(row, "wait_ms", json_string(
		    value_format_real(text, sizeof(text), wait_ms, UNIT_ms,
		    STYLE_SHORT)));
}

/* Add a member with both kinds of tokens, and round the estimates more. */
static void
shorten_figures(json_t *row)
{
	char in[FIGURE_BYTES], out[FIGURE_BYTES];

	round_estimate(row, "estimated_wh", 0);
	round_estimate(row, "estimated_cost", 2);
	if (json_get_integer(row, "requests") > 0 ||
	    json_get_integer(row, "output_tokens") > 0)
		json_object_set_new(row, "tokens_in_out", json_sprintf("%s/%s",
		    value_format_real(in, sizeof(in), json_get_number(row,
		    "prompt_tokens"), UNIT_count, STYLE_SHORT),
		    value_format_real(out, sizeof(out), json_get_number(row,
		    "output_tokens"), UNIT_count, STYLE_SHORT)));
}

static int
compare_use(const void *one, const void *other)
{
	static const char *const members[] = { "gpu_ms", "requests",
		"energy_mj" };
	json_int_t a = 0, b = 0;

	for (size_t i = 0; a == b && i < ARRAY_SIZE(members); i++) {
		a = json_get_integer(*(json_t *const *)one, members[i]);
		b = json_get_integer(*(json_t *const *)other, members[i]);
	}
	return (a < b) - (a > b);
}

void
list_usage_sort(json_t *rows)
{
	size_t count = json_array_size(rows);
	json_t **order = (json_t **)calloc(count + 1, sizeof(json_t *));

	if (order == NULL)
		return;
	for (size_t i = 0; i < count; i++)
		order[i] = json_incref(json_array_get(rows, i));
	qsort((void *)order, count, sizeof(json_t *), compare_use);
	for (size_t i = 0; i < count; i++)
		json_array_set_new(rows, i, order[i]);
	free((void *)order);
}

void
list_usage(FILE *stream, const json_t *response)
{
	struct column columns[LIST_COLUMNS_MAX] = { 0 };
	json_t *rows = json_deep_copy(json_object_get(response, "usage"));
	json_t *total = json_copy(json_object_get(response, "total"));
	struct column_set set = select_dimensions(response, columns);
	bool has_clients = is_grouped_by(&set, "client");
	bool is_short = has_clients && list_is_terminal(stream) &&
	    terminal_get_width(stream) < EXACT_WIDTH;
	double gpu_ms = json_get_number(total, "gpu_ms");
	long long unmetered = json_get_integer(total, "unmetered");
	long long untimed = json_get_integer(total, "untimed");
	long long cached = json_get_integer(total, "cached_tokens");
	long long rejected = json_get_integer(total, "client_errors");
	long long unknown = json_get_integer(total, "unknown_results");
	bool complete = json_get_flag(response, "complete");

	if (has_clients && set.count == 1)
		list_usage_sort(rows);
	set.count = add_figures(response, is_short ? &columns_usage_short :
	    has_clients ? &columns_usage_clients : &columns_usage_figures,
	    columns, set.count);
	if (!has_clients)
		set.count = add_figures(response, &columns_usage_costs, columns,
		    set.count);
	else
		columns[set.count++] = (struct column){ .name = "note",
			.title = "note", .optional = true };
	for (size_t i = 0; i < json_array_size(rows); i++)
		json_object_set_new(json_array_get(rows, i), "note",
		    list_usage_note(json_array_get(rows, i)));
	print_range(stream, response);
	json_object_set_new(total, columns[0].name, json_string(complete ?
	    "TOTAL" : "PARTIAL"));
	if (json_array_size(rows) > 1)
		json_array_append_new(rows, json_copy(total));
	for (size_t i = 0; i < json_array_size(rows); i++) {
		if (is_short)
			shorten_figures(json_array_get(rows, i));
		format_figures(json_array_get(rows, i), gpu_ms);
	}
	list_rows(stream, &set, rows, "no requests");
	if (json_array_size(rows) > 0 && is_grouped_by(&set, "key"))
		fputs("To tell programs apart, run: droverctl usage --by "
		    "client\n", stream);
	if (has_clients && json_get_number(total, "estimated_wh") > 0 &&
	    !(json_get_number(total, "estimated_cost") > 0))
		fputs("To see costs, set usage.energy_price to the price of a "
		    "kWh.\n", stream);
	if (json_array_size(rows) > 0 && is_grouped_by(&set, "node"))
		fputs("Requests count for the node that received them from the "
		    "client.\nTo see which node served them, run: drovergraph "
		    "--by node requests\n", stream);
	if (cached > 0 && !has_clients)
		fprintf(stream, "The servers had cached %lld of the tokens in "
		    "direct requests' prompts.\n", cached);
	/* The report and the graphs count only the failures as errors. */
	if (rejected > 0)
		fprintf(stream, "Of the errors, %lld failed; %lld %s rejected, "
		    "or cancelled by an operator.\n",
		    json_get_integer(total, "errors") - rejected, rejected,
		    rejected == 1 ? "was" : "were");
	if (unknown > 0)
		fprintf(stream, "The result of %lld direct request%s is "
		    "unknown.\n", unknown, unknown == 1 ? "" : "s");
	if (unmetered > 0)
		fprintf(stream, "The servers did not report all tokens of %lld "
		    "direct request%s.\n", unmetered,
		    unmetered == 1 ? "" : "s");
	if (!has_clients && untimed > 0 &&
	    untimed < json_get_integer(total, "completed"))
		fprintf(stream, "The time to the first token of %lld request%s "
		    "is unknown, and is not in the mean.\n", untimed,
		    untimed == 1 ? "" : "s");
	list_usage_missing(stream, response);
	json_decref(total);
	json_decref(rows);
}

/*
 * Quote a name as RFC 4180 requires.  An apostrophe keeps a spreadsheet from
 * evaluating a formula, also in locales where a semicolon starts a new cell.
 */
static void
print_text(FILE *stream, const char *text)
{
	const char *at;

	fputc('"', stream);
	for (at = text; *at != '\0'; at++) {
		if ((at == text || at[-1] == ';') &&
		    strspn(at + strspn(at, " \""), "=+-@") > 0)
			fputc('\'', stream);
		if (*at == '"')
			fputc('"', stream);
		fputc(*at, stream);
	}
	fputc('"', stream);
}

static void
print_csv_value(FILE *stream, const json_t *row, const char *name)
{
	const json_t *value = json_object_get(row, name);

	if (json_is_string(value))
		print_text(stream, LIST_WORD(row, name));
	else if (json_is_integer(value))
		fprintf(stream, "%" JSON_INTEGER_FORMAT,
		    json_integer_value(value));
	else if (json_is_real(value))
		fprintf(stream, "%.*f", count_decimals(json_real_value(value),
		    6, 4), json_real_value(value));
}

/*
 * The last figure, "abandoned", follows "complete", because scripts rely on the
 * positions that the other columns have in earlier releases.  Like an estimate,
 * "unmetered" has a column only if the report contains it.
 */
void
list_usage_csv(FILE *stream, const json_t *response)
{
	struct column columns[LIST_COLUMNS_MAX] = { 0 };
	struct column_set set = select_dimensions(response, columns);
	json_t *rows = json_object_get(response, "usage"), *row;
	size_t last, i, j;

	/* Earlier releases have no such reports. */
	if (is_grouped_by(&set, "client") || is_grouped_by(&set, "week"))
		set.count = add_figures(response, &columns_usage_costs, columns,
		    set.count);
	last = (size_t)add_figures(response, &columns_usage_figures, columns,
	    set.count) - 1;
	if (json_get_integer(json_object_get(response, "total"),
	    "unmetered") > 0) {
		columns[last + 1] = columns[last];
		columns[last++].name = "unmetered";
	}
	for (j = 0; j < last; j++)
		fprintf(stream, "%s,", columns[j].name);
	fprintf(stream, "complete,%s\n", columns[last].name);
	json_array_foreach(rows, i, row) {
		for (j = 0; j < last; j++) {
			print_csv_value(stream, row, columns[j].name);
			fputc(',', stream);
		}
		fputs(json_get_flag(response, "complete") ? "true," : "false,",
		    stream);
		print_csv_value(stream, row, columns[last].name);
		fputc('\n', stream);
	}
}
