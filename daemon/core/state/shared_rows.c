#include "core/state/shared_rows.h"
#include "lib/str.h"
#include "lib/util.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "core/plan/restarting.h"
#include "core/publish/row_text.h"
#include "core/publish/wording.h"
#include "detect/finding.h"
#include "lib/clock.h"
#include "replica/model_name.h"
#include "rules/absence.h"
#include "rules/drains.h"
#include "rules/expiry.h"
#include "rules/fault.h"
#include "rules/key_rows.h"
#include "rules/target.h"
#include "text/stored/measurements.h"

/* Return true if the fault is confirmed, unresolved and not silenced. */
static bool
is_active(const struct row_fault *fault)
{
	return fault->state == FAULT_STATE_ESCALATED ||
	    (fault->state >= FAULT_STATE_OPEN &&
	    fault->state <= FAULT_STATE_VERIFYING);
}

static unsigned int
faults_severity(const struct cluster_state *state, const char *node)
{
	const struct row_fault *fault;
	int64_t worst = DROVER_SEVERITY_INFO;

	STATE_EACH(fault, state, FAULT)
		if (is_active(fault) && fault->severity > worst &&
		    strcmp(fault->node, node) == 0)
			worst = fault->severity;
	return (unsigned int)worst;
}

/* The severity last reported by a node that is down is stale, so ignore it. */
static void
fill_severity(struct drover_node_row *row, const struct row_node *node,
    const struct cluster_state *state)
{
	unsigned int severity = faults_severity(state, node->name);

	if (node->state == NODE_DOWN)
		row->severity = DROVER_SEVERITY_INFO;
	if (severity > row->severity)
		row->severity = (uint8_t)severity;
}

void
row_of_drain(struct drover_node_row *row, const struct shared *shared)
{
	const struct cluster_state *state = shared_current(shared);
	const struct row_node *node = state == NULL ? NULL :
	    state_node(state, row->name);
	const struct row_pin *pin = state == NULL ? NULL :
	    state_router_pin(state, row->name);

	if (node == NULL)
		return;
	/* Routers identify each other by this column. */
	if (pin == NULL)
		pin = state_pin(state, row->name);
	row->role = (uint8_t)node->member;
	row->joined = node->number;
	/* Show the pinned key, since the reported one is unverified. */
	COPY(row->key, pin == NULL ? "" : pin->key);
	/* The log does not record the absences of an intermittent host. */
	if (!node->intermittent)
		row->state_since = shared_wall_ns(shared, node->state_ms);
	if (!node->agentless)
		wording_of_node(row->state_reason, sizeof(row->state_reason),
		    node, shared_time_ms(shared));
	if (absence_is_asleep(node))
		COPY(row->idle_mac, node->wake_address);
	COPY(row->zone, node->zone);
	fill_severity(row, node, state);
	if (node->drain == DRAIN_NONE)
		return;
	if (row->state == DROVER_NODE_STATE_UP && drain_takes(node))
		row->state = DROVER_NODE_STATE_DRAIN;
	row->drain = (uint8_t)node->drain;
	row->drain_forced = node->drain_forced != 0;
	COPY(row->drain_who, node->drain_who);
	COPY(row->drain_reason, node->drain_reason);
	row->drain_since = MS_TO_NS(shared_start_wall_ms(shared,
	    node->drain_wall_ms, node->drain_ms, 0, 0));
	row->drain_index = node->drain_index;
	if (node->drain_deadline_ms > 0)
		row->drain_deadline = shared_wall_ns(shared,
		    node->drain_deadline_ms);
	if (node->drain_end_ms > 0)
		row->drain_ended = row->drain_since +
		    MS_TO_NS(node->drain_end_ms - node->drain_ms);
}

