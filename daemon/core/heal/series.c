/*
 * Benchmarks and rollouts; see drover-rollout(7).  Each is a series of plans,
 * one for each backend, so the guards judge every backend when its turn comes.
 * A plan carries the options and the remaining backends, from which any leader
 * can create the next plan.
 */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/heal/regression.h"
#include "core/plan/planner_parts.h"
#include "core/serving/serving.h"
#include "lib/str.h"
#include "rules/guard.h"
#include "rules/plan_series.h"
#include "rules/rollback.h"
#include "rules/typed.h"

#define TOO_MANY		"too many backends for one command"
#define TOLERANCE_PERCENT	10
/* The loads of these offers and the other steps must fit in a plan. */
#define OFFERS_MAX		(PLAN_STEPS_MAX / 2)
/* Time for a new leader to receive the rows of the next backend. */
#define ROWS_WAIT_MS		30000
#define LONG_NAME	"the name of its model is too long; choose another"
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
is_listed(const char *list, const char *target)
{
	return str_lists_word(list, target, strlen(target));
}

/* Copy the next target of a list, and advance.  Returns false at the end. */
static bool
next_target(const char **list, char target[ENTRY_NAME_MAX + 1])
{
	size_t length = strcspn(*list, " ");
	int error = str_build(target, ENTRY_NAME_MAX + 1, "%.*s", (int)length,
	    *list);

	*list += length + strspn(*list + length, " ");
	return length > 0 && error == 0;
}

/* Return the first backend of a list, or NULL if its rows are missing. */
static const struct service_backend *
first_backend(const struct service *service, const char *list)
{
	char target[ENTRY_NAME_MAX + 1];

	(void)next_target(&list, target);
	return service_backend(service, target);
}

/* Append a backend unless it is listed.  Returns false if the list is full. */
static bool
append_target(struct plan_series *series, const char *target)
{
	return is_listed(series->rest, target) ||
	    str_extend(series->rest, sizeof(series->rest), "%s%s",
	    series->rest[0] != '\0' ? " " : "", target) == 0;
}

/* Return the model to measure, or NULL if any will do. */
static const char *
wanted_model(const struct plan_series *series)
{
	return series->model[0] != '\0' ? series->model : NULL;
}

static bool
has_long_name(const struct drover_model_row *replica)
{
	return replica != NULL && model_name_is_shortened(replica->name);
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
    const char *rest, struct planner_input *input)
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
		    .model = replica->name, .ready = true };
		input->offer_count = 1;
		if (is_listed(rest, peer->target))
			return;
	}
}

/* Find a stored replica of each model that would be left with no ready one. */
static void
choose_standbys(const struct healer *healer, const struct service *service,
    struct planner_input *input)
{
	struct row_plan plan = { .strategy = STRATEGY_ROLLOUT };
	struct planner_offer offer;
	struct impact impact;

	put_text(plan.target, input->fault->target);
	(void)impact_measure(&impact, healer, input->state, &plan);
	for (size_t i = 0; i < impact.count &&
	    input->offer_count < OFFERS_MAX; i++) {
		offer = healer_find_offer(service, plan.target,
		    impact.models[i].name, true);
		if (offer.node != NULL && !offer.ready)
			input->offers[input->offer_count++] = offer;
	}
	impact_free(&impact);
}

/*
 * Complete the entry with a plan for the next backend of healer->series.  An
 * operator who forces a rollout accepts the loss of a last replica, so nothing
 * is loaded for it.
 */
