#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "openmetrics.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "text.h"
#include "segment_value.h"
#include "shm/progress_table.h"
#include "shm/finding_table.h"
#include "shm/timing_table.h"

/* A row is exported for this long after its end, so that scrapers see that. */
#define ENDED_NS	(3600 * NS_PER_S)

/*
 * The name of each metric type in both formats, and the suffix of its samples.
 * In the Prometheus format, the family name includes that suffix.
 */
enum family_type { COUNTER, GAUGE, HISTOGRAM, INFO, STATES };
static const struct type_words {
	const char	*words[2];	/* indexed by enum openmetrics_format */
	const char	*suffix;
} types[] = {
	[COUNTER] = { { "counter", "counter" }, "_total" },
	[GAUGE] = { { "gauge", "gauge" }, "" },
	[HISTOGRAM] = { { "histogram", "histogram" }, "" },
	[INFO] = { { "info", "gauge" }, "_info" },
	[STATES] = { { "stateset", "gauge" }, "" },
};

/* Conversions to base units.  Other units are exported as unitless. */
static const struct base_unit {
	const char	*unit;
	const char	*base;
	double		 scale;
} base_units[] = {
	{ "percent", "ratio", 0.01 },
	{ "bytes", "bytes", 1 },
	{ "bytes_per_s", "bytes_per_second", 1 },
	{ "bits_per_s", "bits_per_second", 1 },
	{ "per_s", "per_second", 1 },
	{ "seconds", "seconds", 1 },
	{ "ms", "seconds", 1e-3 },
	{ "us", "seconds", 1e-6 },
	{ "ns", "seconds", 1e-9 },
	{ "celsius", "celsius", 1 },
	{ "watts", "watts", 1 },
	{ "mhz", "hertz", 1e6 },
};

/* A family name must not end in a suffix that is reserved for samples. */
static void
strip_reserved(char *name)
{
	static const char *const suffixes[] = { "_total", "_created",
	    "_count", "_sum", "_bucket", "_info", "_gcount", "_gsum" };
	size_t length = strlen(name), suffix, i;

	for (i = 0; i < ARRAY_SIZE(suffixes); i++) {
		suffix = strlen(suffixes[i]);
		if (length > suffix &&
		    strcmp(name + length - suffix, suffixes[i]) == 0)
			name[length - suffix] = '\0';
	}
}

/* Replace the characters that are not allowed in a metric name. */
static void
sanitize_name(char *name)
{
	for (; *name != '\0'; name++)
		if (!isascii((unsigned char)*name) ||
		    (!isalnum((unsigned char)*name) && *name != '_'))
			*name = '_';
}

void
openmetrics_family(struct openmetrics_family *family, const char *table,
    const struct drover_column *column)
{
	char stem[sizeof(family->name)];
	size_t i;

	family->unit = "";
	family->scale = 1;
	for (i = 0; i < ARRAY_SIZE(base_units); i++) {
		if (strcmp(base_units[i].unit, column->unit) == 0) {
			family->unit = base_units[i].base;
			family->scale = base_units[i].scale;
		}
	}
	str_setf(family->name, sizeof(family->name), "drover_%s_%s%s", table,
	    column->name, column_is_time(column) ? "_timestamp" : "");
	sanitize_name(family->name);
	if (family->unit[0] == '\0' ||
	    column->semantics == DROVER_SEMANTICS_COUNTER)
		strip_reserved(family->name);
	str_set(stem, sizeof(stem), family->name);
	if (family->unit[0] != '\0')
		str_setf(family->name, sizeof(family->name), "%s_%s", stem,
		    family->unit);
}

void
openmetrics_escape(char *to, size_t size, const char *text)
{
	char clean[VALUE_BYTES];
	const char *from = clean;

	text_clean(clean, sizeof(clean), text);
	/* Sanitized text contains no line feeds to escape. */
	while (*from != '\0' && size > 2) {
		if (*from == '\\' || *from == '"') {
			*to++ = '\\';
			size--;
		}
		*to++ = *from++;
		size--;
	}
	*to = '\0';
}

