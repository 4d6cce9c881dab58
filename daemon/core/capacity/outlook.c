#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "core/capacity/outlook.h"
#include "lib/util.h"
#include "store/series_header.h"
#include "text/when.h"

const struct outlook_kind outlook_kinds[OUTLOOK_RESOURCES] = {
#define CAPACITY(NAME, ...)	{ __VA_ARGS__ },
#include "core/capacity/resources.def"
#undef CAPACITY
};

struct outlook_work {
	const struct outlook_query	*query;
	struct outlook			*outlook;
	/* Hourly history of the node that was read last. */
	double		 hours[OUTLOOK_RESOURCES][SEASON_HISTORY];
	struct demand	 demand[OUTLOOK_RESOURCES];
	/* The total capacity of the nodes that have data, for each hour. */
	double		 sizes[OUTLOOK_RESOURCES][SEASON_HISTORY];
	/* By how many hours the local clock differs from today's. */
	int		 shifts[SEASON_HISTORY + SEASON_AHEAD_MAX];
	struct season_forecast	local;	/* on today's clock */
};

static bool
is_demand(enum outlook_resource resource)
{
	return outlook_kinds[resource].limit == 0;
}

static double
add_known(double sum, double value)
{
	return isnan(sum) ? value : isnan(value) ? sum : sum + value;
}

static int
read_node(struct outlook_work *work, const char *name)
{
	struct series_hours wanted[OUTLOOK_RESOURCES];
	char path[PATH_MAX];
	size_t i;

	for (i = 0; i < OUTLOOK_RESOURCES; i++)
		wanted[i] = (struct series_hours){ outlook_kinds[i].metric,
		    outlook_kinds[i].consolidation, work->hours[i] };
	if (series_path(work->query->directory, name, "node", path,
	    sizeof(path)) != 0)
		path[0] = '\0';
	return series_hours_read(path, work->outlook->start_s, SEASON_HISTORY,
	    wanted, OUTLOOK_RESOURCES);
}

static void
add_demand(struct outlook_work *work)
{
	enum outlook_resource i;

	for (i = 0; i < OUTLOOK_RESOURCES; i++)
		if (is_demand(i))
			demand_add(&work->demand[i], work->hours[i]);
}

/*
 * Find the first hours at which the expected value and the upper bound reach
 * the limit.  Both are 0 for a resource that is already full.  Demand metrics
 * are judged only by their forecast, so that a brief burst is ignored.
 */
static void
find_limit(struct outlook_row *row)
{
	const struct season_band *peak = row->forecast.peak;
	int hour;

	row->reached = row->earliest = -1;
	for (hour = (int)row->forecast.hours - 1; hour >= 0; hour--) {
		if (peak[hour].expected >= row->limit &&
		    peak[hour].expected > 0)
			row->reached = hour;
		if (peak[hour].high >= row->limit && peak[hour].high > 0)
			row->earliest = hour;
	}
	if (!is_demand(row->resource) && row->now >= row->limit)
		row->reached = row->earliest = 0;
}

static double
fullness(const struct outlook_row *row)
{
	size_t hours = row->forecast.hours;

	return fmax(row->now, hours == 0 ? 0 :
	    row->forecast.peak[hours - 1].expected) / row->limit;
}

/* The unsigned comparison sorts -1 (never) last. */
static bool
is_sooner(const struct outlook_row *one, const struct outlook_row *other)
{
	if (one->reached != other->reached)
		return (unsigned int)one->reached <
		    (unsigned int)other->reached;
	if (one->earliest != other->earliest)
		return (unsigned int)one->earliest <
		    (unsigned int)other->earliest;
	return fullness(one) > fullness(other);
}

/* Insert the row into the sorted list, taking ownership of it. */
static void
keep_fullest(struct outlook_part *part, struct outlook_row *row)
{
	struct outlook_row *other;
	size_t i;

	for (i = 0; i < part->count; i++)
		if (is_sooner(row, part->nodes[i])) {
			other = part->nodes[i];
			part->nodes[i] = row;
			row = other;
		}
	if (part->count < OUTLOOK_NODES)
		part->nodes[part->count++] = row;
	else
		free(row);
}