static enum reply
plan_next_backend(struct healer *healer, const struct cluster_state *state,
    bool is_forced, struct entry *entry, struct healer_request *asked)
{
	bool is_rollout = asked->plan.strategy == STRATEGY_ROLLOUT;
	struct measurements baseline = { .version = "" };
	const struct service *service = healer_get_service(healer, state);
	struct plan_series *series = &healer->series;
	const char *rest = series->rest;
	struct planner_plan *made = &healer->planned;
	const struct drover_model_row *replica;
	const struct service_backend *backend;
	struct row_plan *plan = &asked->plan;
	struct row_fault place = { .id = 0 };
	struct planner_input input;

	(void)next_target(&rest, place.target);
	str_clip(series->rest, sizeof(series->rest), rest);
	backend = service_backend(service, place.target);
	replica = backend == NULL ? NULL : healer_find_replica(healer,
	    backend->row, wanted_model(series));
	if (has_long_name(replica))
		return REFUSE(asked, "%s: " LONG_NAME, CLIP(place.target, 48));
	put_text(place.device, replica != NULL ? replica->name : series->model);
	put_text(place.node, backend == NULL ? place.target :
	    backend->row->node);
	place.node[strcspn(place.node, "/")] = '\0';
	healer_build_case(healer, state, &place, &input);
	input.new_version = series->version;
	input.old_version = backend != NULL &&
	    is_version(backend->row->version) ? backend->row->version : "";
	input.tolerance = (int)series->tolerance;
	choose_peer(healer, service, series->rest, &input);
	if (is_forced)
		put_text(plan->policy, PLAN_FORCED);
	else if (is_rollout)
		choose_standbys(healer, service, &input);
	planner_steps(&input, (enum strategy_number)plan->strategy, made);
	if (is_rollout && backend != NULL)
		regression_add_baseline(healer, state, backend, &baseline);
	(void)measurements_encode(&baseline, made->measurements);
	str_set(made->why, sizeof(made->why), "{}");
	if (plan_text_write(made->steps, made->step_count,
	    state_meta(state)->feature_level, made->text,
	    sizeof(made->text)) != 0)
		return REPLY_INTERNAL;
	put_text(plan->target, place.target);
	put_text(plan->node, place.node);
	put_text(plan->device, place.device);
	(void)entry_add_target(entry, plan->target);
	(void)entry_add_text(entry, ARGUMENT_DEVICE, plan->device);
	entry_replace_text(entry, ARGUMENT_DEVICE, plan->device);
	typed_add_series(entry, series);
	healer_complete_request(healer, state, asked, entry);
	return REPLY_OK;
}

/* Refuse a backend now, rather than stop when its turn comes. */
static enum reply
check_backend(const struct healer *healer,
    const struct service_backend *backend, const struct plan_series *series,
    struct healer_request *asked)
{
	const char *name = wanted_model(series);
	const struct drover_model_row *replica = healer_find_replica(healer,
	    backend->row, name);
	const char *why = planner_lacks(&(struct planner_input){
	    .backend.repair = backend->row->repair }, STRATEGY_ROLLOUT);

	if (why == NULL && (backend->row->state != DROVER_BACKEND_STATE_UP ||
	    backend->node == NULL ||
	    backend->node->row->state == DROVER_NODE_STATE_DOWN))
		why = "it is not up, so it cannot be measured";
	if (why == NULL && has_long_name(replica))
		why = LONG_NAME;
	if (why == NULL && replica == NULL)
		why = name != NULL ? "it does not have that model" :
		    "it has no model to measure";
	if (why == NULL && series->version[0] != '\0' &&
	    backend->node->row->upgrade_hooks == DROVER_SUPPORT_NO)
		why = "its hook backend.upgrade or backend.downgrade is "
		    "missing or lacks mode 755";
	return why == NULL ? REPLY_OK :
	    REFUSE(asked, "%s: %s", CLIP(backend->target, 48), CLIP(why, 78));
}

/* Return a model whose last ready replica is on the backend, or NULL. */
static const char *
find_last_replica(const struct healer *healer, const char *target)
{
	struct row_plan plan = { .strategy = STRATEGY_ROLLOUT };
	struct entry entry = { .kind = ENTRY_ROLLOUT };

	put_text(plan.target, target);
	healer_add_facts(healer, shared_current(healer->shared), &plan, &entry);
	return guard_last_copy(&entry);
}