void
row_of_curb(struct drover_backend_row *row, const struct shared *shared)
{
	const struct cluster_state *state = shared_current(shared);
	const struct row_curb *curb;
	char target[TARGET_BYTES];

	target_of_backend(target, row->node, row->name);
	curb = state == NULL ? NULL : state_curb(state, target);
	row->quarantined = curb != NULL && curb->quarantined != 0;
	row->allowed = curb == NULL ? 100 : (double)curb->limit_ppm / 1e4;
	row->restarting = state != NULL && restarting_holds_requests(state,
	    row->node, target, row->state == DROVER_BACKEND_STATE_UP,
	    shared_time_ms(shared));
	row->repairing = state != NULL && restarting_has_begun(state, target);
}

void
row_of_log(struct drover_member_row *row, const struct shared *shared)
{
	const struct state_meta *meta = state_meta(shared->current);
	struct consensus_status status;
	char chain[sizeof(row->chain)];

	consensus_status(shared->consensus, &status);
	digest_text(meta->chain, sizeof(chain) / 2 - 1, chain);
	COPY(row->chain, chain);
	row->chain_index = meta->applied_index;
	row->last_index = (int64_t)status.last_index + meta->log_base;
	row->commit_index = (int64_t)status.commit_index + meta->log_base;
	row->applied_index = (int64_t)status.applied_index + meta->log_base;
	row->feature_level = meta->feature_level;
	row->outstanding = status.outstanding;
	row->lag = (double)(status.commit_index - status.applied_index);
}

static void
fill_log(struct drover_member_row *row, const struct shared *shared)
{
	const struct state_meta *meta = state_meta(shared->current);
	const struct row_node *node = state_node(shared->current, shared->node);
	const struct row_cluster *cluster = state_cluster(shared->current);
	struct consensus_status status;

	consensus_status(shared->consensus, &status);
	row_of_log(row, shared);
	row->role = status.role == CONSENSUS_LEADER ?
	    DROVER_MEMBER_ROLE_LEADER : status.role == CONSENSUS_CANDIDATE ?
	    DROVER_MEMBER_ROLE_CANDIDATE : status.role == CONSENSUS_VOTER ?
	    DROVER_MEMBER_ROLE_FOLLOWS : DROVER_MEMBER_ROLE_STOPPED;
	if (node != NULL)
		row->kind = (uint8_t)node->member;
	if (cluster != NULL)
		COPY(row->cluster, cluster->name);
	if (status.leader_id != 0)
		COPY(row->leader, status.leader_address);
	row->term = (int64_t)status.term;
	row->snapshot_index = status.snapshot_index == 0 ? 0 :
	    (int64_t)status.snapshot_index + meta->log_base;
	row->log_base = meta->log_base;
	row->voters = status.voters;
	row->appends = (double)status.appends;
	if (status.appends == 0)
		return;
	row->append_last = status.append_last_us / 1000.0;
	row->append_mean = status.append_mean_us / 1000.0;
	row->append_longest = status.append_longest_us / 1000.0;
}

int
shared_member_name(struct table_image *image, const struct shared *shared,
    double log_bytes, double state_bytes)
{
	struct drover_member_row row;
	int error;

	memset(&row, 0, sizeof(row));
	COPY(row.name, shared->node);
	COPY(row.address, shared->node);
	row.voters = row.outstanding = row.appends = NAN;
	row.append_last = row.append_mean = row.append_longest = NAN;
	row.latency = row.lag = NAN;
	/* Default until the shared state gives this node a Raft role. */
	row.kind = DROVER_MEMBER_KIND_PLAIN;
	/* Use the last reported value, to agree with the events. */
	row.disk_full = shared->starved;
	row.log_size = log_bytes;
	row.state_size = state_bytes;
	if (shared->phase == SHARED_READY)
		fill_log(&row, shared);
	else
		COPY(row.problem, shared->detail[0] != '\0' ?
		    shared->detail : reply_find(shared->why)->text);
	table_image_begin(image);
	error = table_image_name(image, row.name, &row);
	table_image_end(image, NULL, NULL);
	return error;
}

