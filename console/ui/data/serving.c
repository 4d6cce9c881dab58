#include "data/serving.h"
#include "lib/str.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "data/ui_data.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "replica/model_name.h"
#include "replica/name.h"
#include "rules/target.h"
#include "store/counts.h"
#include "text.h"

#define MINUTE_S	60.0

static const struct model_summary unknown = {.wanted = NAN, .in_flight = NAN,
	.limit = NAN, .waiting = NAN, .longest = NAN, .requests = NAN,
	.tokens = NAN, .errors = NAN, .failing = NAN, .refusing = NAN,
	.failed = NAN, .refused = NAN, .finished = NAN, .ttft_p50 = NAN,
	.tpot_p50 = NAN, .ttft_p90 = NAN, .tpot_p90 = NAN, .ttft_p95 = NAN,
	.slots = NAN, .broken = LOOKUP_NONE, .running = LOOKUP_NONE,
	.gpu.share = NAN};

static uint64_t
name_key(const char *name)
{
	return text_hash(TEXT_HASH_START, name);
}

static struct model_summary *
find_model(const struct ui_serving *serving, const char *name)
{
	uint32_t found = lookup_find(&serving->by_name, name_hash_model(name));

	return found == LOOKUP_NONE ? NULL : &serving->models[found];
}

static struct model_summary *
get_model(struct ui_serving *serving, const char *name)
{
	struct model_summary *model = find_model(serving, name);

	if (model != NULL)
		return model;
	if (vec_reserve(&serving->models, &serving->capacity,
	    serving->count + 1) != 0)
		return NULL;
	model = &serving->models[serving->count];
	*model = unknown;
	model_name_shorten(model->name, name);
	model->key = name_hash_model(name);
	lookup_put(&serving->by_name, model->key, serving->count++);
	return model;
}

bool
serving_is_away(const struct ui_serving *serving, const char *node)
{
	/* ROW_EACH() calls this for every row, so avoid hashing the name. */
	return serving->away_count > 0 &&
	    lookup_find(&serving->away, name_key(node)) != LOOKUP_NONE;
}

void
serving_note_nodes(struct ui_serving *serving, const struct ui_data *data)
{
	serving->away_count = 0;
	if (lookup_begin(&serving->away,
	    data->table[DROVER_TABLE_NODE].slots) != 0)
		return;
	ROW_EACH(node, data, node)
		if (node->state == DROVER_NODE_STATE_DOWN)
			lookup_put(&serving->away, name_key(node->name),
			    serving->away_count++);
}

static const void *
get_used_row(const void *element)
{
	const struct drover_row_header *header = element;

	return header->generation == 0 ? NULL : header;
}

static struct replica_table
describe_table(const struct ui_data *data, enum drover_core_table id)
{
	const struct data_table *table = &data->table[id];

	return (struct replica_table){ table->rows, table->slots,
		table->row_bytes };
}

uint32_t
serving_verdict(const struct ui_data *data,
    const struct drover_model_row *replica)
{
	uint32_t slot = data_slot(data, DROVER_TABLE_MODEL, replica);

	return slot < data->serving.verdict_count ?
	    data->serving.verdicts[slot] : VERDICT_UNPOLLED;
}

enum replica_state
serving_replica(const struct ui_data *data,
    const struct drover_model_row *replica)
{
	uint32_t reason = verdict_find_obstacle(serving_verdict(data, replica),
	    FOR_SCREEN);

	if (reason != 0)
		return reason & VERDICT_INTENDED ? REPLICA_DRAINED :
		    REPLICA_FAILING;
	return replica->state == DROVER_MODEL_STATE_LOADED ? REPLICA_LOADED :
	    replica->state == DROVER_MODEL_STATE_LOADING ? REPLICA_LOADING :
	    REPLICA_STORED;
}

void
serving_explain(const struct ui_data *data,
    const struct drover_model_row *replica, char *text, size_t size)
{
	uint32_t reason = verdict_find_obstacle(serving_verdict(data, replica),
	    FOR_SCREEN);
	bool node = reason & VERDICT_OF_NODE;

	str_fmt(text, size, "%s%s%s %s", replica->node, node ? "" : "/",
	    node ? "" : replica->backend,
	    reason != 0 ? verdict_describe(reason) : "is up");
}