/*
 * If a later backend has a model's last replica, add the facts that make the
 * first plan require confirmation, instead of stopping the rollout halfway.
 */
static void
add_last_replica(const struct healer *healer, const char *rest,
    struct entry *entry, struct healer_request *asked)
{
	const char *name = NULL;
	char target[ENTRY_NAME_MAX + 1];

	/* The first plan has the facts about its own backend. */
	(void)next_target(&rest, target);
	while (name == NULL && next_target(&rest, target))
		name = find_last_replica(healer, target);
	if (name == NULL)
		return;
	str_fmt(asked->subject, sizeof(asked->subject), "%s on %s", name,
	    target);
	(void)entry_add_fact(entry, FACT_READY_AFTER, asked->subject, 0);
	(void)entry_add_fact(entry, FACT_TARGET_SLOTS, asked->subject, 1);
}

/* Append the backends that a word selects: all, NODE, BACKEND or both. */
static enum reply
select_backends(const struct healer *healer, const struct service *service,
    const char *word, struct plan_series *series, struct healer_request *asked)
{
	const char *name = wanted_model(series);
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
		if (!append_target(series, backend->target))
			return REFUSE(asked, TOO_MANY);
		first = first_backend(service, series->rest);
		if (series->version[0] != '\0' && first != NULL &&
		    first->row->kind != backend->row->kind)
			return REFUSE(asked, "%s and %s are different "
			    "servers; name the backends to upgrade",
			    CLIP(first->target, 30), CLIP(backend->target, 30));
	}
	if (found)
		return REPLY_OK;
	if (asked->plan.strategy == STRATEGY_BENCH)
		return REFUSE(asked, "\"%s\" matches no backend that has "
		    "%s; see droverctl models", CLIP(word, 30),
		    CLIP(series->model, 40));
	return REFUSE(asked, "\"%s\" matches no backend run by droverd; "
	    "expected all, NODE, BACKEND or NODE/BACKEND", CLIP(word, 30));
}

enum reply
series_begin(struct healer *healer, const struct cluster_state *state,
    struct entry *entry, struct healer_request *asked)
{
	const char *version = entry_text(entry, ARGUMENT_VALUE);
	const char *typed = entry_text(entry, ARGUMENT_TYPED);
	char words[1025], *rest, *word;
	enum reply reply = REPLY_OK;
	struct plan_series *series = &healer->series;

	if (!is_version(version) || (version[0] == '\0' &&
	    entry_argument(entry, ARGUMENT_VALUE) != NULL))
		return REFUSE(asked, "invalid version \"%s\": expected 1 to "
		    "64 letters, digits and . _ + : ~ -", CLIP(version, 32));
	if (entry_argument(entry, ARGUMENT_DEVICE) != NULL &&
	    entry_text(entry, ARGUMENT_DEVICE)[0] == '\0')
		return REFUSE(asked, "the name of the model is empty");
	if (str_copy(words, sizeof(words),
	    entry_text(entry, ARGUMENT_TEXT)) != 0)
		return REFUSE(asked, "the list of targets is longer than %zu "
		    "bytes", sizeof(words) - 1);
	if (entry->kind == ENTRY_BENCH && words[0] == '\0')
		str_set(words, sizeof(words), "all");
	memset(series, 0, sizeof(*series));
	if (str_copy(series->model, sizeof(series->model),
	    entry_text(entry, ARGUMENT_DEVICE)) != 0)
		return REFUSE(asked, "the name of the model is longer than %zu "
		    "bytes", sizeof(series->model) - 1);
	put_text(series->version, version);
	series->tolerance = entry_number(entry, ARGUMENT_TOLERANCE,
	    TOLERANCE_PERCENT);
	for (word = strtok_r(words, " ,", &rest); word != NULL &&
	    reply == REPLY_OK; word = strtok_r(NULL, " ,", &rest))
		reply = select_backends(healer, healer_get_service(healer,
		    state), word, series, asked);
	if (reply == REPLY_OK && entry->kind == ENTRY_ROLLOUT)
		add_last_replica(healer, series->rest, entry, asked);
	if (reply == REPLY_OK)
		reply = series->rest[0] == '\0' ?
		    REFUSE(asked, "no backend was named") :
		    plan_next_backend(healer, state, typed[0] != '\0', entry,
		    asked);
	/* The operator repeats the first word; the rule expects the target. */
	if (typed[0] != '\0' && strcmp(typed, words) == 0)
		entry_replace_text(entry, ARGUMENT_TYPED, asked->plan.target);
	(void)entry_add_text(entry, ARGUMENT_REASON, "benchmark");
	return reply;
}