/* Add one hour of a node's forecast to "sum", extending it if it is short. */
static void
add_band(struct season_band *sum, const struct outlook_row *row,
    const struct season_band *bands, size_t hour)
{
	size_t hours = row->forecast.hours;
	struct season_band band = { row->now, row->now, row->now };

	if (hours > 0)
		band = bands[hour < hours ? hour : hours - 1];
	sum->low = add_known(sum->low, band.low);
	sum->expected = add_known(sum->expected, band.expected);
	sum->high = add_known(sum->high, band.high);
}

static void
add_to_cluster(struct outlook_work *work, const struct outlook_row *row)
{
	struct outlook_row *all = &work->outlook->parts[row->resource].cluster;
	size_t hour;

	all->now = add_known(all->now, row->now);
	all->limit = add_known(all->limit, row->limit);
	all->size = add_known(all->size, row->size);
	all->forecast.hours = MAX(all->forecast.hours, row->forecast.hours);
	all->forecast.known = MAX(all->forecast.known, row->forecast.known);
	for (hour = 0; hour < SEASON_AHEAD_MAX; hour++) {
		add_band(&all->forecast.value[hour], row, row->forecast.value,
		    hour);
		add_band(&all->forecast.peak[hour], row, row->forecast.peak,
		    hour);
	}
	for (hour = 0; hour < SEASON_HISTORY; hour++)
		if (!isnan(row->past[hour])) {
			all->past[hour] += row->past[hour];
			work->sizes[row->resource][hour] += row->size;
		}
}

/* Convert a percentage (free for a disk, otherwise used) to an amount used. */
static double
used_of(const struct outlook_row *row, double percent)
{
	return (row->resource == OUTLOOK_DISK ? 100 - percent : percent) *
	    row->size / 100;
}

static void
shift_band(struct season_band *band, double by, double min)
{
	band->low = fmax(min, band->low + by);
	band->expected = fmax(min, band->expected + by);
	band->high = fmax(min, band->high + by);
}

/*
 * Shift a disk forecast to start at the current usage.  Unlike load, disk
 * usage does not return to its usual level.
 */
static void
start_from_now(struct outlook_row *row)
{
	struct season_forecast *forecast = &row->forecast;
	double by = row->now - forecast->value[0].expected;
	size_t hour;

	for (hour = 0; hour < forecast->hours && !isnan(by); hour++) {
		shift_band(&forecast->value[hour], by, 0);
		shift_band(&forecast->peak[hour], by, row->now);
	}
}

/* People follow the local clock, so their pattern moves when that changes. */
static int
forecast_row(struct outlook_work *work, struct outlook_row *row)
{
	double past[SEASON_HISTORY];
	int error, at, hours;

	for (int i = 0; i < SEASON_HISTORY; i++) {
		at = i - work->shifts[i];
		past[i] = row->past[MIN(MAX(at, 0), SEASON_HISTORY - 1)];
	}
	error = season_forecast(past, SEASON_HISTORY, work->query->hours,
	    &work->local);
	row->forecast.known = work->local.known;
	row->forecast.hours = work->local.hours;
	hours = (int)work->local.hours;
	for (int i = 0; i < hours; i++) {
		at = i + work->shifts[SEASON_HISTORY + i];
		at = MIN(MAX(at, 0), hours - 1);
		row->forecast.value[i] = work->local.value[at];
		row->forecast.peak[i] = work->local.peak[at];
	}
	return error;
}

static int
forecast_resource(struct outlook_work *work, const struct outlook_node *node,
    enum outlook_resource resource, bool *young)
{
	struct outlook_part *part = &work->outlook->parts[resource];
	struct outlook_row *row = calloc(1, sizeof(*row));
	bool sized = node->size[resource] > 0;
	size_t hour;