static void
note_replica(struct ui_serving *serving, const struct ui_data *data,
    const struct replica_entry *replica)
{
	const struct drover_model_row *row = replica->row;
	uint32_t slot = data_slot(data, DROVER_TABLE_MODEL, row);
	struct model_summary *served = get_model(serving, row->name);
	enum replica_state state;

	serving->verdicts[slot] = verdict_of(replica);
	if (served == NULL)
		return;
	state = serving_replica(data, row);
	served->replicas[state]++;
	served->expected++;
	served->used |= row->state != DROVER_MODEL_STATE_STORED;
	/* Prefer a failing replica to one that was drained. */
	if (state < REPLICA_PULLING)
		served->ready++;
	else if (state == REPLICA_FAILING || served->broken == LOOKUP_NONE)
		served->broken = slot;
	if (serving_is_away(serving, row->node))
		return;
	served->replica_count++;
	served->copy = slot;
	served->mute += (verdict_of(replica) &
	    (VERDICT_SILENT | VERDICT_DOWN)) != 0;
}

/* Only the verdicts are kept, because they need much less memory. */
static void
note_replicas(struct ui_serving *serving, const struct ui_data *data)
{
	const struct replica_source source = {
		.nodes = describe_table(data, DROVER_TABLE_NODE),
		.backends = describe_table(data, DROVER_TABLE_BACKEND),
		.models = describe_table(data, DROVER_TABLE_MODEL),
		.get_row = get_used_row };
	struct replica_index index = { .entries = NULL };
	struct model_summary *served;
	size_t i;

	free(serving->verdicts);
	serving->verdict_count = 0;
	serving->verdicts = calloc(source.models.count + 1, sizeof(uint32_t));
	if (serving->verdicts == NULL ||
	    replica_index_build(&index, &source) != 0)
		return;
	serving->verdict_count = source.models.count;
	verdict_judge(&index, &(struct verdict_source){
	    .routes = describe_table(data, DROVER_TABLE_ROUTE),
	    .offloads = describe_table(data, DROVER_TABLE_OFFLOAD),
	    .faults = describe_table(data, DROVER_TABLE_FAULT),
	    .get_row = get_used_row, .format_target = target_in_segment });
	for (i = 0; i < index.entry_count; i++)
		note_replica(serving, data, &index.entries[i]);
	replica_index_free(&index);
	ROW_EACH(transfer, data, transfer)
		if (transfer->state == DROVER_TRANSFER_STATE_RUNNING &&
		    (served = get_model(serving, transfer->model)) != NULL)
			served->replicas[REPLICA_PULLING]++;
}

struct gpu_use
serving_gpu_use(const struct ui_data *data, const char *model, const char *node,
    const char *backend)
{
	uint64_t key = serving_key(model, node, backend);
	const struct drover_model_row *replica = data_row(data,
	    DROVER_TABLE_MODEL, lookup_find(&data->serving.loaded, key));

	if (replica == NULL)
		return unknown.gpu;
	return gpu_use_of(replica, data_row(data, DROVER_TABLE_OFFLOAD,
	    lookup_find(&data->serving.offloads, key)));
}

static bool
is_further_from_gpu(const struct gpu_use *use, const struct gpu_use *other)
{
	if (use->is_unwanted != other->is_unwanted)
		return use->is_unwanted;
	return use->share < other->share || (isnan(other->share) &&
	    other->reason == DROVER_CPU_REASON_NONE);
}

static void
note_gpu_use(struct ui_serving *serving, const struct ui_data *data)
{
	struct model_summary *served;
	struct gpu_use use;
	uint64_t key;

	(void)lookup_begin(&serving->offloads,
	    data->table[DROVER_TABLE_OFFLOAD].slots);
	(void)lookup_begin(&serving->loaded,
	    data->table[DROVER_TABLE_MODEL].slots);
	ROW_EACH(row, data, offload)
		lookup_put(&serving->offloads, serving_key(row->model,
		    row->node, row->backend),
		    data_slot(data, DROVER_TABLE_OFFLOAD, row));
	ROW_EACH(row, data, model) {
		if (row->state != DROVER_MODEL_STATE_LOADED ||
		    (served = get_model(serving, row->name)) == NULL)
			continue;
		key = serving_key(row->name, row->node, row->backend);
		lookup_put(&serving->loaded, key,
		    data_slot(data, DROVER_TABLE_MODEL, row));
		use = gpu_use_of(row, data_row(data, DROVER_TABLE_OFFLOAD,
		    lookup_find(&serving->offloads, key)));
		if (is_further_from_gpu(&use, &served->gpu))
			served->gpu = use;
	}
}