static int
set_hold_row(struct table_image *image, const char *key,
    const struct shared *shared, const void *kept)
{
	const struct row_hold *hold = kept;
	struct drover_hold_row row;

	/* Expired holds remain in the state until the next hold is added. */
	if (hold->until_ms <= shared_time_ms(shared)) {
		table_image_forget(image, key);
		return 0;
	}
	memset(&row, 0, sizeof(row));
	row.id = hold->id;
	COPY(row.scope, hold->scope);
	COPY(row.who, hold->who);
	COPY(row.reason, hold->reason);
	row.kind = (uint8_t)hold->kind;
	row.since = MS_TO_NS(shared_start_wall_ms(shared, hold->from_wall_ms,
	    hold->from_ms, 0, 0));
	row.until = shared_wall_ns(shared, hold->until_ms);
	return table_image_name(image, key, &row);
}

static int
set_note_row(struct table_image *image, const char *key,
    const struct shared *shared, const void *kept)
{
	const struct row_note *note = kept;
	struct drover_note_row row;

	(void)shared;
	memset(&row, 0, sizeof(row));
	row.id = note->id;
	COPY(row.object, note->object);
	COPY(row.who, note->who);
	COPY(row.text, note->text);
	row.time = MS_TO_NS(note->wall_ms);
	return table_image_name(image, key, &row);
}

/*
 * Set the forecast range, whose times are relative to at_ns.  A range without
 * an upper bound ends at the prediction's horizon.
 */
static void
fill_forecast(struct drover_prediction_row *row, const struct trend_span *span,
    int64_t at_ns)
{
	/* Ten years.  The comparisons also exclude NaN. */
	const double max_s = 3650.0 * 86400;

	if (!(span->expected_s < max_s && span->soonest_s < max_s))
		return;
	row->expected = at_ns + (int64_t)(1e9 * span->expected_s);
	row->band_begin = at_ns + (int64_t)(1e9 * span->soonest_s);
	if (span->latest_s < max_s)
		row->band_end = at_ns + (int64_t)(1e9 * span->latest_s);
	else
		row->band_end = MAX(row->due, row->expected);
}

static void
fill_first_forecast(struct drover_prediction_row *row,
    const struct row_prediction *prediction)
{
	struct measurements set = measurements_decode(prediction->measurements);
	const struct trend_span span = {
		.expected_s = measurements_scale(&set, MEASUREMENT_EXPECTED,
		    1000),
		.soonest_s = measurements_scale(&set, MEASUREMENT_SOONEST,
		    1000),
		.latest_s = measurements_scale(&set, MEASUREMENT_LATEST, 1000),
	};

	COPY(row->text, prediction->text);
	row->unproven = prediction->unproven != 0;
	row->expected = row->band_begin = row->band_end = 0;
	fill_forecast(row, &span, row->made);
}

/* Adopt the text and the forecast of the prediction's fault if they changed. */
static void
follow_fault(struct drover_prediction_row *row, const struct shared *shared,
    const struct row_fault *fault)
{
	char symptom[FAULT_TEXT_BYTES], text[sizeof(row->text)];
	const struct drover_fault_row *published;

	wording_get_symptom(symptom, shared->published, fault);
	COPY(text, symptom);
	if (text[0] == '\0' || strcmp(text, row->text) == 0)
		return;
	COPY(row->text, text);
	/* Only a predictor that has proven itself opens a fault. */
	row->unproven = false;
	published = wording_find_row(shared->published, fault->id);
	if (published != NULL)
		fill_forecast(row, &(struct trend_span){
		    .expected_s = published->expected_in,
		    .soonest_s = published->soonest_in,
		    .latest_s = published->latest_in },
		    shared_wall_ns(shared, shared_time_ms(shared)));
}

