/* Start the action of a key on the selected or marked objects. */

#include <string.h>

#include "call.h"
#include "config/backend_kind.h"
#include "input/input.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "state/command_table.h"
#include "state/flow.h"
#include "state/ui.h"
#include "status/sections.h"
#include "status/status.h"
#include "text/request_routine.h"
#include "view/view.h"

/* Room for the names of all marked nodes and one more. */
struct names {
	char	 text[UI_MARKS + 1][64];
	char	*pointers[UI_MARKS + 1];
	int	 count;
};

static void
add_name(struct names *names, const char *name)
{
	if (names->count > UI_MARKS)
		return;
	str_set(names->text[names->count], sizeof(names->text[0]), name);
	names->pointers[names->count] = names->text[names->count];
	names->count++;
}

/* Add the marked nodes to which the verb applies. */
static void
add_marked(struct names *names, const struct ui *ui,
    const struct ui_data *data, enum verb_id verb)
{
	const struct drover_node_row *node = NULL;

	while ((node = roll_next(ui, data, node)) != NULL)
		if (verb != VERB_UNDRAIN ||
		    node->drain != DROVER_NODE_DRAIN_NONE)
			add_name(names, node->name);
}

static void
act_on_nodes(struct ui *ui, const struct ui_data *data,
    const struct selection *here, enum verb_id verb)
{
	struct verb_call call = {.verb = &verbs[verb]};
	struct names names = {.count = 0};
	bool marked;

	if (ui->screen == SCREEN_NODES)
		add_marked(&names, ui, data, verb);
	marked = names.count > 0;
	if (names.count == 0 && here->node != NULL)
		add_name(&names, here->node->name);
	if (names.count == 0) {
		ui_say(ui, true, "no node is selected; select one on tab 4");
		return;
	}
	/* The flow copies the names, so they can be on the stack. */
	call.arguments = names.pointers;
	call.count = names.count;
	if (flow_begin_verb(ui, &call) == 0)
		ui->flow.action.marked = marked;
}

static void
drain_nodes(struct ui *ui, const struct ui_data *data,
    const struct selection *here)
{
	if (ui->screen == SCREEN_NODES && roll_marked(ui, data) > 1)
		roll_begin(ui, data);
	else
		act_on_nodes(ui, data, here, VERB_DRAIN);
}

/* Undrain the selected or marked nodes, or release the selected hold. */
static void
undrain_nodes(struct ui *ui, const struct ui_data *data,
    const struct selection *here)
{
	char id[32], *arguments[] = {id};
	struct verb_call call = {.verb = &verbs[VERB_RELEASE],
		.arguments = arguments, .count = 1};

	if (here->hold == NULL) {
		act_on_nodes(ui, data, here, VERB_UNDRAIN);
		return;
	}
	str_setf(id, sizeof(id), "%lld", (long long)here->hold->id);
	flow_begin_verb(ui, &call);
}

/*
 * A repaired problem has no row on the Now screen, so on both tabs that list
 * problems, R means the latest repair unless another one that has started is
 * selected.  Returns NULL if it cannot be undone.
 */
static const struct drover_plan_row *
find_latest_repair(const struct ui *ui, const struct ui_data *data,
    const struct selection *here)
{
	const struct drover_plan_row *latest = NULL;

	if ((ui->screen != SCREEN_OVERVIEW && ui->screen != SCREEN_PROBLEMS) ||
	    here->group != 0)
		return NULL;
	ROW_EACH(row, data, plan)
		if (!plan_is_manual(row) && row->started != 0 &&
		    (latest == NULL || row->started > latest->started))
			latest = row;
	if (latest == NULL || plan_awaits_rollback(latest) ||
	    (here->plan != NULL && here->plan->started != 0 &&
	    here->plan != latest))
		return NULL;
	return plan_is_undoable(data, latest) ||
	    (latest->state == DROVER_PLAN_STATE_VERIFYING &&
	    plan_goes_back(data, latest)) ? latest : NULL;
}

/* Return the first plan that a tab offers for approval or for a rollback. */
static const struct drover_plan_row *
find_offered(const struct ui *ui, const struct ui_data *data, enum verb_id verb)
{
	const struct ui_list *list = &ui->list[ui->screen];
	const struct drover_plan_row *plan;
	struct selection about;

	if (ui->screen != SCREEN_OVERVIEW && ui->screen != SCREEN_PROBLEMS)
		return NULL;
	for (int i = 0; i < list->count && verb != VERB_REJECT; i++) {
		view_select_item(ui, data, &list->items[i], &about);
		plan = about.plan != NULL ? about.plan : about.waits;
		if (plan != NULL && about.group == 0 && (verb == VERB_APPROVE ?
		    plan_takes(plan, "APPROVE") : plan_is_undoable(data, plan)))
			return plan;
	}
	return NULL;
}