/* Add a value with the weight "more" to a weighted mean. */
static void
add_to_mean(double *mean, double *weight, double value, double more)
{
	if (isnan(value))
		return;
	*mean = isnan(*mean) ? value : (*mean * *weight + value * more) /
	    (*weight + more);
	*weight += more;
}

static void
add_route(struct model_summary *served, const struct drover_route_row *row)
{
	double more = row->requests + 1;

	served->slots = route_known_slots(row) +
	    (served->routes++ > 0 ? served->slots : 0);
	if (row->wanted > 0)
		served->wanted = row->wanted;
	served->open += row->breaker != DROVER_BREAKER_CLOSED;
	served->ejected += row->ejected;
	served->in_flight = metric_plus(served->in_flight, route_busy(row));
	if (row->deferred > 0)
		served->waiting = metric_plus(served->waiting, row->deferred);
	served->limit = metric_plus(served->limit, row->limit);
	served->peered |= row->backend[0] == '@' &&
	    row->breaker == DROVER_BREAKER_CLOSED;
	add_to_mean(&served->ttft_p50, &served->ttft_weight, row->ttft_p50,
	    more);
	add_to_mean(&served->tpot_p50, &served->tpot_weight, row->tpot_p50,
	    more);
	served->ttft_p90 = fmax(served->ttft_p90, row->ttft_p90);
	served->tpot_p90 = fmax(served->tpot_p90, row->tpot_p90);
}

static void
note_routes(struct ui_serving *serving, const struct ui_data *data)
{
	struct model_summary *served;
	uint64_t key;

	(void)lookup_begin(&serving->routed,
	    data->table[DROVER_TABLE_ROUTE].slots);
	ROW_EACH(row, data, route) {
		served = get_model(serving, row->model);
		if (served == NULL)
			continue;
		key = serving_key(row->model, row->node, row->backend);
		lookup_put(&serving->routed, key,
		    data_slot(data, DROVER_TABLE_ROUTE, row));
		add_route(served, row);
		(void)rates_note(&serving->routes,
		    data_slot(data, DROVER_TABLE_ROUTE, row), key,
		    data->now_ns, (const double[RATES]){row->requests,
		    row->failures, row->tokens});
	}
}

static void
add_queue(struct model_summary *served, const struct drover_queue_row *row,
    const struct ui_rate *rate)
{
	served->waiting = metric_plus(served->waiting, row->waiting);
	if (row->waiting > 0)
		served->longest = fmax(served->longest, row->longest);
	served->refused = metric_plus(served->refused, row->refused);
	served->used |= row->requests > 0;
	served->ttft_p95 = fmax(served->ttft_p95, row->ttft_p95);
	/* Routes do not measure direct requests. */
	if (served->ttft_weight == 0 && row->ttft_samples > 0)
		served->ttft_p50 = fmax(served->ttft_p50, row->ttft_p50);
	served->timed += row->ttft_samples > 0;
	served->requests = metric_plus(served->requests, row->request_rate);
	served->tokens = metric_plus(served->tokens, row->token_rate);
	served->errors = metric_plus(served->errors, row->error_rate);
	if (rate == NULL)
		return;
	/* In older flight logs, the routers have only counters. */
	if (isnan(row->errors)) {
		served->requests = metric_plus(served->requests,
		    rate->per_s[0]);
		served->tokens = metric_plus(served->tokens, rate->per_s[3]);
		served->errors = metric_plus(served->errors,
		    rate->per_s[1] + rate->per_s[2]);
	}
	served->failing = metric_plus(served->failing, rate->per_s[1]);
	served->refusing = metric_plus(served->refusing, rate->per_s[2]);
}

static bool
is_unattributed(const char *model)
{
	return model_name_identical(model, COUNTS_UNKNOWN_MODEL);
}

static void
note_queues(struct ui_serving *serving, const struct ui_data *data)
{
	struct model_summary *served;

	ROW_EACH(row, data, queue) {
		served = is_unattributed(row->model) ? &serving->unattributed :
		    get_model(serving, row->model);
		if (served == NULL)
			continue;
		add_queue(served, row, rates_note(&serving->queues,
		    data_slot(data, DROVER_TABLE_QUEUE, row),
		    text_hash(served->key, row->node), data->now_ns,
		    (const double[RATES]){row->requests, row->failures,
		    row->refused, row->tokens}));
	}
}