/* The Prometheus format does not allow escaped quotes in a help text. */
static void
print_help(FILE *stream, enum openmetrics_format format, const char *name,
    const char *suffix, const char *help)
{
	char escaped[VALUE_BYTES * 2];
	const char *byte;

	openmetrics_escape(escaped, sizeof(escaped), help);
	fprintf(stream, "# HELP %s%s ", name, suffix);
	for (byte = escaped; *byte != '\0'; byte++) {
		if (*byte == '\\') {
			if (byte[1] != '"' || format == OPENMETRICS_1)
				fputc(*byte, stream);
			byte++;
		}
		fputc(*byte, stream);
	}
	fputc('\n', stream);
}

static void
print_metadata(FILE *stream, enum openmetrics_format format, const char *name,
    enum family_type type, const char *unit, const char *help)
{
	const char *suffix = format == OPENMETRICS_1 ? "" : types[type].suffix;

	fprintf(stream, "# TYPE %s%s %s\n", name, suffix,
	    types[type].words[format]);
	if (unit[0] != '\0' && format == OPENMETRICS_1)
		fprintf(stream, "# UNIT %s %s\n", name, unit);
	print_help(stream, format, name, suffix, help);
}

static void
print_label(FILE *stream, const char **separator, const char *name,
    const char *text)
{
	char escaped[VALUE_BYTES * 2], clean[VALUE_BYTES];

	str_set(clean, sizeof(clean), name);
	sanitize_name(clean);
	openmetrics_escape(escaped, sizeof(escaped), text);
	fprintf(stream, "%s%s=\"%s\"", *separator, clean, escaped);
	*separator = ",";
}

/*
 * Print the identifying columns as labels.  The "name" column is labelled with
 * the table's name.
 */
static void
print_row_labels(FILE *stream, const char **separator,
    const struct drover_segment *segment, const struct drover_table *table,
    const void *row)
{
	struct drover_column column;
	char text[VALUE_BYTES];
	uint32_t i;

	for (i = 0; i < table->columns; i++) {
		if (drover_column_describe(segment, table->index, i,
		    &column) != 0 ||
		    column.semantics != DROVER_SEMANTICS_ID)
			continue;
		drover_get_str(segment, &column, row, text, sizeof(text));
		/* The series of routed requests keep their released labels. */
		if (text[0] == '\0' && strcmp(column.name, "source") == 0)
			continue;
		print_label(stream, separator, strcmp(column.name,
		    "name") == 0 ?
		    table->name : column.name, text);
	}
}

static bool
is_address(const char *text)
{
	struct in6_addr address;

	return inet_pton(strchr(text, ':') != NULL ? AF_INET6 : AF_INET, text,
	    &address) == 1;
}

struct table_samples {
	FILE				*stream;
	enum openmetrics_format		 format;
	const struct drover_segment	*segment;
	const struct openmetrics_table	*table;
};

/* Get a value.  Returns false if it was not measured or is an unset time. */
static bool
get_sample_value(const struct drover_column *column, const void *row,
    double *value)
{
	if (column->type == DROVER_TYPE_I64) {
		*value = (double)drover_get_i64(column, row);
		return !column_is_time(column) || *value > 0;
	}
	*value = drover_get_f64(column, row);
	return isfinite(*value);
}

/* Return true if any row has a value in the column. */
static bool
any_value(const struct table_samples *samples,
    const struct drover_column *column)
{
	double value;
	uint32_t i;

	for (i = 0; i < samples->table->row_count; i++)
		if (get_sample_value(column, samples->table->rows[i], &value))
			return true;
	return false;
}

/* Bucket bounds must be in canonical form: "1.0", not "1". */
static void
print_bucket_label(FILE *stream, const char **separator, double bound)
{
	char text[VALUE_BYTES];

	figure_digits(text, bound);
	if (strpbrk(text, ".e") == NULL)
		str_add(text, sizeof(text), ".0");
	print_label(stream, separator, "le", isinf(bound) ? "+Inf" : text);
}

/*
 * Print one sample.  "bound" points to the upper bound of a histogram bucket,
 * or is NULL for other samples.
 */