static int
set_prediction_row(struct table_image *image, const char *key,
    const struct shared *shared, const void *kept)
{
	const struct row_prediction *prediction = kept;
	const struct fault_kind *kind =
	    fault_kind_find((unsigned int)prediction->class);
	const struct drover_prediction_row *shown = table_image_row(image, key);
	bool pending = prediction_outcome(prediction) == OUTCOME_OPEN;
	const struct row_fault *fault = !pending ? NULL :
	    state_fault_of(shared->current, prediction->class,
	    prediction->target, prediction->device);
	int64_t made_ms = shared_start_wall_ms(shared, prediction->made_wall_ms,
	    prediction->made_ms, prediction->settled_wall_ms,
	    prediction->settled_ms);
	struct drover_prediction_row row;

	memset(&row, 0, sizeof(row));
	if (shown != NULL)
		row = *shown;
	row.id = prediction->id;
	row.typed = true;
	if (kind != NULL) {
		COPY(row.class, kind->name);
		COPY(row.page, kind->page);
	}
	COPY(row.target, prediction->target);
	model_name_abbreviate(row.device, prediction->device);
	COPY(row.node, prediction->node);
	row.outcome = (uint8_t)prediction_outcome(prediction);
	row.probability = (double)prediction->probability_ppm / 10000;
	row.latest = (double)prediction->latest_ppm / 10000;
	row.made = MS_TO_NS(made_ms);
	row.due = MS_TO_NS(made_ms + prediction->horizon_ms);
	if (row.outcome != OUTCOME_WITHDRAWN)
		row.settled = MS_TO_NS(prediction->settled_wall_ms);
	else if (row.settled == 0)
		row.settled = shared_wall_ns(shared, shared_time_ms(shared));
	if (shown == NULL || !pending)
		fill_first_forecast(&row, prediction);
	if (fault != NULL)
		follow_fault(&row, shared, fault);
	return table_image_name(image, key, &row);
}

static double
scale_ppm(int32_t ppm, double whole)
{
	return ppm == ACCURACY_UNKNOWN ? NAN : whole * ppm / 1000000;
}

static int
set_accuracy_row(struct table_image *image, const char *key,
    const struct shared *shared, const void *counted)
{
	const struct row_accuracy *kept = counted;
	const struct accuracy accuracy = prediction_accuracy(kept);
	const struct fault_kind *kind =
	    fault_kind_find((unsigned int)kept->class);
	struct drover_accuracy_row row;

	(void)shared;
	memset(&row, 0, sizeof(row));
	COPY(row.class, kind == NULL ? "?" : kind->name);
	row.hits = kept->hits;
	row.misses = kept->misses;
	row.averted = kept->averted;
	row.voids = kept->voids;
	row.unforeseen = kept->unforeseen;
	row.precision = scale_ppm(accuracy_precision_ppm(&accuracy), 100);
	row.recall = scale_ppm(accuracy_recall_ppm(&accuracy), 100);
	row.brier = scale_ppm(accuracy_brier_ppm(&accuracy), 1);
	row.reference = scale_ppm(accuracy_reference_ppm(&accuracy), 1);
	row.lead = kept->hits == 0 ? NAN :
	    (double)kept->lead_ms / 1000 / (double)kept->hits;
	return table_image_name(image, key, &row);
}

static int64_t
key_deadline_ns(const struct shared *shared, const struct row_key *key,
    int64_t deadline_ms)
{
	return 1000000 * expiry_key_wall_ms(shared->current, key, deadline_ms,
	    shared_time_ms(shared), clock_ms(CLOCK_REALTIME));
}

/* Routers must find a key without a secret under its subject's name. */
static int
copy_key_name(char name[KEY_NAME_BYTES], const struct row_key *key)
{
	if (key->hash[0] == '\0')
		return key_name_of_subject(name, key->name);
	/* An older release accepted a name that is one byte too long. */
	str_set(name, KEY_NAME_BYTES, CLIP(key->name, KEY_NAME_BYTES - 1));
	return 0;
}

/*
 * Publish expired keys too, because a router applies no limits to a token
 * subject that has no key.  The share is filled in later; see shares.h.
 */