/*
 * Handle a decision without a selected plan.  Returns the plan that the screen
 * offers, or else the latest for a rollback, or the only one that waits.
 * Otherwise, shows the candidates and returns NULL.
 */
static const struct drover_plan_row *
find_plan(struct ui *ui, const struct ui_data *data, enum verb_id verb)
{
	const struct drover_plan_row *only = find_offered(ui, data, verb);
	int count = plans_waiting(data);

	if (only != NULL)
		return only;
	if (ui->screen == SCREEN_FAULT) {
		ui_say(ui, true, "this fault has no plan%s",
		    count > 0 ? "; press S for the waiting plans" : "");
		return NULL;
	}
	if (verb == VERB_ROLLBACK && ui->screen != SCREEN_PLANS &&
	    ui->screen != SCREEN_PLAN) {
		ROW_EACH(row, data, plan)
			if (row->started > (only != NULL ? only->started : 0))
				only = row;
		if (only == NULL)
			ui_say(ui, true, "%s", quorum_none(data,
			    "there is nothing to undo"));
		return only;
	}
	if (ui->screen == SCREEN_PLANS || count == 0) {
		ui_say(ui, true, "%s", count > 0 || verb == VERB_ROLLBACK ?
		    "no plan is selected" : quorum_none(data,
		    "no plan is waiting for approval"));
		return NULL;
	}
	ROW_EACH(row, data, plan)
		if (count == 1 && verb == VERB_APPROVE && plan_waits(row))
			only = row;
	if (only == NULL) {
		ui_show(ui, SCREEN_PLANS);
		ui_say(ui, false, "waiting plans are listed first; press a to "
		    "approve the selected plan");
		return NULL;
	}
	if (ui->no_acts == NULL && plan_takes(only, "APPROVE"))
		return only;
	ui_show_plan(ui, only->id);
	return NULL;
}

static void
decide_on_group(struct ui *ui, int64_t group, enum verb_id verb)
{
	char name[GROUP_ID_BYTES], *arguments[] = {name};
	struct verb_call call = {.verb = &verbs[verb],
		.arguments = arguments, .count = 1};

	if (group_format(group, name)[0] == '\0')
		ui_say(ui, true, "the selection does not belong to a group");
	else
		flow_begin_verb(ui, &call);
}

static void
add_plan_id(struct names *names, long long id)
{
	char text[32];

	str_fmt(text, sizeof(text), "%lld", id);
	add_name(names, text);
}

static void
decide_on_plans(struct ui *ui, struct names *ids, enum verb_id verb)
{
	struct verb_call call = {.verb = &verbs[verb],
		.arguments = ids->pointers, .count = ids->count};

	flow_begin_verb(ui, &call);
}

/* Return the number of marked plans that the keys of this screen act on. */
static int
count_marked_plans(const struct ui *ui)
{
	return ui->screen == SCREEN_PLANS ? ui->plan_marks.count : 0;
}

/* Return true after starting a decision on the selected group or the marks. */
static bool
decide_on_several(struct ui *ui, const struct selection *here,
    enum verb_id verb)
{
	struct names ids = {.count = 0};

	if (here->group != 0) {
		decide_on_group(ui, here->group, verb);
		return true;
	}
	if (count_marked_plans(ui) < 2)
		return false;
	for (int i = 0; i < ui->plan_marks.count; i++)
		add_plan_id(&ids, (long long)ui->plan_marks.ids[i]);
	decide_on_plans(ui, &ids, verb);
	return true;
}

/* Return the verb that precedes the name of a plan's state. */
static const char *
choose_auxiliary(const struct drover_plan_row *plan)
{
	if (plan_goes_on(plan))
		return "is";
	return plan->state == DROVER_PLAN_STATE_SUCCEEDED ||
	    plan->state == DROVER_PLAN_STATE_FAILED ||
	    plan->state == DROVER_PLAN_STATE_EXPIRED ? "has" : "was";
}

/*
 * Act on the marked plans, the selected plan or group, or the plan that waits
 * for the selected object.
 */