static void
print_sample(const struct table_samples *samples, const char *name,
    const char *suffix, const double *bound, const void *row, double value)
{
	const char *separator = "{";
	char digits[VALUE_BYTES];

	fprintf(samples->stream, "%s%s", name, suffix);
	print_row_labels(samples->stream, &separator, samples->segment,
	    samples->table->table, row);
	if (bound != NULL)
		print_bucket_label(samples->stream, &separator, *bound);
	figure_digits(digits, value);
	fprintf(samples->stream, "%s %s\n", *separator == ',' ? "}" : "",
	    digits);
}

static void
print_number_family(const struct table_samples *samples,
    const struct drover_column *column)
{
	enum family_type type = column->semantics ==
	    DROVER_SEMANTICS_COUNTER ? COUNTER : GAUGE;
	struct openmetrics_family family;
	double value;
	uint32_t i;

	if (!any_value(samples, column))
		return;
	openmetrics_family(&family, samples->table->table->name, column);
	print_metadata(samples->stream, samples->format, family.name, type,
	    family.unit, column->help);
	for (i = 0; i < samples->table->row_count; i++) {
		if (!get_sample_value(column, samples->table->rows[i],
		    &value) ||
		    (type == COUNTER && value < 0))
			continue;
		print_sample(samples, family.name, types[type].suffix, NULL,
		    samples->table->rows[i], value * family.scale);
	}
}

/* Print one sample per possible state, with the value 1 for the current one. */
static void
print_state_family(const struct table_samples *samples,
    const struct drover_column *column)
{
	const char *separator, *word;
	char name[160];
	unsigned int value;
	uint32_t i;

	str_setf(name, sizeof(name), "drover_%s_%s",
	    samples->table->table->name, column->name);
	sanitize_name(name);
	print_metadata(samples->stream, samples->format, name, STATES, "",
	    column->help);
	for (i = 0; i < samples->table->row_count; i++) {
		for (value = 0; value < 256; value++) {
			word = drover_word(samples->segment,
			    column->dictionary, value);
			if (strcmp(word, "?") == 0)
				break;
			fputs(name, samples->stream);
			separator = "{";
			print_row_labels(samples->stream, &separator,
			    samples->segment, samples->table->table,
			    samples->table->rows[i]);
			print_label(samples->stream, &separator, name, word);
			fprintf(samples->stream, "} %d\n",
			    drover_get_i64(column, samples->table->rows[i]) ==
			    (int64_t)value);
		}
	}
}

/*
 * Return whether to export the column as a state set.  The "kind" column never
 * changes, so it is exported as an info label instead.
 */
static bool
is_state(const struct drover_column *column)
{
	return column->type == DROVER_TYPE_ENUM8 &&
	    column->semantics == DROVER_SEMANTICS_STATE &&
	    strcmp(column->name, "kind") != 0;
}

/*
 * Text columns that are not exported.  Most contain measurements, so that each
 * new value would create a series.  The digests are hashes of API keys.
 */
static const struct {
	const char	*table;		/* NULL for any */
	const char	*columns;
} omitted_texts[] = {
	{ NULL, "message processes digest old_digest" },
	{ "bypass", "problem" },
	{ "fault", "text explanation advice evidence server summary "
	    "known_error quotation change differences" },
	{ "member", "chain problem" },
	{ "node", "state_reason cleanup" },
	{ "plan", "reason end_reason risk_parts guards impact guard_1_reason "
	    "guard_2_reason guard_3_reason" },
	{ "prediction", "text" },
	{ "queue", "delays" },
	{ "server_note", "text advice" },
	{ "step", "result" },
};

/* Return whether to export the column as an info label. */
static bool
is_info(const struct openmetrics_table *table,
    const struct drover_column *column)
{
	for (size_t i = 0; i < ARRAY_SIZE(omitted_texts); i++)
		if ((omitted_texts[i].table == NULL ||
		    strcmp(omitted_texts[i].table, table->table->name) == 0) &&
		    str_lists_word(omitted_texts[i].columns, column->name,
		    strlen(column->name)))
			return false;
	return column_is_text(column) && !is_state(column) &&
	    column->semantics == DROVER_SEMANTICS_STATE;
}