/*
 * Count the errors as the graphs do, from the counters that outlive a router.
 * Releases before 0.10.0 have only the failures in their queues.
 */
static void
note_failures(struct ui_serving *serving, const struct ui_data *data)
{
	struct lookup counted = {0};
	struct model_summary *served, *total = &serving->total;

	if (lookup_begin(&counted,
	    data->table[DROVER_TABLE_TRAFFIC].slots) != 0)
		return;
	/* A total must not shrink when a node goes down. */
	ROW_EACH_WITH_DOWN(row, data, traffic) {
		total->finished = metric_plus(total->finished, row->requests);
		total->failed = metric_plus(total->failed, row->errors);
		if (total->counted_ns == 0 || row->since < total->counted_ns)
			total->counted_ns = row->since;
		served = is_unattributed(row->model) ? &serving->unattributed :
		    find_model(serving, row->model);
		if (served == NULL)
			continue;
		served->failed = metric_plus(served->failed, row->errors);
		served->finished = metric_plus(served->finished, row->requests);
		served->requested_ns = MAX(served->requested_ns, row->updated);
		lookup_put(&counted, text_hash(served->key, row->node), 0);
	}
	ROW_EACH(row, data, queue) {
		served = find_model(serving, row->model);
		if (served == NULL || lookup_find(&counted,
		    text_hash(served->key, row->node)) != LOOKUP_NONE)
			continue;
		served->failed = metric_plus(served->failed, row->failures);
	}
	lookup_release(&counted);
}

/* A few slow requests at one router must not set a model's percentile. */
static void
combine_latencies(struct ui_serving *serving, const struct ui_data *data)
{
	struct model_summary *served;
	double values[TRAFFIC_METRICS];

	for (size_t i = 0; i < serving->count; i++) {
		served = &serving->models[i];
		if (served->timed < 2)
			continue;
		recent_traffic(data, served->name, values);
		served->ttft_p95 = values[TRAFFIC_ttft_p95];
	}
}

/* A wanted model may have no route, so that only its fault mentions it. */
static void
note_wanted(struct ui_serving *serving, const struct ui_data *data)
{
	const struct model_summary *known;
	struct model_summary *served;

	ROW_EACH(row, data, fault) {
		if (row->ended != 0 || row->wanted <= 0)
			continue;
		known = serving_find(serving, row->device);
		served = get_model(serving,
		    known != NULL ? known->name : row->device);
		if (served != NULL && isnan(served->wanted))
			served->wanted = (double)row->wanted;
	}
}

static void
note_totals(struct ui_serving *serving)
{
	struct model_summary *served, *total = &serving->total;
	uint32_t i, state;

	total->requests = serving->unattributed.requests;
	total->tokens = serving->unattributed.tokens;
	total->errors = serving->unattributed.errors;
	for (i = 0; i < serving->count; i++) {
		served = &serving->models[i];
		total->requests = metric_plus(total->requests,
		    served->requests);
		total->tokens = metric_plus(total->tokens, served->tokens);
		total->errors = metric_plus(total->errors, served->errors);
		total->in_flight = metric_plus(total->in_flight,
		    served->in_flight);
		total->waiting = metric_plus(total->waiting, served->waiting);
		total->wanted = metric_plus(total->wanted, served->wanted);
		for (state = 0; state < REPLICA_STATES; state++)
			total->replicas[state] += served->replicas[state];
		if (served_severity(served) == DROVER_SEVERITY_INFO)
			continue;
		serving->outages++;
		serving->severity = MAX(serving->severity,
		    served_severity(served));
		if (served_is_worse(served, serving->worst))
			serving->worst = served;
	}
}

static void
note_keys(struct ui_serving *serving, const struct ui_data *data)
{
	const struct data_table *keys = &data->table[DROVER_TABLE_KEY];
	const struct drover_key_row *row;
	uint32_t slot;

	serving->key_count = 0;
	if (lookup_begin(&serving->by_key, keys->slots) != 0)
		return;
	for (slot = 0; slot < keys->slots; slot++) {
		row = data_row(data, DROVER_TABLE_KEY, slot);
		if (row == NULL || vec_reserve(&serving->keys,
		    &serving->key_capacity, serving->key_count + 1) != 0)
			continue;
		serving->keys[serving->key_count] = (struct key_use){
			.slot = slot, .requests_minute = NAN,
			.refused_minute = NAN, .tokens_minute = NAN};
		lookup_put(&serving->by_key, name_key(row->name),
		    serving->key_count++);
	}
}

