/* Serves usage reports.  The database is read in the thread pool. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/words.h"
#include "process/log.h"
#include "replica/model_name.h"
#include "rules/key_rows.h"
#include "store/history.h"
#include "store/usage_report.h"
#include "text/utc.h"
#include "text/when.h"

#define VALUE_BYTES	128
#define BY_BYTES	64
#define DAY_S		86400
#define TIME_MAX	9000000000ULL
#define FLUSH_POLL_MS	10

/* The first SPLITS dimensions are those by which a graph can be split. */
#define SPLITS		4
static const char *const dimensions[] = { "key", "model", "node", "client",
	"minute", "hour", "day", "week", "month" };
static const char *const counters[] = {
#define COUNTER(name)	#name,
#include "store/usage_counters.def"
#undef COUNTER
	USAGE_SERVER_ERRORS
};

struct usage_query {
	struct api_job		 queued;
	struct api_exchange	*exchange;
	struct usage_db		 db;
	struct usage_range	 range;
	char			 by[BY_BYTES];
	struct usage_graph	 graph;
	char			 model[MODEL_NAME_BYTES]; /* of the graph */
	/* A reload can change the configuration while the query runs. */
	struct config_usage	 usage;
	char			 labels[1001];	/* a copy of usage.clients */
	json_t			*body;
	json_t			*curves, *daily_nodes, *gaps;
	char			*rows, *total;	/* JSON arrays */
	void			*image;		/* a backup, or NULL */
	size_t			 image_bytes;
	void			(*respond)(struct usage_query *query);
};

bool
resource_awaits_usage(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;

	if (exchange->connection == NULL || provider->flush_usage == NULL ||
	    !provider->flush_usage(provider->context))
		return false;
	connection_pause(exchange->connection, FLUSH_POLL_MS, serve_again);
	return true;
}

static void
read_rows(void *context)
{
	struct usage_query *query = context;

	query->graph.model = query->model;
	query->db.energy_price = query->usage.energy_price;
	query->db.labels = query->labels;
	if (query->graph.counter != NULL)
		query->curves = usage_report_curves(&query->db, &query->graph);
	else
		query->rows = usage_report_rows(&query->db, &query->range,
		    query->by);
	if (query->rows != NULL)
		query->total = usage_report_rows(&query->db, &query->range, "");
	query->gaps = usage_report_gaps(&query->db, &query->range);
	query->daily_nodes = usage_report_daily_nodes(&query->db,
	    &query->range);
	usage_db_close(&query->db);
}

/* The state is worth saving even if the counters cannot be read. */
static void
export_rows(void *context)
{
	struct usage_query *query = context;

	if (!usage_db_export(&query->db, &query->image, &query->image_bytes))
		log_warnx("cannot add usage.db to the backup: %s",
		    query->db.error);
}

static void
on_rows(void *context, bool ran)
{
	struct usage_query *query = context;

	if (ran) {
		query->respond(query);
	} else {
		free(query->image);
		exchange_refuse(query->exchange, REPLY_STARTING, "");
	}
	json_decref(query->body);
	json_decref(query->curves);
	json_decref(query->daily_nodes);
	json_decref(query->gaps);
	free(query->rows);
	free(query->total);
	free(query);
}

static void
start_query(struct api_exchange *exchange, const struct usage_query *asked)
{
	struct usage_query *query = malloc(sizeof(*query));

	if (query != NULL) {
		*query = *asked;
		query->queued = (struct api_job){ .context = query,
			.run = query->image != NULL ? export_rows : read_rows,
			.done = on_rows, .exchange = exchange };
		query->exchange = exchange;
		query->db.directory = exchange->api->state_directory;
		if (api_job_add(exchange->api, API_QUEUE_REPORTS,
		    &query->queued))
			return;
	}
	free(query);
	json_decref(asked->body);
	free(asked->image);
	exchange_refuse(exchange, REPLY_BUSY, "");
}

static void
add_missing(json_t *body, const char *node, const char *reason)
{
	json_array_append_new(json_object_get(body, "missing"),
	    json_pack("{s:s, s:s}", "node", node, "reason", reason));
	json_object_set_new(body, "complete", json_false());
}

static void
add_stored_gaps(struct usage_query *query)
{
	json_t *node;
	size_t i;

	json_array_foreach(query->gaps, i, node)
		add_missing(query->body, json_get_text(node, "node"),
		    json_get_text(node, "reason"));
	json_array_foreach(query->daily_nodes, i, node)
		add_missing(query->body, json_string_value(node),
		    "has requests that an older version or a backup recorded "
		    "only by day");
}