static bool
any_info(const struct openmetrics_table *table)
{
	uint32_t i;

	for (i = 0; i < table->count; i++)
		if (is_info(table, &table->columns[i]))
			return true;
	return false;
}

static void
print_info_family(const struct table_samples *samples)
{
	const struct openmetrics_table *table = samples->table;
	const char *separator;
	char name[160], text[VALUE_BYTES];
	uint32_t i, column;

	if (!any_info(table))
		return;
	str_setf(name, sizeof(name), "drover_%s", table->table->name);
	sanitize_name(name);
	print_metadata(samples->stream, samples->format, name, INFO, "",
	    table->table->help);
	for (i = 0; i < samples->table->row_count; i++) {
		fprintf(samples->stream, "%s%s", name, types[INFO].suffix);
		separator = "{";
		print_row_labels(samples->stream, &separator, samples->segment,
		    table->table, table->rows[i]);
		for (column = 0; column < table->count; column++) {
			if (!is_info(table, &table->columns[column]))
				continue;
			drover_get_str(samples->segment,
			    &table->columns[column], table->rows[i], text,
			    sizeof(text));
			print_label(samples->stream, &separator,
			    table->columns[column].name,
			    table->hides_addresses && (is_address(text) ||
			    str_has_prefix(text, FINDING_KEY)) ? "" : text);
		}
		fprintf(samples->stream, "%s 1\n",
		    *separator == ',' ? "}" : "");
	}
}

/*
 * A bucket column is named after its upper bound.  le_500 includes the lower
 * buckets, and to_500 does not.
 */
static bool
is_bucket(const struct drover_column *column)
{
	return column->semantics == DROVER_SEMANTICS_BUCKET ||
	    (str_has_prefix(column->name, "to_") &&
	    isdigit((unsigned char)column->name[3]));
}

/* Divide by a power of ten, because a product would be printed inexactly. */
static double
bucket_bound(const struct drover_column *column, double scale)
{
	if (str_has_prefix(column->name, "to_"))
		return strtod(column->name + 3, NULL) / rint(1 / scale);
	return str_has_prefix(column->name, "le_") ? strtod(column->name + 3,
	    NULL) * scale : INFINITY;
}

static const struct drover_column *
find_column(const struct openmetrics_table *table, const char *name)
{
	uint32_t i;

	for (i = 0; i < table->count; i++)
		if (strcmp(table->columns[i].name, name) == 0)
			return &table->columns[i];
	return NULL;
}

static void
print_histogram(const struct table_samples *samples,
    const struct openmetrics_family *family, const void *row)
{
	const struct openmetrics_table *table = samples->table;
	const struct drover_column *column, *count = find_column(table,
	    "count"), *sum = find_column(table, "sum");
	double bound, below = 0;
	uint32_t i;

	for (i = 0; i < table->count; i++) {
		column = &table->columns[i];
		if (!is_bucket(column))
			continue;
		if (column->semantics == DROVER_SEMANTICS_BUCKET)
			below = 0;
		below += drover_get_f64(column, row);
		bound = bucket_bound(column, family->scale);
		print_sample(samples, family->name, "_bucket", &bound, row,
		    below);
	}
	if (count == NULL || sum == NULL)
		return;
	bound = INFINITY;
	print_sample(samples, family->name, "_bucket", &bound, row,
	    drover_get_f64(count, row));
	print_sample(samples, family->name, "_count", NULL, row,
	    drover_get_f64(count, row));
	print_sample(samples, family->name, "_sum", NULL, row,
	    drover_get_f64(sum, row) * family->scale);
}

/* Print each row as a histogram.  Returns false if the table has no buckets. */
static bool
print_histogram_family(const struct table_samples *samples)
{
	const struct openmetrics_table *table = samples->table;
	const struct drover_column *sum = find_column(table, "sum");
	struct openmetrics_family family;
	uint32_t i;

	for (i = 0; i < table->count; i++)
		if (is_bucket(&table->columns[i]))
			break;
	if (i == table->count)
		return false;
	openmetrics_family(&family, table->table->name, sum != NULL ? sum :
	    &table->columns[i]);
	str_setf(family.name, sizeof(family.name), "drover_%s_%s",
	    table->table->name, family.unit);
	sanitize_name(family.name);
	print_metadata(samples->stream, samples->format, family.name, HISTOGRAM,
	    family.unit, table->table->help);
	for (i = 0; i < table->row_count; i++)
		print_histogram(samples, &family, table->rows[i]);
	return true;
}