static int
set_key_row(struct table_image *image, const char *name,
    const struct shared *shared, const void *kept)
{
	const struct row_key *key = kept;
	struct drover_key_row row;
	int error;

	memset(&row, 0, sizeof(row));
	error = copy_key_name(row.name, key);
	if (error != 0)
		return error;
	COPY(row.digest, key->hash);
	(void)key_list_take_head(key->models, row.models);
	row.class = (uint8_t)key->class;
	row.manage = (uint8_t)key->manage;
	row.requests_limit = (double)key->requests_per_minute;
	row.tokens_limit = (double)key->tokens_per_minute;
	row.concurrency = (double)key->concurrency;
	row.share = 100;
	if (key->expires_ms != 0)
		row.expires = key_deadline_ns(shared, key, key->expires_ms);
	row.hosted = (uint8_t)key->hosted;
	row.day_limit = (double)key->tokens_per_day;
	row.month_limit = (double)key->tokens_per_month;
	if (key->old_expires_ms > shared_time_ms(shared)) {
		COPY(row.old_digest, key->old_hash);
		row.old_expires = key_deadline_ns(shared, key,
		    key->old_expires_ms);
	}
	return table_image_name(image, name, &row);
}

_Static_assert(sizeof(((struct drover_key_row *)0)->models) == KEY_HEAD_BYTES &&
    sizeof(((struct drover_key_models_row *)0)->models) == KEY_PART_BYTES &&
    sizeof(((struct row_key *)0)->models) == KEY_LIST_BYTES,
    "key_rows.h must match the tables");

static const char *
format_part_key(char key[TABLE_IMAGE_KEY_BYTES], const char *name, int64_t part)
{
	str_setf(key, TABLE_IMAGE_KEY_BYTES, "%s#%" PRId64, name, part);
	return key;
}

/* Remove the parts of a key's list that follow the first "kept" parts. */
static void
forget_key_parts(struct table_image *image, const char *name, int64_t kept)
{
	char key[TABLE_IMAGE_KEY_BYTES];

	while (table_image_row(image, format_part_key(key, name, ++kept)) !=
	    NULL)
		table_image_forget(image, key);
}

static int
set_key_parts(struct table_image *image, const char *name,
    const struct shared *shared, const void *kept)
{
	const struct row_key *key = kept;
	char head[KEY_HEAD_BYTES], id[TABLE_IMAGE_KEY_BYTES];
	const char *rest = key_list_take_head(key->models, head);
	struct drover_key_models_row row;
	int error;

	(void)shared;
	memset(&row, 0, sizeof(row));
	error = copy_key_name(row.key, key);
	while (error == 0 && *rest != '\0') {
		memset(row.models, 0, sizeof(row.models));
		rest = key_list_take(rest, row.models, sizeof(row.models));
		row.part++;
		error = table_image_name(image,
		    format_part_key(id, name, row.part), &row);
	}
	forget_key_parts(image, name, row.part);
	return error;
}

static int
set_alias_row(struct table_image *image, const char *name,
    const struct shared *shared, const void *kept)
{
	const struct row_alias *alias = kept;
	struct drover_alias_row row;

	(void)shared;
	memset(&row, 0, sizeof(row));
	COPY(row.name, alias->name);
	COPY(row.models, alias->models);
	row.queue_limit = alias->queue_limit < 0 ? NAN :
	    (double)alias->queue_limit;
	return table_image_name(image, name, &row);
}

static int
set_embedding_row(struct table_image *image, const char *name,
    const struct shared *shared, const void *kept)
{
	const struct row_embedding *embedding = kept;
	struct drover_embedding_row row;

	(void)shared;
	memset(&row, 0, sizeof(row));
	COPY(row.model, embedding->model);
	COPY(row.identity, embedding->identity);
	COPY(row.holders, embedding->holders);
	return table_image_name(image, name, &row);
}

static int
set_audit_row(struct table_image *image, const char *key,
    const struct shared *shared, const void *kept)
{
	const struct row_audit *action = kept;
	struct drover_audit_row row;

	(void)shared;
	memset(&row, 0, sizeof(row));
	row.id = action->id;
	row.n = action->n;
	row.time = MS_TO_NS(action->wall_ms);
	COPY(row.actor, action->actor);
	COPY(row.origin, action->origin);
	COPY(row.verb, action->verb);
	COPY(row.object, action->object);
	row.reply = action->reply;
	row.have = action->have;
	row.need = action->need;
	COPY(row.before, action->old);
	COPY(row.after, action->new);
	COPY(row.note, action->note);
	return table_image_name(image, key, &row);
}