	if (row == NULL)
		return -ENOMEM;
	row->resource = resource;
	memcpy(row->node, node->name, sizeof(row->node));
	row->unit = sized ? outlook_kinds[resource].unit : "percent";
	row->size = sized ? node->size[resource] : 100;
	row->limit = row->size * outlook_kinds[resource].limit / 100;
	row->now = used_of(row, node->now[resource]);
	for (hour = 0; hour < SEASON_HISTORY; hour++)
		row->past[hour] = used_of(row, work->hours[resource][hour]);
	if (forecast_row(work, row) != 0) {
		free(row);
		return -ENOMEM;
	}
	if (isnan(row->now) && row->forecast.hours == 0) {
		free(row);
		return 0;
	}
	if (resource == OUTLOOK_DISK)
		start_from_now(row);
	find_limit(row);
	*young = *young || row->forecast.hours < work->query->hours;
	part->measured++;
	part->reaching += row->reached >= 0;
	if (sized)
		add_to_cluster(work, row);
	keep_fullest(part, row);
	return 0;
}

static void
add_lack(struct outlook_lack *lack, const struct outlook_node *node)
{
	if (lack->count < OUTLOOK_NAMES)
		memcpy(lack->names[lack->count], node->name,
		    sizeof(lack->names[0]));
	lack->count++;
}

static int
forecast_node(struct outlook_work *work, const struct outlook_node *node)
{
	struct outlook *outlook = work->outlook;
	struct outlook_row *slots = &outlook->parts[OUTLOOK_SLOTS].cluster;
	int error = 0, unread = read_node(work, node->name);
	enum outlook_resource i;
	bool young = false;

	if (unread == -ENOMEM)
		return unread;
	add_demand(work);
	for (i = 0; error == 0 && i < OUTLOOK_RESOURCES; i++)
		if (is_demand(i))
			outlook->parts[i].cluster.now = add_known(
			    outlook->parts[i].cluster.now, node->now[i]);
		else
			error = forecast_resource(work, node, i, &young);
	if (unread != 0)
		add_lack(&outlook->unrecorded, node);
	else if (young)
		add_lack(&outlook->young, node);
	if (node->serving) {
		if (isnan(node->size[OUTLOOK_SLOTS]))
			add_lack(&outlook->untold, node);
		slots->size = add_known(slots->size, node->size[OUTLOOK_SLOTS]);
	}
	return error;
}

static int
by_name(const void *one, const void *other)
{
	return strcmp(one, other);
}

/* Include removed nodes, since the requests they served were past demand. */
static void
add_former_nodes(struct outlook_work *work)
{
	const struct outlook_query *query = work->query;
	DIR *directory = opendir(query->directory);
	const struct dirent *entry;

	if (directory == NULL)
		return;
	while ((entry = readdir(directory)) != NULL)
		if (entry->d_name[0] != '.' && bsearch(entry->d_name,
		    query->nodes, query->count, sizeof(*query->nodes),
		    by_name) == NULL && read_node(work, entry->d_name) == 0)
			add_demand(work);
	closedir(directory);
}

/*
 * If any node's slot count is unknown, leave the cluster's limit unknown too,
 * because the sum would be too low.
 */
static int
finish_demand(struct outlook_work *work, enum outlook_resource resource)
{
	struct outlook_part *parts = work->outlook->parts;
	const struct outlook_row *slots = &parts[OUTLOOK_SLOTS].cluster;
	struct outlook_row *row = &parts[resource].cluster;

	row->limit = work->outlook->untold.count > 0 ? NAN : slots->size;
	if (resource != OUTLOOK_SLOTS)
		row->limit *= demand_per_slot(row->past, slots->past);
	return forecast_row(work, row);
}

/* Assume that nodes with no data for an hour were as full as the others. */
static void
finish_past(struct outlook_work *work, enum outlook_resource resource)
{
	struct outlook_row *row = &work->outlook->parts[resource].cluster;
	const double *sizes = work->sizes[resource];
	size_t hour;

	if (is_demand(resource)) {
		demand_total(&work->demand[resource], row->past);
		return;
	}
	for (hour = 0; hour < SEASON_HISTORY; hour++)
		row->past[hour] *= sizes[hour] > 0 ? row->size / sizes[hour] :
		    NAN;
}