static void
act_on_plan(struct ui *ui, const struct ui_data *data,
    const struct selection *here, enum verb_id verb)
{
	const char *event = verb == VERB_APPROVE ? "APPROVE" :
	    verb == VERB_REJECT ? "REJECT" : "BACK";
	char id[32], *arguments[] = {id};
	struct verb_call call = {.verb = &verbs[verb],
		.arguments = arguments, .count = 1};
	const struct drover_plan_row *plan;
	char state[128];

	if (decide_on_several(ui, here, verb))
		return;
	plan = verb == VERB_ROLLBACK ? find_latest_repair(ui, data, here) :
	    NULL;
	if (plan == NULL)
		plan = here->plan != NULL ? here->plan : here->waits;
	if (count_marked_plans(ui) == 1)
		plan = plan_find(data, (int64_t)ui->plan_marks.ids[0]);
	if (plan == NULL && (plan = find_plan(ui, data, verb)) == NULL)
		return;
	if (!plan_takes(plan, event)) {
		plan_decision(plan, data->now_ns, state, sizeof(state));
		ui_say(ui, true, "cannot %s P%lld: it %s %s%s%s",
		    verbs[verb].name, (long long)plan->id,
		    choose_auxiliary(plan), state,
		    plan->end_reason[0] != '\0' ? ": " : "", plan->end_reason);
		return;
	}
	if (verb == VERB_ROLLBACK && !plan_goes_back(data, plan)) {
		ui_say(ui, true, "P%lld has made no change that can be undone",
		    (long long)plan->id);
		return;
	}
	str_setf(id, sizeof(id), "%lld", (long long)plan->id);
	/* Send the hash, so that the approval applies to the plan as shown. */
	if (verb == VERB_APPROVE)
		call.options[VERB_OPTION_HASH] = plan->hash;
	flow_begin_verb(ui, &call);
}

void
verb_line_reject(struct ui *ui)
{
	struct names ids = {.count = 0};
	const json_t *plan;
	size_t i;

	json_array_foreach(json_object_get(ui->flow.action.body, "plans"), i,
	    plan)
		add_plan_id(&ids, json_get_integer(plan, "id"));
	/* The name is that of the only plan, or of the group. */
	if (ids.count == 0)
		add_name(&ids, ui->flow.action.name);
	decide_on_plans(ui, &ids, VERB_REJECT);
}

/* Escape the characters that words_split() would interpret. */
static void
escape_word(const char *word, char *text, size_t size)
{
	size_t length = 0;

	for (; *word != '\0' && length + 2 < size; word++) {
		if (strchr(" \t'\"\\", *word) != NULL)
			text[length++] = '\\';
		text[length++] = *word;
	}
	text[length] = '\0';
}

/* Open the ':' line with a command filled in, for the user to edit and run. */
static void
open_line(struct ui *ui, const char *verb, const char *name,
    const char *options)
{
	char word[2 * sizeof(ui->subject.model)];

	if (ui->no_acts != NULL) {
		ui_say(ui, true, "%s", ui->no_acts);
		return;
	}
	prompt_open(ui, PROMPT_COMMAND);
	escape_word(name, word, sizeof(word));
	str_setf(ui->prompt.text, sizeof(ui->prompt.text), "%s %s%s",
	    verb, word, options);
	ui->prompt.cursor = (int)strlen(ui->prompt.text);
}

/* Prefill a hold command for the selected node or the whole cluster. */
static void
prefill_hold(struct ui *ui, const struct selection *here)
{
	/* On a peer cluster's row, do not default to holding this cluster. */
	if (here->node == NULL && ui->screen == SCREEN_NODES &&
	    ui->list[SCREEN_NODES].count > 0)
		ui_say(ui, true, "no node is selected; select one on tab 4");
	else
		open_line(ui, "hold", here->node == NULL ? "cluster" :
		    here->node->name, " --for 1h");
}

static void
prefill_transfer(struct ui *ui, const struct selection *here)
{
	open_line(ui, "cluster transfer",
	    here->node == NULL ? "" : here->node->name, "");
}

/* Prefill a verb and the model name. The user adds the node or the count. */
static void
prefill_model(struct ui *ui, const struct selection *here, const char *verb)
{
	if (here->copy != NULL)
		open_line(ui, verb, here->copy->name, " ");
	else if (strcmp(verb, "model pull") == 0)
		open_line(ui, verb, "", "");
	else
		ui_say(ui, true, "select a model first; M lists them");
}

/* Return the node of the only backend that can pull models, or NULL. */
static const char *
find_only_store(const struct ui_data *data)
{
	const char *node = NULL;

	ROW_EACH_WITH_DOWN(row, data, backend) {
		if (!backend_traits(row->kind)->manages_models)
			continue;
		if (node != NULL)
			return NULL;
		node = row->node;
	}
	return node;
}