bool
series_continue(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	struct entry entry = { .kind = plan->strategy == STRATEGY_BENCH ?
	    ENTRY_BENCH : ENTRY_ROLLOUT };
	struct healer_request asked = { .plan.strategy = plan->strategy };
	const struct service *service = healer_get_service(healer, state);
	int64_t waited_ms = shared_time_ms(healer->shared) - plan->end_ms;
	bool is_forced = strcmp(plan->policy, PLAN_FORCED) == 0;

	if (first_backend(service, plan->series_rest) == NULL &&
	    waited_ms <= ROWS_WAIT_MS)
		return false;
	typed_get_series(plan, &healer->series);
	healer->series.id = plan_get_series_id(plan);
	if (plan_next_backend(healer, state, is_forced, &entry, &asked) !=
	    REPLY_OK)
		return false;
	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	(void)entry_add_text(&entry, ARGUMENT_REASON, plan->reason);
	if (is_forced)
		(void)entry_add_text(&entry, ARGUMENT_TYPED, asked.plan.target);
	healer_propose(healer, &entry);
	return true;
}

static enum plan_verdict
verify_bench(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	(void)state;
	(void)plan;
	str_clip(healer->text, sizeof(healer->text),
	    "the replica was measured");
	return PLAN_VERDICT_HELPED;
}

const struct leader_hooks hooks_bench = {
	.verify = verify_bench,
	.successor = series_continue,
};

enum reply
series_redirect(const struct healer *healer, struct entry *entry,
    struct healer_request *asked)
{
	const struct cluster_state *state = entry->kind == ENTRY_PLAN_REJECT ||
	    entry->kind == ENTRY_PLAN_ROLLBACK ?
	    shared_current(healer->shared) : NULL;
	int64_t id = entry_number(entry, ARGUMENT_ID, 0);
	const struct row_plan *named = state != NULL ? state_plan(state, id) :
	    NULL, *plan = named;
	size_t i;

	/* A decision on a whole rollout has an entry for each of its plans. */
	if (named != NULL &&
	    entry_argument(entry, ARGUMENT_SERIES_ID) != NULL) {
		if (named->state == PLAN_STATE_APPROVED)
			entry->kind = ENTRY_PLAN_REJECT;
		return REPLY_OK;
	}
	if (named != NULL && rollback_is_waiting(named))
		return REPLY_OK;
	while (plan != NULL && plan->successor != 0)
		plan = state_plan(state, plan->successor);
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
	const char *rest = entry_text(entry, ARGUMENT_SERIES_REST), *last;
	char target[ENTRY_NAME_MAX + 1];
	json_t *warnings = json_array();

	while (next_target(&rest, target)) {
		last = entry->kind == ENTRY_ROLLOUT ?
		    find_last_replica(healer, target) : NULL;
		(void)json_array_append_new(warnings, json_sprintf("a similar "
		    "plan then runs on %s%s%s", target,
		    last != NULL ? ", which has the last replica of " : "",
		    last != NULL ? last : ""));
	}
	return warnings;
}
