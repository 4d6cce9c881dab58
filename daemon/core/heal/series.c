/*
 * Benchmarks and rollouts; see drover-rollout(7).  Each is a series of plans,
 * one for each backend, so the guards judge every backend when its turn comes.
 * A plan carries the options and the remaining backends in the member "series"
 * of its "why" object, from which any leader can create the next plan.
 */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "plan/planner_parts.h"
#include "rules/guard.h"
#include "rules/plan_work.h"

#define TOLERANCE_PERCENT	10
/* Time for a new leader to receive the rows of the next backend. */
#define ROWS_WAIT_MS		30000
#define VERSION_LETTERS		"abcdefghijklmnopqrstuvwxyz" \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._+:~-"

/* A version is passed to a hook that may run as root, so it must be plain. */
static bool
is_version(const char *text)
{
	return text[0] != '-' && text[0] != '.' &&
	    strlen(text) <= ENTRY_NAME_MAX &&
	    text[strspn(text, VERSION_LETTERS)] == '\0';
}

static bool
is_listed(const json_t *list, const char *target)
{
	const json_t *item;
	size_t i;

	json_array_foreach(list, i, item)
		if (strcmp(json_string_value(item), target) == 0)
			return true;
	return false;
}

static bool
is_managed(const struct service_backend *backend)
{
	return !backend->row->hosted &&
	    backend->row->repair != DROVER_REPAIR_AGENTLESS;
}

/* Choose a peer on another node, preferably one that awaits its own turn. */
static void
choose_peer(const struct healer *healer, const struct service *service,
    const json_t *rest, struct planner_case *input)
{
	const struct service_backend *peer;
	const struct drover_model_row *replica;
	size_t i;

	for (i = 0; i < service->backend_count; i++) {
		peer = &service->backends[i];
		if (!is_managed(peer) || service_ready_slots(peer) == 0 ||
		    strcmp(peer->row->node, input->fault->node) == 0)
			continue;
		replica = healer_find_replica(healer, peer->row,
		    input->fault->device);
		if (replica == NULL ||
		    replica->state != DROVER_MODEL_STATE_LOADED)
			continue;
		input->offers[0] = (struct planner_offer){
		    .node = peer->row->node, .target = peer->target,
		    .model = replica->name };
		input->offer_count = 1;
		if (is_listed(rest, peer->target))
			return;
	}
}

/* Complete the entry with a plan for the first backend in "rest". */
static enum reply
plan_next_backend(struct healer *healer, const struct cluster_state *model,
    json_t *series, struct entry *entry, struct healer_request *asked)
{
	const struct service *service = healer_get_service(healer, model);
	json_t *rest = json_object_get(series, "rest");
	struct planner_plan *made = &healer->planned;
	const struct drover_model_row *replica;
	const struct service_backend *backend;
	struct row_plan *plan = &asked->plan;
	struct row_fault place = { .id = 0 };
	struct planner_case input;
	size_t length;

	put_text(place.target, json_string_value(json_array_get(rest, 0)));
	(void)json_array_remove(rest, 0);
	backend = service_backend(service, place.target);
	replica = backend == NULL ? NULL : healer_find_replica(healer,
	    backend->row, json_get_string(series, "model"));
	put_text(place.device, replica != NULL ? replica->name :
	    json_get_text(series, "model"));
	put_text(place.node, backend == NULL ? place.target :
	    backend->row->node);
	place.node[strcspn(place.node, "/")] = '\0';
	healer_build_case(healer, model, &place, &input);
	input.new_version = json_get_text(series, "version");
	input.old_version = backend != NULL &&
	    is_version(backend->row->version) ? backend->row->version : "";
	input.tolerance = (int)json_get_integer(series, "tolerance");
	choose_peer(healer, service, rest, &input);
	planner_steps(&input, (enum strategy_number)plan->strategy, made);
	if (json_array_size(rest) == 0)
		(void)json_object_del(series, "rest");
	length = (size_t)sprintf(made->why, "{\"series\":");
	length += json_dumpb(series, made->why + length,
	    sizeof(made->why) - length, JSON_COMPACT);
	/* Leave space for the ID that later plans add. */
	if (length > sizeof(made->why) - (json_object_get(series, "id") ==
	    NULL ? 32 : 2))
		return REFUSE(asked, "too many backends for one command");
	strcpy(made->why + length, "}");
	if (plan_text_write(made->steps, made->step_count, made->text,
	    sizeof(made->text)) != 0)
		return REPLY_INTERNAL;
	put_text(plan->target, place.target);
	put_text(plan->node, place.node);
	put_text(plan->device, place.device);
	(void)entry_add_target(entry, plan->target);
	(void)entry_add_text(entry, ARGUMENT_DEVICE, plan->device);
	entry_replace_text(entry, ARGUMENT_DEVICE, plan->device);
	healer_complete_request(healer, model, asked, entry);
	return REPLY_OK;
}