static void
note_usage(struct ui_serving *serving, const struct ui_data *data)
{
	const struct ui_rate *rate;
	struct key_use *use;
	uint32_t found;
	uint64_t key;

	ROW_EACH(row, data, usage) {
		key = name_key(row->key);
		found = lookup_find(&serving->by_key, key);
		if (found == LOOKUP_NONE)
			continue;
		use = &serving->keys[found];
		use->in_flight += row->in_flight;
		rate = rates_note(&serving->usage,
		    data_slot(data, DROVER_TABLE_USAGE, row),
		    text_hash(key, row->node), data->now_ns,
		    (const double[RATES]){row->requests, row->refused,
		    row->tokens});
		if (rate == NULL)
			continue;
		use->requests_minute = metric_plus(use->requests_minute,
		    rate->per_s[0] * MINUTE_S);
		use->refused_minute = metric_plus(use->refused_minute,
		    rate->per_s[1] * MINUTE_S);
		use->tokens_minute = metric_plus(use->tokens_minute,
		    rate->per_s[2] * MINUTE_S);
	}
}

void
serving_note(struct ui_serving *serving, const struct ui_data *data)
{
	serving->count = 0;
	serving->total = serving->unattributed = unknown;
	serving->outages = 0;
	serving->severity = DROVER_SEVERITY_INFO;
	serving->worst = NULL;
	if (lookup_begin(&serving->by_name,
	    data->table[DROVER_TABLE_MODEL].slots +
	    data->table[DROVER_TABLE_ROUTE].slots +
	    data->table[DROVER_TABLE_TRANSFER].slots +
	    data->table[DROVER_TABLE_FAULT].slots +
	    data->table[DROVER_TABLE_QUEUE].slots) != 0)
		return;
	note_routes(serving, data);
	note_replicas(serving, data);
	note_gpu_use(serving, data);
	note_queues(serving, data);
	note_failures(serving, data);
	combine_latencies(serving, data);
	note_wanted(serving, data);
	serving_note_use(serving, data);
	serving_note_faults(serving, data);
	note_totals(serving);
	note_keys(serving, data);
	note_usage(serving, data);
}

void
serving_release(struct ui_serving *serving)
{
	free(serving->models);
	free(serving->keys);
	free(serving->verdicts);
	lookup_release(&serving->by_name);
	lookup_release(&serving->by_key);
	lookup_release(&serving->away);
	lookup_release(&serving->faulted);
	lookup_release(&serving->offloads);
	lookup_release(&serving->loaded);
	lookup_release(&serving->routed);
	lookup_release(&serving->backends);
	lookup_release(&serving->bypassed);
	lookup_release(&serving->generating);
	lookup_release(&serving->covered);
	rates_release(&serving->routes);
	rates_release(&serving->queues);
	rates_release(&serving->usage);
	memset(serving, 0, sizeof(*serving));
}

const struct model_summary *
serving_find(const struct ui_serving *serving, const char *name)
{
	const struct model_summary *found = find_model(serving, name);

	if (found != NULL)
		return found;
	/* The name may come from a fault, which abbreviates long ones. */
	if (model_name_is_shortened(name))
		for (size_t i = 0; i < serving->count; i++)
			if (model_name_denotes(name, serving->models[i].name))
				return &serving->models[i];
	return NULL;
}

const char *
serving_full_name(const struct ui_serving *serving, const char *device)
{
	const struct model_summary *served = model_name_is_shortened(device) ?
	    serving_find(serving, device) : NULL;

	return served != NULL ? served->name : device;
}

const struct drover_model_row *
served_copy(const struct model_summary *served, const struct ui_data *data)
{
	return served == NULL || served->replica_count == 0 ? NULL :
	    data_row(data, DROVER_TABLE_MODEL, served->copy);
}

double
key_use_share(const struct key_use *use, const struct drover_key_row *key)
{
	const double used[] = {use->in_flight, use->requests_minute,
		use->tokens_minute};
	const double limits[] = {key->concurrency, key->requests_limit,
		key->tokens_limit};
	double share = 0;
	int i;

	for (i = 0; i < 3; i++)
		if (limits[i] > 0)
			share = fmax(share, 100 * used[i] / limits[i]);
	return share;
}
