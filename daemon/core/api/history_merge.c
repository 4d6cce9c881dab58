#include "core/api/history_merge.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/json_get.h"
#include "lib/util.h"
#include "store/coverage.h"
#include "store/series_traffic.h"

/* The newest samples take this long to be stored, in addition to one step. */
#define RECENT_S	15
/* Smaller differences in coverage are due to rounding. */
#define TOLERANCE	1e-9
/* The finest step of the stored counts. */
#define MINUTE_S	60
/* Two sums of counts that differ by less than this are equal. */
#define SAME_COUNT	0.001

struct merging {
	const struct history_query	*query;
	const struct gather_source	*sources;
	size_t				 count;
	int64_t				 now_s;
	bool				 shared;
	/* A source that should have the series has not responded. */
	bool				 missing;
	/* No other member has responded, and one of them joined earlier. */
	bool				 alone;
	/* The source of each column, or -1. */
	int				 chosen[HISTORY_COLUMNS_MAX];
	/* Number of columns that each source has supplied. */
	int				 supplied[GATHER_SOURCES_MAX];
};

bool
history_merge_is_shared(const struct history_query *query)
{
	return series_traffic_model(query->object) != NULL;
}

/* A histogram has "counts" instead of "values". */
static const char *
columns_member(const json_t *body)
{
	return json_object_get(body, "counts") != NULL ? "counts" : "values";
}

/* Return a column of a response, or NULL if its value is unknown. */
static json_t *
known_column(const json_t *body, int i)
{
	json_t *column = json_array_get(json_object_get(body,
	    columns_member(body)), (size_t)i);

	return json_is_number(json_array_get(column, 0)) ? column : NULL;
}

static double
coverage_of(const json_t *body, int i)
{
	const json_t *share = json_array_get(json_object_get(body, "coverage"),
	    (size_t)i);

	return json_is_number(share) ? json_number_value(share) :
	    COVERAGE_UNKNOWN;
}

/* Return true if a column is old enough that its samples must be stored. */
static bool
is_settled(const struct history_query *query, int i, int64_t step_s,
    int64_t now_s)
{
	return query->start_s + i * query->column_s + step_s + RECENT_S < now_s;
}

bool
history_merge_is_complete(const struct history_query *query, const json_t *body,
    int64_t now_s)
{
	int64_t step_s = json_get_integer(body, "source_step_s");
	bool shared = history_merge_is_shared(query);

	if (json_object_get(body, columns_member(body)) == NULL)
		return false;
	for (int i = 0; i < query->columns; i++) {
		if (shared && coverage_of(body, i) < 1 - TOLERANCE)
			return false;
		if (known_column(body, i) == NULL &&
		    is_settled(query, i, step_s, now_s))
			return false;
	}
	return true;
}

static bool
is_usable(const struct gather_source *source)
{
	return source->state == GATHER_ANSWERED &&
	    source->role != GATHER_DELEGATE;
}

/* List the nodes that should have responded, and note what their lack means. */
static json_t *
list_unreachable(struct merging *merging)
{
	const struct gather_source *source;
	json_t *names = json_array();
	bool member = false, peer = false, older = false;

	for (size_t i = 0; i < merging->count; i++) {
		source = &merging->sources[i];
		if (source->role != GATHER_OWNER &&
		    source->role != GATHER_MEMBER)
			continue;
		if (source->state == GATHER_ANSWERED) {
			member = true;
			peer = peer || !source->local;
		} else if (source->state != GATHER_IDLE) {
			json_array_append_new(names, json_string(source->node));
			older = older || !member;
			if (merging->shared || source->role == GATHER_OWNER)
				merging->missing = true;
		}
	}
	/* A non-member that has had no view does not know the members. */
	merging->missing = merging->missing || !member;
	merging->alone = !member || (older && !peer);
	return names;
}

static bool
is_rate(const char *metric)
{
	static const struct {
		const char	*name, *unit;
	} metrics[] = {
#define METRIC(name, unit, semantics, key, title, help)	{ #name, #unit },
#include <drover/tables/metrics_model.def>
#include <drover/tables/metrics_traffic.def>
#undef METRIC
	};

	for (size_t i = 0; i < ARRAY_SIZE(metrics); i++)
		if (strcmp(metrics[i].name, metric) == 0)
			return strcmp(metrics[i].unit, "per_s") == 0;
	return false;
}

static double
mean_at(const json_t *body, int column)
{
	return json_number_value(json_array_get(known_column(body, column), 0));
}

/*
 * Return true if a response has the count of a column's minute in its other
 * columns.  Each node spreads that count over the part of the minute that its
 * file covers, so filling the rest from another node would count some twice.
 */