/* Segment tables whose rows derive from those of a state table. */
static const struct mirror {
	enum row_table		 from;
	enum drover_core_table	 to;
	int			(*name)(struct table_image *image,
				    const char *key,
				    const struct shared *shared,
				    const void *kept);
} mirrors[] = {
	{ ROW_TABLE_HOLD, DROVER_TABLE_HOLD, set_hold_row },
	{ ROW_TABLE_NOTE, DROVER_TABLE_NOTE, set_note_row },
	{ ROW_TABLE_PREDICTION, DROVER_TABLE_PREDICTION, set_prediction_row },
	{ ROW_TABLE_ACCURACY, DROVER_TABLE_ACCURACY, set_accuracy_row },
	{ ROW_TABLE_KEY, DROVER_TABLE_KEY, set_key_row },
	{ ROW_TABLE_KEY, DROVER_TABLE_KEY_MODELS, set_key_parts },
	{ ROW_TABLE_ALIAS, DROVER_TABLE_ALIAS, set_alias_row },
	{ ROW_TABLE_EMBEDDING, DROVER_TABLE_EMBEDDING, set_embedding_row },
	{ ROW_TABLE_AUDIT, DROVER_TABLE_AUDIT, set_audit_row },
};
#define MIRRORS	ARRAY_SIZE(mirrors)

/* A row's key is its first column.  Audit rows also use the second column. */
static void
format_key(enum row_table table, const void *row,
    char key[TABLE_IMAGE_KEY_BYTES])
{
	const struct row_audit *action = row;

	if (row_kind(table)->fields[0].capacity > 0)
		str_set(key, TABLE_IMAGE_KEY_BYTES, row);
	else if (table == ROW_TABLE_AUDIT)
		str_setf(key, TABLE_IMAGE_KEY_BYTES, "%" PRId64 ".%" PRId64,
		    action->id, action->n);
	else
		str_setf(key, TABLE_IMAGE_KEY_BYTES, "%" PRId64,
		    *(const int64_t *)row);
}

/* Return row i of a table.  Audit rows are returned oldest first. */
static const void *
row_at(const struct shared *shared, enum row_table table, size_t i)
{
	size_t count = table != ROW_TABLE_AUDIT ?
	    state_count(shared->current, table) : (size_t)shared->audit_count;

	if (i >= count)
		return NULL;
	return table == ROW_TABLE_AUDIT ? shared_audit(shared, count - 1 - i) :
	    state_at(shared->current, table, i);
}

static int
set_all_rows(struct table_image *image, const struct shared *shared,
    const struct mirror *mirror)
{
	char key[TABLE_IMAGE_KEY_BYTES];
	const void *row;
	size_t i;
	int error = 0;

	table_image_begin(image);
	for (i = 0; error == 0 &&
	    (row = row_at(shared, mirror->from, i)) != NULL; i++) {
		format_key(mirror->from, row, key);
		error = mirror->name(image, key, shared, row);
	}
	table_image_end(image, NULL, NULL);
	return error;
}

int
shared_rows_name(struct publisher *publisher, const struct shared *shared)
{
	size_t i;
	int error = 0;

	if (shared_current(shared) == NULL)
		return 0;
	for (i = 0; error == 0 && i < MIRRORS; i++)
		error = set_all_rows(publisher_table(publisher, mirrors[i].to),
		    shared, &mirrors[i]);
	return error;
}

int
shared_rows_change(struct publisher *publisher, const struct shared *shared,
    const struct row_change *change)
{
	char key[TABLE_IMAGE_KEY_BYTES];
	struct table_image *image;
	int error = 0;

	if (shared_current(shared) == NULL)
		return 0;
	for (size_t i = 0; error == 0 && i < MIRRORS; i++) {
		if (mirrors[i].from != change->table)
			continue;
		image = publisher_table(publisher, mirrors[i].to);
		format_key(change->table, change->row, key);
		if (change->put)
			error = mirrors[i].name(image, key, shared,
			    change->row);
		else if (mirrors[i].to == DROVER_TABLE_KEY_MODELS)
			forget_key_parts(image, key, 0);
		else
			table_image_forget(image, key);
	}
	return error;
}