static void
send_report(struct usage_query *query)
{
	struct json_writer text = { 0 };

	if (query->total == NULL || query->gaps == NULL) {
		exchange_refuse(query->exchange, query->db.status == 0 ?
		    REPLY_BAD_FIELD : REPLY_INTERNAL, query->db.error);
		return;
	}
	add_stored_gaps(query);
	json_writer_text(&text, ",\"usage\":");
	json_writer_text(&text, query->rows);
	json_writer_text(&text, ",\"total\":");
	json_writer_add(&text, query->total + 1, strlen(query->total) - 2);
	exchange_reply_text(query->exchange, REPLY_OK,
	    json_incref(query->body), &text);
	json_writer_free(&text);
}

static void
send_curves(struct usage_query *query)
{
	if (query->curves == NULL || query->gaps == NULL) {
		exchange_refuse(query->exchange, REPLY_INTERNAL,
		    query->db.error);
		return;
	}
	add_stored_gaps(query);
	json_object_set(query->body, "curves", query->curves);
	exchange_reply(query->exchange, REPLY_OK, json_incref(query->body));
}

/* Normalize a list of dimensions, as text and as JSON. Returns 0 or -EINVAL. */
static int
parse_by(char *text, char by[BY_BYTES], json_t *list)
{
	char *word;
	int i;

	while ((word = strsep(&text, ", +")) != NULL) {
		if (*word == '\0' || strcasecmp(word, "none") == 0)
			continue;
		i = words_find(dimensions, ARRAY_SIZE(dimensions), word,
		    strcasecmp);
		if (i < 0)
			return -EINVAL;
		if (strstr(by, dimensions[i]) != NULL)
			continue;
		str_add(by, BY_BYTES, "%s%s", *by != '\0' ? "," : "",
		    dimensions[i]);
		json_array_append_new(list, json_string(dimensions[i]));
	}
	return 0;
}

/*
 * Parse the first or the last period of a range.  A day or a month stands for
 * all of its hours and minutes.  Returns false if the text is invalid.
 */
static bool
parse_period(const char *text, int64_t now_ns, int seconds, bool last,
    int64_t *period)
{
	int64_t day, time_ns;

	if (when_parse_day(NULL, text, now_ns, last, &day) != 0)
		return false;
	*period = (day + last) * (DAY_S / seconds) - last;
	if (seconds < DAY_S && !when_is_day(text) &&
	    when_parse_in(NULL, text, now_ns, &time_ns) == 0)
		*period = time_ns / NS_PER_S / seconds;
	return true;
}

/* Return a period's name in a report: its date, or the time of its start. */
static json_t *
name_period(const struct usage_range *range, int64_t period)
{
	char text[UTC_BYTES];

	utc_text(text, period * usage_tables[range->period].seconds);
	if (range->period == USAGE_DAY)
		text[strcspn(text, "T")] = '\0';
	return json_string(text);
}

/* Fill in the query of a report.  Returns NULL, or a message if invalid. */
static const char *
parse_report(const struct api_request *request, struct usage_query *query)
{
	static const struct {
		const char	*since, *too_old;
	} texts[USAGE_PERIODS] = {
		{ "30d", "until: usage is reported only for the last 400 "
		    "days" },
		{ "24h", "until: usage by hour is reported only for the last "
		    "35 days" },
		{ "1h", "until: usage by minute is reported only for the last "
		    "2 days" },
	};
	char by[VALUE_BYTES] = "key,model", until[VALUE_BYTES] = "now";
	char since[VALUE_BYTES], period[VALUE_BYTES] = "day";
	struct usage_range *range = &query->range;
	int64_t now_ns = clock_ns(CLOCK_REALTIME);
	const struct usage_table *table;
	json_t *list = json_array();

	json_object_set_new(query->body, "by", list);
	if (!route_query_optional(request, "by", by, sizeof(by)) ||
	    parse_by(by, query->by, list) != 0)
		return "by: expected none, or a list of key, model, node, "
		    "client, minute, hour, day, week and month";
	if (!route_query_optional(request, "period", period, sizeof(period)) ||
	    !str_lists_word("day hour minute", period, strlen(period)))
		return "period: expected day, hour or minute";
	for (int i = 0; i < USAGE_PERIODS; i++)
		if (strstr(query->by, usage_tables[i].period) != NULL ||
		    strcmp(period, usage_tables[i].period) == 0)
			range->period = (enum usage_period)i;
	table = &usage_tables[range->period];
	str_set(since, sizeof(since), texts[range->period].since);
	if (!route_query_optional(request, "since", since, sizeof(since)) ||
	    !parse_period(since, now_ns, table->seconds, false, &range->first))
		return "since: expected " WHEN_DAY_ALLOWED;
	if (!route_query_optional(request, "until", until, sizeof(until)) ||
	    !parse_period(until, now_ns, table->seconds, true, &range->last))
		return "until: expected " WHEN_DAY_ALLOWED;
	if (range->first > range->last)
		return "since: must not be later than until; its default is "
		    "30d, or 24h by hour, or 1h by minute";
	range->first = MAX(range->first, (now_ns / NS_PER_S -
	    (int64_t)table->days * DAY_S) / table->seconds + 1);
	if (range->first > range->last)
		return texts[range->period].too_old;
	json_object_set_new(query->body, "since",
	    name_period(range, range->first));
	json_object_set_new(query->body, "until",
	    name_period(range, range->last));
	json_object_set_new(query->body, "period", json_string(table->period));
	query->respond = send_report;
	return NULL;
}