static bool
has_counted_minute(const struct history_query *query, const json_t *body,
    int column)
{
	int64_t at_s = column * query->column_s;
	int64_t from_s = at_s - (query->start_s + at_s) % MINUTE_S;
	int64_t first = (MAX(from_s, 0) + query->column_s - 1) /
	    query->column_s;
	int64_t end = (from_s + MINUTE_S) / query->column_s;

	if (column >= end || !is_rate(query->metric) ||
	    json_get_integer(body, "source_step_s") < MINUTE_S)
		return false;
	for (int64_t i = first; i < end; i++)
		if (mean_at(body, (int)i) > 0)
			return true;
	return false;
}

/* Return the best source for a column, or -1. */
static int
choose_source(const struct merging *merging, int column)
{
	const struct gather_source *source;
	double share, chosen_share = -1;
	int chosen = -1;

	for (size_t i = 0; i < merging->count; i++) {
		source = &merging->sources[i];
		if (!is_usable(source))
			continue;
		share = coverage_of(source->body, column);
		if (known_column(source->body, column) == NULL &&
		    !(merging->shared &&
		    has_counted_minute(merging->query, source->body, column)))
			continue;
		if (!merging->shared)
			return (int)i;
		if (share > chosen_share + TOLERANCE) {
			chosen = (int)i;
			chosen_share = share;
		}
	}
	return chosen;
}

/* Return each source's count before each column and after the last, or NULL. */
static double *
accumulate_counts(const struct merging *merging)
{
	const struct history_query *query = merging->query;
	double *sums = calloc(merging->count * ((size_t)query->columns + 1),
	    sizeof(*sums)), *sum = sums;

	for (size_t i = 0; sums != NULL && i < merging->count; i++, sum++)
		for (int column = 0; column < query->columns; column++, sum++)
			sum[1] = sum[0] + (double)query->column_s *
			    mean_at(merging->sources[i].body, column);
	return sums;
}

/* Take some columns from whichever of two sources covers them better. */
static void
unify_columns(struct merging *merging, int one, int other, int from, int to)
{
	double lead = 0;

	for (int i = from; i < to; i++)
		lead += coverage_of(merging->sources[one].body, i) -
		    coverage_of(merging->sources[other].body, i);
	for (int i = from; i < to; i++)
		merging->chosen[i] = lead >= 0 ? one : other;
}

/*
 * A member that missed a sample stores the increase in a later column than the
 * others do.  A change of the source between those columns would omit or repeat
 * it.  Therefore, take all columns from one source until the sums of both agree
 * again.  If they never do, one source has really lost counts.
 */
static void
align_changes(struct merging *merging)
{
	int columns = merging->query->columns, last = -1, first = 0, from, to;
	double *sums = NULL, offset;
	const double *one, *other;

	for (int i = 0; i < columns; i++) {
		if (merging->chosen[i] < 0)
			continue;
		if (last < 0 || last == merging->chosen[i]) {
			last = merging->chosen[i];
			continue;
		}
		if (sums == NULL && (sums = accumulate_counts(merging)) == NULL)
			return;
		one = sums + (size_t)last * ((size_t)columns + 1);
		other = sums + (size_t)merging->chosen[i] *
		    ((size_t)columns + 1);
		offset = one[first] - other[first];
		from = to = i;
		while (from > first &&
		    fabs(one[from] - other[from] - offset) > SAME_COUNT)
			from--;
		while (to <= columns &&
		    fabs(one[to] - other[to] - offset) > SAME_COUNT)
			to++;
		if (to > columns)
			first = i;
		else if (to > i)
			unify_columns(merging, last, merging->chosen[i], from,
			    to);
		last = merging->chosen[i];
	}
	free(sums);
}

/* Return the best coverage of any source, including those without a value. */
static double
find_best_coverage(const struct merging *merging, int column)
{
	double best = 0;

	for (size_t i = 0; i < merging->count; i++)
		if (is_usable(&merging->sources[i]))
			best = fmax(best,
			    coverage_of(merging->sources[i].body, column));
	return best;
}

/* Return true if a node that has not responded may know a column better. */
static bool
is_doubtful(const struct merging *merging, int column, bool known, double best)
{
	const struct history_query *query = merging->query;

	if (!merging->missing ||
	    query->start_s + column * query->column_s >= merging->now_s)
		return false;
	if (!merging->shared)
		return !known;
	return best <= COVERAGE_MINORITY || (merging->alone &&
	    (best == COVERAGE_UNKNOWN || (!known && best < 1 - TOLERANCE)));
}

static bool
is_zero(const json_t *column)
{
	for (size_t i = 0; i < json_array_size(column); i++)
		if (json_number_value(json_array_get(column, i)) != 0)
			return false;
	return true;
}