/* Refuse a backend now, rather than stop when its turn comes. */
static enum reply
check_backend(const struct healer *healer,
    const struct service_backend *backend, const json_t *series,
    struct healer_request *asked)
{
	const char *name = json_get_string(series, "model");
	const char *why = planner_lacks(&(struct planner_case){
	    .backend.repair = backend->row->repair }, STRATEGY_ROLLOUT);

	if (why == NULL && (backend->row->state != DROVER_BACKEND_STATE_UP ||
	    backend->node == NULL ||
	    backend->node->row->state == DROVER_NODE_STATE_DOWN))
		why = "it is not up, so it cannot be measured";
	if (why == NULL &&
	    healer_find_replica(healer, backend->row, name) == NULL)
		why = name != NULL ? "it does not have that model" :
		    "it has no model to measure";
	if (why == NULL && json_get_text(series, "version")[0] != '\0' &&
	    backend->node->row->upgrade_hooks == DROVER_SUPPORT_NO)
		why = "its hook backend.upgrade or backend.downgrade is "
		    "missing or lacks mode 755";
	return why == NULL ? REPLY_OK :
	    REFUSE(asked, "%.48s: %.78s", backend->target, why);
}

/* Return a model whose last ready replica is on the backend, or NULL. */
static const char *
find_last_replica(const struct healer *healer, const json_t *target)
{
	struct row_plan plan = { .strategy = STRATEGY_ROLLOUT };
	struct entry entry = { .kind = ENTRY_ROLLOUT };

	put_text(plan.target, json_string_value(target));
	healer_add_facts(healer, shared_current(healer->shared), &plan, &entry);
	return guard_last_copy(&entry);
}

/*
 * If a later backend has a model's last replica, add the facts that make the
 * first plan require confirmation, instead of stopping the rollout halfway.
 */
static void
add_last_replica(const struct healer *healer, const json_t *rest,
    struct entry *entry, struct healer_request *asked)
{
	const char *name = NULL;
	size_t i = 0;

	while (name == NULL && ++i < json_array_size(rest))
		name = find_last_replica(healer, json_array_get(rest, i));
	if (name == NULL)
		return;
	snprintf(asked->subject, sizeof(asked->subject), "%s on %s", name,
	    json_string_value(json_array_get(rest, i)));
	(void)entry_add_fact(entry, FACT_READY_AFTER, asked->subject, 0);
	(void)entry_add_fact(entry, FACT_TARGET_SLOTS, asked->subject, 1);
}

/* Append the backends that a word selects: all, NODE, BACKEND or both. */
static enum reply
select_backends(const struct healer *healer, const struct service *service,
    const char *word, json_t *series, struct healer_request *asked)
{
	const char *name = json_get_string(series, "model");
	json_t *rest = json_object_get(series, "rest");
	const struct service_backend *backend, *first;
	/* A node's name must not select backends on other nodes. */
	bool is_node = service_node(service, word) != NULL, found = false;
	size_t i;

	for (i = 0; i < service->backend_count; i++) {
		backend = &service->backends[i];
		if (!is_managed(backend) || (strcmp(word, "all") != 0 &&
		    strcasecmp(word, backend->target) != 0 &&
		    strcasecmp(word, backend->row->node) != 0 &&
		    (is_node || strcasecmp(word, backend->row->name) != 0)) ||
		    (asked->plan.strategy == STRATEGY_BENCH &&
		    healer_find_replica(healer, backend->row, name) == NULL))
			continue;
		found = true;
		if (asked->plan.strategy == STRATEGY_ROLLOUT &&
		    check_backend(healer, backend, series, asked) != REPLY_OK)
			return REPLY_NOT_ABLE;
		if (!is_listed(rest, backend->target) && json_array_append_new(
		    rest, json_string(backend->target)) != 0)
			return REPLY_INTERNAL;
		first = service_backend(service,
		    json_string_value(json_array_get(rest, 0)));
		if (json_get_text(series, "version")[0] != '\0' &&
		    first->row->kind != backend->row->kind)
			return REFUSE(asked, "%.30s and %.30s are different "
			    "servers; name the backends to upgrade",
			    first->target, backend->target);
	}
	if (found)
		return REPLY_OK;
	if (asked->plan.strategy == STRATEGY_BENCH)
		return REFUSE(asked, "\"%.30s\" matches no backend that has "
		    "%.40s; see droverctl models", word, name);
	return REFUSE(asked, "\"%.30s\" matches no backend run by droverd; "
	    "expected all, NODE, BACKEND or NODE/BACKEND", word);
}

enum reply
series_begin(struct healer *healer, const struct cluster_state *model,
    struct entry *entry, struct healer_request *asked)
{
	const char *version = entry_text(entry, ARGUMENT_VALUE);
	const char *typed = entry_text(entry, ARGUMENT_TYPED);
	char words[1025], *rest, *word;
	enum reply reply = REPLY_OK;
	json_t *series;

