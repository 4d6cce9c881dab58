/* Encode a capacity forecast as JSON for the management API. */
#include <math.h>

#include "core/capacity/outlook.h"
#include "lib/json_writer.h"
#include "lib/util.h"
#include "store/series_header.h"

#define CURVE_POINTS	168	/* maximum in each direction */

/* Round to six significant digits, keeping all integer digits. */
static json_t *
encode_number(double value)
{
	double scale;

	if (!isfinite(value))
		return json_null();
	if (fabs(value) < 1e-9)
		return json_real(0);
	scale = pow(10, fmax(0, 5 - floor(log10(fabs(value)))));
	return json_real(round(value * scale) / scale);
}

/* Return the start of a forecast hour, or the current time for hour 0. */
static json_t *
encode_time(const struct outlook *outlook, int hour)
{
	if (hour < 0)
		return json_null();
	return json_integer(NS_PER_S * (hour == 0 ? outlook->now_s :
	    outlook->start_s + (int64_t)hour * SERIES_HOUR_S));
}

static json_t *
encode_duration(size_t hours)
{
	return json_integer((json_int_t)hours * SERIES_HOUR_S);
}

/* Return the capacity that must be added to keep a peak below the limit. */
static double
need_of(const struct outlook_row *row, double peak)
{
	if (isnan(row->size) || isnan(row->limit))
		return NAN;
	if (row->resource == OUTLOOK_SLOTS)
		return peak > 0 && peak >= row->limit ?
		    floor(peak - row->limit) + 1 : isnan(peak) ? NAN : 0;
	peak = fmax(peak, row->now);
	return isnan(peak) ? NAN : fmax(0, row->size * (peak / row->limit - 1));
}

static void
add_point(json_t *curve, const char *name, double value)
{
	(void)json_array_append_new(json_object_get(curve, name),
	    encode_number(value));
}

/* Each point is the maximum of the hours that it covers. */
static json_t *
curve_of(const struct outlook *outlook, const struct outlook_row *row)
{
	size_t span = MIN(MAX(outlook->hours, SEASON_DAY), SEASON_AHEAD_MAX);
	size_t step = (span + CURVE_POINTS - 1) / CURVE_POINTS, at, i;
	json_t *curve = json_pack("{s:I, s:o, s:[], s:[], s:[], s:[]}",
	    "start", (json_int_t)outlook->start_s * NS_PER_S, "step_seconds",
	    encode_duration(step), "past", "low", "expected", "high");
	const struct season_band *value = row->forecast.value, *top;
	double max;

	for (at = SEASON_HISTORY - span / step * step; at < SEASON_HISTORY;
	    at += step) {
		for (max = NAN, i = at; i < at + step; i++)
			max = fmax(max, row->past[i]);
		add_point(curve, "past", max);
	}
	for (at = 0; at < row->forecast.hours; at += step) {
		top = &value[at];
		for (i = at; i < at + step && i < row->forecast.hours; i++)
			top = value[i].expected > top->expected ? &value[i] :
			    top;
		add_point(curve, "low", top->low);
		add_point(curve, "expected", top->expected);
		add_point(curve, "high", top->high);
	}
	return curve;
}

static json_t *
row_of(const struct outlook *outlook, const struct outlook_row *row,
    bool curves)
{
	const struct season_forecast *forecast = &row->forecast;
	struct season_band peak = { NAN, NAN, NAN };

	if (forecast->hours > 0)
		peak = forecast->peak[forecast->hours - 1];
	return json_pack("{s:s, s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, "
	    "s:o, s:o, s:o, s:o, s:o, s:o*}",
	    "resource", outlook_kinds[row->resource].name,
	    "node", row->node[0] == '\0' ? json_null() :
	    json_string_lossy(row->node), "unit", row->unit, "now",
	    encode_number(row->now), "peak", encode_number(peak.expected),
	    "peak_low", encode_number(peak.low),
	    "peak_high", encode_number(peak.high),
	    "limit", encode_number(row->limit),
	    "size", encode_number(row->size),
	    "reached", encode_time(outlook, row->reached),
	    "earliest", encode_time(outlook, row->earliest),
	    "need", encode_number(need_of(row, peak.expected)),
	    "need_high", encode_number(need_of(row, peak.high)),
	    "history_seconds", encode_duration(forecast->known),
	    "ahead_seconds", encode_duration(forecast->hours),
	    "curve", curves ? curve_of(outlook, row) : NULL);
}

/* Omit the cluster total if only one node has the resource. */
static void
add_rows(json_t *rows, const struct outlook *outlook,
    const struct outlook_part *part, bool curves)
{
	const struct outlook_row *all = &part->cluster;
	json_t *row;
	size_t i;

	if (outlook_kinds[all->resource].limit == 0)
		(void)json_array_append_new(rows, row_of(outlook, all, curves));
	if (part->measured > 1) {
		row = row_of(outlook, all, curves);
		(void)json_object_set_new(row, "nodes_reaching",
		    json_integer((json_int_t)part->reaching));
		(void)json_array_append_new(rows, row);
	}
	for (i = 0; i < part->count; i++)
		(void)json_array_append_new(rows, row_of(outlook,
		    part->nodes[i], curves));
}

static json_t *
names_of(const struct outlook_lack *lack)
{
	json_t *names = json_array();
	size_t i;

	for (i = 0; i < lack->count && i < OUTLOOK_NAMES; i++)
		(void)json_array_append_new(names,
		    json_string_lossy(lack->names[i]));
	return names;
}

json_t *
outlook_json(const struct outlook *outlook, bool curves)
{
	const struct outlook_row *first = outlook_first(outlook);
	json_t *rows = json_array();
	size_t i;

	for (i = 0; i < OUTLOOK_RESOURCES; i++)
		add_rows(rows, outlook, &outlook->parts[i], curves);
	return json_pack("{s:I, s:o, s:o, s:I, s:I, s:I, s:I, "
	    "s:{s:o, s:o, s:o}, s:o, s:o}",
	    "time_ns", (json_int_t)outlook->now_s * NS_PER_S,
	    "in_seconds", encode_duration(outlook->hours),
	    "least_history_seconds", encode_duration(SEASON_LEAST),
	    "nodes", (json_int_t)outlook->nodes,
	    "nodes_unrecorded", (json_int_t)outlook->unrecorded.count,
	    "nodes_short_history", (json_int_t)outlook->young.count,
	    "nodes_without_slots", (json_int_t)outlook->untold.count,
	    "names", "nodes_unrecorded", names_of(&outlook->unrecorded),
	    "nodes_short_history", names_of(&outlook->young),
	    "nodes_without_slots", names_of(&outlook->untold),
	    "first", first == NULL ? json_null() :
	    row_of(outlook, first, false),
	    "resources", rows);
}