/* With one server, the user only has to type the name of the new model. */
static void
prefill_pull(struct ui *ui, const struct ui_data *data,
    const struct selection *here)
{
	const char *node = find_only_store(data);

	if (node == NULL) {
		prefill_model(ui, here, "model pull");
		return;
	}
	open_line(ui, "model pull", "", "");
	if (ui->prompt.mode == PROMPT_COMMAND)
		str_add(ui->prompt.text, sizeof(ui->prompt.text), " %s", node);
}

/* With one server, there is no node to choose, so show the preview at once. */
static void
delete_model(struct ui *ui, const struct ui_data *data,
    const struct selection *here)
{
	char model[sizeof(here->copy->name)], node[sizeof(here->copy->node)];
	char *arguments[] = {model, node};
	struct verb_call call = {.verb = &verbs[VERB_MODEL_REMOVE],
		.arguments = arguments, .count = 2};
	const char *only = find_only_store(data);

	if (here->copy == NULL || only == NULL ||
	    strcmp(here->copy->node, only) != 0) {
		prefill_model(ui, here, "model remove");
		return;
	}
	str_set(model, sizeof(model), here->copy->name);
	str_set(node, sizeof(node), only);
	flow_begin_verb(ui, &call);
}

static void
prefill_fault(struct ui *ui, const struct selection *here, const char *verb)
{
	char id[32];

	if (here->fault == NULL) {
		ui_say(ui, true, "%s", ui->screen == SCREEN_PREDICTIONS ?
		    "no prediction with a fault is selected" :
		    "no fault is selected; F lists them");
		return;
	}
	str_setf(id, sizeof(id), "%lld", (long long)here->fault->id);
	open_line(ui, verb, id, "");
}

/* Restart the selected backend, or start it if it is not up. */
static void
restart_backend(struct ui *ui, const struct selection *here)
{
	char name[160], *arguments[] = {name};
	struct verb_call call = {.arguments = arguments, .count = 1};

	if (here->backend == NULL) {
		ui_say(ui, true, "no backend is selected; tab 4 lists them, "
		    "and t unfolds a row");
		return;
	}
	view_log_name(here, name);
	call.verb = &verbs[backend_has_process(here->backend) ? VERB_RESTART :
	    VERB_START];
	flow_begin_verb(ui, &call);
}

static void
toggle_load(struct ui *ui, const struct selection *here)
{
	char name[160], copy[sizeof(((struct drover_model_row *)0)->name)];
	char *arguments[] = {name, copy};
	struct verb_call call = {.arguments = arguments, .count = 2};

	if (here->copy != NULL && here->backend == NULL) {
		ui_show_model(ui, here->copy->name);
		ui_say(ui, false, "select a backend, and press o again");
		return;
	}
	if (here->copy == NULL) {
		ui_say(ui, true, "select a model first; M lists them");
		return;
	}
	view_log_name(here, name);
	str_set(copy, sizeof(copy), here->copy->name);
	call.verb = &verbs[copy_is_loaded(here->copy) ? VERB_UNLOAD :
	    VERB_LOAD];
	flow_begin_verb(ui, &call);
}

/* Unload all models of a server, after one confirmation. */
static void
free_gpu(struct ui *ui, const struct ui_data *data,
    const struct selection *here)
{
	const struct drover_model_row *first = backend_find_occupant(data,
	    here->node);
	char name[160], *arguments[] = {name, NULL};
	struct verb_call call = {.verb = &verbs[VERB_UNLOAD],
		.arguments = arguments, .count = 2};
	bool has_loaded = false;

	if (first == NULL) {
		ROW_EACH_WITH_DOWN(row, data, model)
			has_loaded |= copy_is_loaded(row);
		ui_say(ui, true, "%s; G shows what holds each GPU", has_loaded ?
		    "f needs a GPU with the models of one server" :
		    "no model is known to be loaded");
		return;
	}
	str_setf(name, sizeof(name), "%s/%s", first->node, first->backend);
	arguments[1] = (char *)first->name;
	if (flow_begin_verb(ui, &call) != 0)
		return;
	ui->flow.action.rest = json_array();
	ROW_EACH(row, data, model)
		if (row != first && backend_is_occupant(data, row) &&
		    strcmp(row->node, first->node) == 0)
			json_array_append_new(ui->flow.action.rest,
			    json_string(row->name));
}

static void
cancel_request(struct ui *ui, const struct drover_request_row *request)
{
	char id[sizeof(request->id)], *arguments[] = {id};
	struct verb_call call = {.verb = &verbs[VERB_CANCEL],
		.arguments = arguments, .count = 1};

	if (request == NULL || request_is_over(request)) {
		ui_say(ui, true, "no waiting or running request is selected; "
		    "Q lists them first");
		return;
	}
	if (request_is_direct(request)) {
		ui_say(ui, true, "only its client can cancel a direct "
		    "request; see drover-clients(7)");
		return;
	}
	str_set(id, sizeof(id), request->id);
	flow_begin_verb(ui, &call);
}