	if (!is_version(version) || (version[0] == '\0' &&
	    entry_argument(entry, ARGUMENT_VALUE) != NULL))
		return REFUSE(asked, "invalid version \"%.32s\": expected 1 to "
		    "64 letters, digits and . _ + : ~ -", version);
	str_copy(words, sizeof(words), entry_text(entry, ARGUMENT_TEXT));
	if (entry->kind == ENTRY_BENCH && words[0] == '\0')
		strcpy(words, "all");
	/* PLAN_SERIES_REST requires "rest" to be the first member. */
	series = json_pack("{s:[], s:s*, s:s, s:i}", "rest", "model",
	    entry_argument(entry, ARGUMENT_DEVICE) == NULL ? NULL :
	    entry_text(entry, ARGUMENT_DEVICE), "version", version, "tolerance",
	    (int)entry_number(entry, ARGUMENT_TOLERANCE, TOLERANCE_PERCENT));
	for (word = strtok_r(words, " ,", &rest); word != NULL &&
	    reply == REPLY_OK; word = strtok_r(NULL, " ,", &rest))
		reply = select_backends(healer, healer_get_service(healer,
		    model), word, series, asked);
	if (reply == REPLY_OK && entry->kind == ENTRY_ROLLOUT)
		add_last_replica(healer, json_object_get(series, "rest"), entry,
		    asked);
	if (reply == REPLY_OK)
		reply = json_array_size(json_object_get(series, "rest")) == 0 ?
		    REFUSE(asked, "no backend was named") :
		    plan_next_backend(healer, model, series, entry, asked);
	json_decref(series);
	/* The operator repeats the first word; the rule expects the target. */
	if (typed[0] != '\0' && strcmp(typed, words) == 0)
		entry_replace_text(entry, ARGUMENT_TYPED, asked->plan.target);
	(void)entry_add_text(entry, ARGUMENT_REASON, "benchmark");
	return reply;
}

bool
series_continue(struct healer *healer, const struct cluster_state *model,
    const struct row_plan *plan)
{
	struct entry entry = { .kind = plan->strategy == STRATEGY_BENCH ?
	    ENTRY_BENCH : ENTRY_ROLLOUT };
	struct healer_request asked = { .plan.strategy = plan->strategy };
	json_t *why = json_loads(plan->why, 0, NULL);
	json_t *series = json_object_get(why, "series");
	const char *next = json_string_value(json_array_get(json_object_get(
	    series, "rest"), 0));
	bool ready = next != NULL && (service_backend(healer_get_service(healer,
	    model), next) != NULL || shared_time_ms(healer->shared) -
	    plan->end_ms > ROWS_WAIT_MS);

	if (json_object_get(series, "id") == NULL)
		(void)json_object_set_new(series, "id", json_integer(plan->id));
	ready = ready && plan_next_backend(healer, model, series, &entry,
	    &asked) == REPLY_OK;
	json_decref(why);
	if (!ready)
		return false;
	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	(void)entry_add_text(&entry, ARGUMENT_REASON, plan->reason);
	if (strcmp(plan->policy, PLAN_FORCED) == 0)
		(void)entry_add_text(&entry, ARGUMENT_TYPED, asked.plan.target);
	healer_propose(healer, &entry);
	return true;
}

enum reply
series_redirect(const struct healer *healer, struct entry *entry,
    struct healer_request *asked)
{
	const struct cluster_state *model = entry->kind == ENTRY_PLAN_REJECT ||
	    entry->kind == ENTRY_PLAN_ROLLBACK ?
	    shared_current(healer->shared) : NULL;
	int64_t id = entry_number(entry, ARGUMENT_ID, 0);
	const struct row_plan *plan = model != NULL ? model_plan(model, id) :
	    NULL;
	size_t i;

	while (plan != NULL && plan->successor != 0)
		plan = model_plan(model, plan->successor);
	if (plan == NULL || (plan->strategy != STRATEGY_ROLLOUT &&
	    plan->strategy != STRATEGY_BENCH) || (!plan_is_live(plan->state) &&
	    !plan_awaits_successor(plan, shared_time_ms(healer->shared))))
		return REPLY_OK;
	/* Undoing an earlier backend would leave the series running. */
	if (entry->kind == ENTRY_PLAN_ROLLBACK && plan->id != id)
		return REFUSE(asked, "its series is still running; stop that "
		    "with droverctl reject %lld", (long long)id);
	if (plan->state != PLAN_STATE_APPROVED)
		entry->kind = ENTRY_PLAN_ROLLBACK;
	for (i = 0; i < entry->argument_count; i++)
		if (entry->arguments[i].number == ARGUMENT_ID)
			entry->arguments[i].value = plan->id;
	return REPLY_OK;
}

json_t *
series_list_warnings(const struct healer *healer, const struct entry *entry)
{
	json_t *why = json_loads(healer->planned.why, 0, NULL), *target;
	json_t *warnings = json_array();
	const char *last;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(why, "series"),
	    "rest"), i, target) {
		last = entry->kind == ENTRY_ROLLOUT ?
		    find_last_replica(healer, target) : NULL;
		(void)json_array_append_new(warnings, json_sprintf("a similar "
		    "plan then runs on %s%s%s", json_string_value(target),
		    last != NULL ? ", which has the last replica of " : "",
		    last != NULL ? last : ""));
	}
	json_decref(why);
	return warnings;
}