/* Return the word that a parameter selects, by default the first, or NULL. */
static const char *
parse_choice(const struct api_request *request, const char *name,
    const char *const *words, size_t count)
{
	char text[VALUE_BYTES];
	int i = -1;

	str_set(text, sizeof(text), words[0]);
	if (route_query_optional(request, name, text, sizeof(text)))
		i = words_find(words, count, text, strcmp);
	return i < 0 ? NULL : words[i];
}

/* Like parse_report(), for a graph. */
static const char *
parse_graph(const struct api_request *request, struct usage_query *query)
{
	char typed[MODEL_ID_BYTES] = "", shortened[MODEL_NAME_BYTES];
	struct usage_graph *graph = &query->graph;
	unsigned long long start, step, columns;
	const char *model = typed;
	size_t length;

	graph->counter = parse_choice(request, "metric", counters,
	    ARRAY_SIZE(counters));
	if (graph->counter == NULL)
		return "metric: expected a counter of the usage report, such "
		    "as requests or output_tokens";
	graph->by = parse_choice(request, "by", dimensions, SPLITS);
	if (graph->by == NULL)
		return "by: expected key, model, node or client";
	if (!route_query_optional(request, "model", typed, sizeof(typed)))
		return "model: expected the name of a model";
	if (route_query_number(request, "start", 1, TIME_MAX, 0, &start) != 0 ||
	    start == 0)
		return "start: expected a UNIX time in seconds";
	if (route_query_number(request, "step", 1, TIME_MAX, 60, &step) != 0)
		return "step: expected a positive number of seconds";
	if (route_query_number(request, "columns", 1, HISTORY_COLUMNS_MAX, 60,
	    &columns) != 0)
		return "columns: expected a number from 1 to 4096";
	if (start + step * columns > TIME_MAX)
		return "step: the last column is too far in the future";
	length = model_name_key(&model, shortened);
	if (str_build(query->model, sizeof(query->model), "%.*s", (int)length,
	    model) != 0)
		return "model: expected the name of a model";
	graph->start_s = (int64_t)start;
	graph->column_s = (int64_t)step;
	graph->columns = (int)columns;
	/* The current second may have requests already. */
	graph->now_s = clock_ns(CLOCK_REALTIME) / NS_PER_S + 1;
	query->range = usage_report_range(graph);
	json_object_set_new(query->body, "source_step_s",
	    json_integer(usage_tables[query->range.period].seconds));
	query->respond = send_curves;
	return NULL;
}

/* Name the nodes whose latest counters have not arrived. */
static void
add_gaps(const struct api_exchange *exchange, const struct cluster_state *state,
    json_t *body)
{
	const struct api_provider *provider = &exchange->api->provider;
	const struct row_node *node;
	const char *why;

	if (provider->usage_gap == NULL)
		return;
	STATE_EACH(node, state, NODE) {
		why = node->agentless ? NULL :
		    provider->usage_gap(provider->context, node->name);
		if (why != NULL)
			add_missing(body, node->name, why);
	}
}