void
verb_line_log(struct ui *ui, const struct ui_data *data)
{
	char name[160], *arguments[] = {name};
	struct verb_call call = {.verb = &verbs[VERB_LOGS],
		.arguments = arguments, .count = 1};
	struct selection here;

	view_selection(ui, data, &here);
	view_log_name(&here, name);
	if (name[0] != '\0')
		flow_begin_verb(ui, &call);
	else
		ui_say(ui, true, "select a server first; tab 4 lists them");
}

/* Return true if the key applies to the marked nodes instead of the cursor. */
static bool
acts_on_marked(const struct ui *ui, const struct ui_data *data, enum key key)
{
	struct names names = {.count = 0};

	if (ui->screen == SCREEN_NODES && (key == KEY_DRAIN ||
	    key == KEY_UNDRAIN || key == KEY_REMOVE))
		add_marked(&names, ui, data, key == KEY_UNDRAIN ?
		    VERB_UNDRAIN : VERB_DRAIN);
	return names.count > 0;
}

/*
 * Several rows of the Overview screen offer the same plan, so their order may
 * not matter.  If none was offered, the user means the only plan that waits.
 */
static bool
is_expected_plan(const struct ui *ui, const struct ui_data *data,
    const struct selection *here)
{
	int64_t offered = ui->list[ui->screen].offered;

	if (ui->screen != SCREEN_OVERVIEW)
		return false;
	if (offered == 0)
		return plans_waiting(data) == 1;
	return here->waits != NULL && here->waits->id == offered;
}

/*
 * If another row has just moved under the cursor by itself, the user may have
 * meant the previous one. Warn and return true, so that the key is ignored.
 */
static bool
warn_if_moved(struct ui *ui, const struct ui_data *data,
    const struct selection *here, enum key key)
{
	bool about_plan = key == KEY_APPROVE || key == KEY_REJECT ||
	    key == KEY_ROLLBACK;
	struct ui_list *list = &ui->list[ui->screen];
	char shown[160] = "another row";

	if (list->strange == 0 || acts_on_marked(ui, data, key) ||
	    (about_plan && count_marked_plans(ui) > 0) ||
	    !view_is_of_row(ui, data, about_plan || key == KEY_MARK_PLAN))
		return false;
	if (key == KEY_APPROVE && is_expected_plan(ui, data, here))
		return false;
	if (key == KEY_ROLLBACK && find_latest_repair(ui, data, here) != NULL)
		return false;
	if (here->group != 0)
		(void)group_format(here->group, shown);
	else if (here->plan != NULL)
		str_fmt(shown, sizeof(shown), "P%lld",
		    (long long)here->plan->id);
	else if (about_plan && here->waits != NULL)
		str_fmt(shown, sizeof(shown), "P%lld",
		    (long long)here->waits->id);
	else if (here->hold != NULL)
		str_fmt(shown, sizeof(shown), "hold %lld",
		    (long long)here->hold->id);
	else if (here->copy != NULL && ui->screen != SCREEN_MODEL)
		str_clip(shown, sizeof(shown), here->copy->name);
	else if (here->backend != NULL)
		view_log_name(here, shown);
	else if (here->node != NULL)
		str_clip(shown, sizeof(shown), here->node->name);
	ui_say(ui, true,
	    "the selection just moved to %s; check it and press the key again",
	    shown);
	list_confirm(list);
	return true;
}

bool
verb_line_key(struct ui *ui, const struct ui_data *data, enum key key)
{
	static const bool prefills[KEYS] = {
#define KEY(...)
#define PREFILL(NAME, ...)	[KEY_##NAME] = true,
#include <drover/tables/keys.def>
	};
	/* Marks on nodes and plans are the targets of later actions. */
	bool marks = key == KEY_MARK_PLAN ||
	    (key == KEY_MARK && ui->screen == SCREEN_NODES);
	struct selection selection;
	const struct selection *here = &selection;

	if (key == KEYS || (!keys[key].acts && !marks))
		return false;
	view_selection(ui, data, &selection);
	/* A prompt shows its target, and does nothing until Enter. */
	if (!prefills[key] && warn_if_moved(ui, data, here, key))
		return true;
	switch (key) {
#define KEY(...)
#define ACT(NAME, keys, bar, screens, action, ...)			\
	case KEY_##NAME: (void)(action); break;
#include <drover/tables/keys.def>
	default:
		return false;
	}
	return true;
}