/* Return the merged columns.  A doubtful zero becomes unknown. */
static json_t *
merge_columns(struct merging *merging, bool histogram, bool *incomplete)
{
	json_t *columns = json_array(), *column;
	int chosen;

	for (int i = 0; i < merging->query->columns; i++)
		merging->chosen[i] = choose_source(merging, i);
	if (merging->shared && is_rate(merging->query->metric))
		align_changes(merging);
	for (int i = 0; i < merging->query->columns; i++) {
		chosen = merging->chosen[i];
		column = chosen < 0 ? NULL :
		    known_column(merging->sources[chosen].body, i);
		if (is_doubtful(merging, i, column != NULL,
		    find_best_coverage(merging, i))) {
			*incomplete = true;
			if (is_zero(column))
				column = NULL;
		}
		if (column != NULL)
			merging->supplied[chosen]++;
		json_array_append_new(columns, column != NULL ?
		    json_incref(column) : histogram ? json_null() :
		    json_pack("[n, n, n]"));
	}
	return columns;
}

/* Return the source that supplied most columns and has the series, or NULL. */
static const json_t *
main_body(const struct merging *merging)
{
	const json_t *body, *best = NULL;
	int most = -1;

	for (size_t i = 0; i < merging->count; i++) {
		body = merging->sources[i].body;
		if (is_usable(&merging->sources[i]) &&
		    merging->supplied[i] > most && json_is_array(
		    json_object_get(body, columns_member(body)))) {
			most = merging->supplied[i];
			best = body;
		}
	}
	return best;
}

/*
 * Correct the count of the main source by the columns of the others.  The rate
 * in the last column applies only to the part of it that has passed.
 */
static double
count_whole(const struct merging *merging, const json_t *main_source,
    const json_t *merged)
{
	const struct history_query *query = merging->query;
	const json_t *whole = json_object_get(main_source, "whole");
	double sum = json_number_value(whole), rate;

	for (int i = 0; i < query->columns; i++) {
		rate = mean_at(merged, i) -
		    (whole != NULL ? mean_at(main_source, i) : 0);
		sum += rate * (double)MIN(query->column_s, MAX(merging->now_s -
		    query->start_s - i * query->column_s, 1));
	}
	return sum;
}

/*
 * Describe the sources of the merged columns.  A count for the whole range
 * follows from the columns, but a percentile remains that of the main source.
 */
static void
describe_sources(const struct merging *merging, json_t *merged)
{
	const json_t *body;
	json_int_t step_s;
	int sources = 0;

	for (size_t i = 0; i < merging->count; i++) {
		if (merging->supplied[i] == 0)
			continue;
		sources++;
		body = merging->sources[i].body;
		step_s = json_get_integer(body, "source_step_s");
		if (step_s <= json_get_integer(merged, "source_step_s"))
			continue;
		json_object_set_new(merged, "source_step_s",
		    json_integer(step_s));
		json_object_set_new(merged, "source", json_string("series"));
	}
	if (sources < 2 || !merging->shared || !is_rate(merging->query->metric))
		return;
	json_object_set_new(merged, "whole", json_real(count_whole(merging,
	    main_body(merging), merged)));
}

/*
 * Return true if every member that has responded still misses the reports of
 * some node, which may have served requests in the range.
 */
static bool
lacks_reports(const struct merging *merging)
{
	const struct history_query *query = merging->query;
	const struct gather_source *source;
	bool lacks = false;
	int64_t since_s;

	for (size_t i = 0; i < merging->count; i++) {
		source = &merging->sources[i];
		if (!is_usable(source) || source->role != GATHER_MEMBER)
			continue;
		since_s = json_get_integer(source->body, "silent_since_s");
		if (since_s == 0 || since_s >=
		    query->start_s + query->columns * query->column_s)
			return false;
		lacks = true;
	}
	return lacks;
}

json_t *
history_merge(const struct history_query *query,
    const struct gather_source *sources, size_t count, int64_t now_s,
    bool *found)
{
	static const char *const copied[] = { "source", "source_step_s",
		"whole", "bounds_ms" };
	struct merging merging = { .query = query, .sources = sources,
		.count = count, .now_s = now_s,
		.shared = history_merge_is_shared(query) };
	json_t *merged = json_pack("{s:o}", "unreachable",
	    list_unreachable(&merging));
	const char *member = columns_member(main_body(&merging));
	bool incomplete = lacks_reports(&merging);
	json_t *columns = merge_columns(&merging, strcmp(member, "counts") == 0,
	    &incomplete);
	const json_t *body = main_body(&merging);

	*found = body != NULL;
	json_object_set_new(merged, "incomplete", json_boolean(incomplete));
	if (*found) {
		for (size_t i = 0; i < ARRAY_SIZE(copied); i++)
			json_object_set(merged, copied[i],
			    json_object_get(body, copied[i]));
		json_object_set(merged, member, columns);
		describe_sources(&merging, merged);
	}
	json_decref(columns);
	return merged;
}