void
resource_report_reply(struct api_exchange *exchange, json_t *body,
    int64_t start_s, int64_t now_s)
{
	struct usage_query query = { .by = "model", .body = body,
		.respond = send_report };

	/* Columns of one second select the finest table that has the period. */
	query.range = usage_report_range(&(struct usage_graph){
	    .counter = "requests", .start_s = start_s, .now_s = now_s,
	    .column_s = 1, .columns = (int)(now_s - start_s + 1) });
	json_object_update_new(body, json_pack("{s:b, s:[], s:o}",
	    "complete", true, "missing", "usage_since",
	    name_period(&query.range, query.range.first)));
	add_gaps(exchange, exchange_state(exchange), body);
	start_query(exchange, &query);
}

/* Serve a report, or the same counters as a graph. */
void
resource_usage(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	const struct cluster_state *state = resource_state(exchange);
	struct usage_query query = { .body = NULL };
	const char *why;

	if (state == NULL || resource_awaits_usage(exchange))
		return;
	query.body = json_pack("{s:b, s:[]}", "complete", true, "missing");
	if (str_has_suffix(exchange->match.route->pattern, "/history"))
		why = parse_graph(&exchange->request, &query);
	else
		why = parse_report(&exchange->request, &query);
	if (why != NULL) {
		json_decref(query.body);
		exchange_refuse(exchange, REPLY_BAD_FIELD, why);
		return;
	}
	query.usage = provider->config(provider->context, &why)->usage;
	if (query.usage.clients != NULL)
		str_clip(query.labels, sizeof(query.labels),
		    query.usage.clients);
	add_gaps(exchange, state, query.body);
	start_query(exchange, &query);
}

/* Raise a router's counter, which starts at 0, to the stored total. */
static void
raise_counter(json_t *row, const char *name, json_int_t stored)
{
	if (json_number_value(json_object_get(row, name)) <= (double)stored)
		json_object_set_new(row, name, json_integer(stored));
}

/* Find the indexed row with the same key and node, or add this one. */
static json_t *
index_row(json_t *index, json_t *row)
{
	char id[256];

	if (str_build(id, sizeof(id), "%s %s", json_get_text(row, "key"),
	    json_get_text(row, "node")) != 0)
		return row;
	if (json_object_get(index, id) == NULL)
		json_object_set(index, id, row);
	return json_object_get(index, id);
}

static void
send_keys(struct usage_query *query)
{
	json_t *stored = json_loads(query->rows != NULL ? query->rows : "", 0,
	    NULL), *live = json_object_get(query->body, "usage");
	json_t *index = json_object(), *names = json_object(), *sums, *row;
	char name[KEY_NAME_BYTES];
	json_t *fresh;
	size_t i;

	json_array_foreach(json_object_get(query->body, "keys"), i, row)
		json_object_set(names, json_get_string(row, "name"), row);
	json_array_foreach(live, i, row)
		(void)index_row(index, row);
	json_array_foreach(stored, i, sums) {
		if (key_name_for_limits(name,
		    json_get_text(sums, "key")) != 0 ||
		    json_object_get(names, name) == NULL ||
		    json_get_integer(sums, "requests") == 0)
			continue;
		fresh = json_pack("{s:s, s:O, s:i, s:n, s:n}", "key", name,
		    "node", json_object_get(sums, "node"), "in_flight", 0,
		    "share", "last");
		row = index_row(index, fresh);
		if (row == fresh)
			json_array_append(live, row);
		json_decref(fresh);
		raise_counter(row, "requests",
		    json_get_integer(sums, "requests"));
		raise_counter(row, "refused",
		    json_get_integer(sums, "limited"));
		raise_counter(row, "tokens",
		    json_get_integer(sums, "prompt_tokens") +
		    json_get_integer(sums, "output_tokens"));
	}
	json_decref(index);
	json_decref(names);
	json_decref(stored);
	exchange_reply(query->exchange, REPLY_OK, json_incref(query->body));
}

void
resource_keys_reply(struct api_exchange *exchange, json_t *body)
{
	start_query(exchange, &(struct usage_query){ .by = "key,node",
	    .range = { USAGE_DAY, utc_day(clock_ns(CLOCK_REALTIME)) - 30,
	    INT32_MAX }, .body = body, .respond = send_keys });
}

static void
send_backup(struct usage_query *query)
{
	exchange_reply_bytes(query->exchange, "application/octet-stream",
	    query->image, query->image_bytes);
}

void
resource_backup_reply(struct api_exchange *exchange, void *image, size_t size)
{
	start_query(exchange, &(struct usage_query){ .image = image,
	    .image_bytes = size, .respond = send_backup });
}