static int
forecast_cluster(struct outlook_work *work)
{
	const struct outlook_query *query = work->query;
	enum outlook_resource resource;
	int error = 0;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(work->shifts); i++)
		work->shifts[i] = (int)((when_local(work->outlook->start_s +
		    ((int64_t)i - SEASON_HISTORY) * SERIES_HOUR_S) -
		    when_local(query->now_s)) / SERIES_HOUR_S);
	qsort(query->nodes, query->count, sizeof(*query->nodes), by_name);
	for (i = 0; error == 0 && i < query->count; i++)
		error = forecast_node(work, &query->nodes[i]);
	if (query->whole)
		add_former_nodes(work);
	for (resource = 0; resource < OUTLOOK_RESOURCES; resource++)
		finish_past(work, resource);
	for (resource = 0; error == 0 && resource < OUTLOOK_RESOURCES;
	    resource++) {
		if (is_demand(resource))
			error = finish_demand(work, resource);
		find_limit(&work->outlook->parts[resource].cluster);
	}
	return error;
}

int
outlook_make(const struct outlook_query *query, struct outlook **outlook)
{
	struct outlook_work *work = calloc(1, sizeof(*work));
	struct outlook *made = calloc(1, sizeof(*made));
	enum outlook_resource i;
	struct outlook_row *row;
	int error = -ENOMEM;

	if (work != NULL && made != NULL) {
		made->now_s = query->now_s;
		made->start_s = query->now_s - query->now_s % SERIES_HOUR_S;
		made->hours = query->hours;
		made->nodes = query->count;
		for (i = 0; i < OUTLOOK_RESOURCES; i++) {
			row = &made->parts[i].cluster;
			row->resource = i;
			row->unit = outlook_kinds[i].unit;
			row->now = row->limit = row->size = NAN;
		}
		work->query = query;
		work->outlook = made;
		error = forecast_cluster(work);
	}
	free(work);
	if (error != 0)
		outlook_free(made);
	*outlook = error == 0 ? made : NULL;
	return error;
}

void
outlook_free(struct outlook *outlook)
{
	size_t i, j;

	for (i = 0; outlook != NULL && i < OUTLOOK_RESOURCES; i++)
		for (j = 0; j < outlook->parts[i].count; j++)
			free(outlook->parts[i].nodes[j]);
	free(outlook);
}

/*
 * Of the demand metrics, only slots are considered.  The limits on requests and
 * tokens are derived from the slot count, so they add no information.
 */
const struct outlook_row *
outlook_first(const struct outlook *outlook)
{
	const struct outlook_row *first =
	    &outlook->parts[OUTLOOK_SLOTS].cluster;
	size_t i;

	for (i = 0; i < OUTLOOK_RESOURCES; i++)
		if (outlook->parts[i].count > 0 &&
		    is_sooner(outlook->parts[i].nodes[0], first))
			first = outlook->parts[i].nodes[0];
	return first->earliest < 0 ? NULL : first;
}

/* Other nodes' series can be written 90 minutes late; allow twice that. */
#define LATE_HOURS	3

void
demand_add(struct demand *demand, const double node[SEASON_HISTORY])
{
	size_t first = 0, end = SEASON_HISTORY, hour;

	while (end > 0 && !isfinite(node[end - 1]))
		end--;
	while (first < end && !isfinite(node[first]))
		first++;
	for (hour = first; hour < end; hour++) {
		demand->expected[hour]++;
		if (!isfinite(node[hour]))
			continue;
		demand->present[hour]++;
		demand->sum[hour] += node[hour];
	}
	if (SEASON_HISTORY - end <= LATE_HOURS &&
	    SEASON_HISTORY - end > demand->unwritten)
		demand->unwritten = SEASON_HISTORY - end;
}

void
demand_total(const struct demand *demand, double total[SEASON_HISTORY])
{
	size_t hour;

	for (hour = 0; hour < SEASON_HISTORY; hour++)
		total[hour] = hour + demand->unwritten < SEASON_HISTORY &&
		    2 * demand->present[hour] > demand->expected[hour] ?
		    demand->sum[hour] : NAN;
}

double
demand_per_slot(const double rate[SEASON_HISTORY],
    const double busy[SEASON_HISTORY])
{
	double both = 0, squares = 0;
	size_t hour;

	for (hour = SEASON_HISTORY - SEASON_WEEK; hour < SEASON_HISTORY; hour++)
		if (!isnan(rate[hour]) && !isnan(busy[hour])) {
			both += rate[hour] * busy[hour];
			squares += busy[hour] * busy[hour];
		}
	return both > 0 ? both / squares : NAN;
}