/* Thousands of faults and plans stay listed, each with a dozen series. */
static void
drop_past_rows(const struct drover_segment *segment,
    struct openmetrics_table *table)
{
	const int64_t limit_ns = clock_ns(CLOCK_REALTIME) - ENDED_NS;
	const uint32_t index = table->table->index;
	struct drover_column ended, kept;
	bool has_locks = drover_column_find(segment, index, "kept", &kept) == 0;
	uint32_t count = 0;

	if (drover_column_find(segment, index, "ended", &ended) != 0)
		return;
	for (uint32_t i = 0; i < table->row_count; i++) {
		int64_t ended_ns = drover_get_i64(&ended, table->rows[i]);

		if (ended_ns <= 0 || ended_ns > limit_ns || (has_locks &&
		    drover_get_i64(&kept, table->rows[i]) == DROVER_FLAG_YES))
			table->rows[count++] = table->rows[i];
	}
	table->row_count = count;
}

void
openmetrics_rows(FILE *stream, enum openmetrics_format format,
    const struct drover_segment *segment, struct openmetrics_table *table)
{
	const struct table_samples samples = { stream, format, segment,
		table };
	uint32_t i;

	drop_past_rows(segment, table);
	if (table->row_count == 0 || print_histogram_family(&samples))
		return;
	print_info_family(&samples);
	for (i = 0; i < table->count; i++) {
		if (is_state(&table->columns[i]))
			print_state_family(&samples, &table->columns[i]);
		else if (!column_is_text(&table->columns[i]))
			print_number_family(&samples, &table->columns[i]);
	}
}

void
openmetrics_writer(FILE *stream, enum openmetrics_format format,
    enum drover_liveness state, uint64_t version, double silent_seconds)
{
	static const char writer[] = "drover_segment_writer_state";
	char digits[VALUE_BYTES];
	int liveness;

	print_metadata(stream, format, writer, STATES, "",
	    "state of the writer");
	for (liveness = DROVER_WRITER_ALIVE;
	    liveness <= DROVER_WRITER_IMAGE; liveness++)
		fprintf(stream, "%s{%s=\"%s\"} %d\n", writer, writer,
		    drover_liveness_name((enum drover_liveness)liveness),
		    liveness == (int)state);
	print_metadata(stream, format, "drover_segment_transactions", COUNTER,
	    "",
	    "transactions published since the segment was created");
	fprintf(stream, "drover_segment_transactions_total %llu\n",
	    (unsigned long long)version);
	if (isnan(silent_seconds))
		return;
	print_metadata(stream, format, "drover_segment_silent_seconds", GAUGE,
	    "seconds", "time since the writer's last heartbeat");
	figure_digits(digits, silent_seconds);
	fprintf(stream, "drover_segment_silent_seconds %s\n", digits);
}

void
openmetrics_end(FILE *stream, enum openmetrics_format format)
{
	if (format == OPENMETRICS_1)
		fputs("# EOF\n", stream);
}

bool
openmetrics_is_current(enum drover_liveness state)
{
	return state == DROVER_WRITER_ALIVE || state == DROVER_WRITER_IMAGE;
}

bool
openmetrics_lasts(const char *table)
{
	return strcmp(table, "metric") != 0 &&
	    strcmp(table, "request") != 0 && strcmp(table, "audit") != 0 &&
	    strcmp(table, "note") != 0 && strcmp(table, "gpu_process") != 0 &&
	    strcmp(table, "key_models") != 0 &&
	    strcmp(table, "fingerprint") != 0 &&
	    strcmp(table, "embedding") != 0 &&
	    strcmp(table, "difference") != 0 &&
	    strcmp(table, "request_progress") != 0 &&
	    strcmp(table, PROGRESS_TABLE_NAME) != 0 &&
	    strcmp(table, TIMING_TABLE_NAME) != 0 &&
	    strcmp(table, FINDING_TABLE_NAME) != 0;
}
