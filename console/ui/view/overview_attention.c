/*
 * The "Needs attention" panel of the Overview screen.  Each entry says what is
 * wrong, which models are affected, and which key addresses it.
 */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "detect/alarm.h"
#include "lib/util.h"
#include "rules/target.h"
#include "state/ui.h"
#include "status/status.h"
#include "text.h"
#include "traits.h"
#include "view/overview.h"

#define TEXT_BYTES	512
#define SEVERITY_WIDTH	11
#define IMPACT_WIDTH_MIN 12	/* a shorter fragment says nothing */
#define MODELS_NAMED	3	/* affected models that are listed by name */

static const void *
get_row(const struct ui_data *data, const struct item *item)
{
	switch (item->kind) {
	case OVERVIEW_OUTAGE:
		return &data->serving.models[item->index];
	case OVERVIEW_GROUP:
	case OVERVIEW_MEMBER:
	case OVERVIEW_FAULT:
		return data_row(data, DROVER_TABLE_FAULT, item->index);
	case OVERVIEW_NODE:
		return data_row(data, DROVER_TABLE_NODE, item->index);
	case OVERVIEW_PROCESS:
		return data_row(data, DROVER_TABLE_PROCESS, item->index);
	default:
		return data_row(data, DROVER_TABLE_PLAN, item->index);
	}
}

static unsigned int
get_severity(const struct ui_data *data, const struct item *item)
{
	const void *row = get_row(data, item);

	switch (item->kind) {
	case OVERVIEW_STALE:
		return ALARM_SEVERITY(NO_CORE);
	case OVERVIEW_QUORUM:
		return ALARM_SEVERITY(NO_QUORUM);
	case OVERVIEW_OUTAGE:
		return served_severity(row);
	case OVERVIEW_GROUP:
		return overview_group_severity(data, item);
	case OVERVIEW_MEMBER:
	case OVERVIEW_FAULT:
		return ((const struct drover_fault_row *)row)->severity;
	case OVERVIEW_NODE:
		return node_health_severity(row);
	case OVERVIEW_PROCESS:
		return DROVER_SEVERITY_MINOR;
	default:
		return DROVER_SEVERITY_INFO;
	}
}

static int
compare_items(const void *one, const void *other, void *model)
{
	const struct item *a = one, *b = other;
	int order = (int)get_severity(model, b) - (int)get_severity(model, a);

	if (order == 0)
		order = (int)a->kind - (int)b->kind;
	if (order == 0 && a->kind == OVERVIEW_FAULT)
		order = fault_compare(get_row(model, a), get_row(model, b));
	return order != 0 ? order : (a->key > b->key) - (a->key < b->key);
}

/* Return true if the fault gets an entry of its own. */
static bool
is_listed(const struct ui_data *data, const struct drover_fault_row *fault,
    bool lost)
{
	if (fault == NULL || !fault_is_trouble(fault) ||
	    !fault_is_confirmed(fault))
		return false;
	/* The other faults of a node that is down are out of date. */
	if (serving_is_away(&data->serving, fault->node))
		return traits_class_has(fault->class, CLASS_NODE_LOST);
	/*
	 * Skip faults that the quorum entry or a model's entry already covers.
	 */
	if (traits_class_has(fault->class, CLASS_NO_QUORUM))
		return !lost;
	return !serving_covers_fault(&data->serving, fault);
}

static void
add_item(struct ui_list *list, enum overview_kind kind, uint32_t index,
    uint64_t identity)
{
	list_add(list, kind, index, overview_key(kind, identity));
}

static void
add_faults(const struct ui_data *data, bool lost, struct ui_list *list)
{
	struct lookup reported = {0};

	(void)lookup_begin(&reported, data->table[DROVER_TABLE_FAULT].slots);
	ROW_EACH(fault, data, fault) {
		if (!fault_is_over(fault) &&
		    fault->state != DROVER_FAULT_STATE_SUSPECTED &&
		    traits_class_has(fault->class, CLASS_NODE_LOST))
			lookup_put(&reported, data_node_hash(fault->node), 0);
		if (is_listed(data, fault, lost))
			add_item(list, OVERVIEW_FAULT, data_slot(data,
			    DROVER_TABLE_FAULT, fault), (uint64_t)fault->id);
	}
	/* Without a leader, no fault is opened for a node that goes down. */
	ROW_EACH(node, data, node)
		if (!node_health_is_up(node) &&
		    node_health_severity(node) > DROVER_SEVERITY_INFO &&
		    lookup_find(&reported, data_node_hash(node->name)) ==
		    LOOKUP_NONE)
			add_item(list, OVERVIEW_NODE, data_slot(data,
			    DROVER_TABLE_NODE, node),
			    data_node_hash(node->name));
	lookup_release(&reported);
}

void
overview_attention_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	const struct drover_fault_row *fault;
	struct quorum quorum = quorum_of(data);
	bool lost = quorum_is_lost(&quorum);
	uint32_t i;

	if (!ui->replay.active && (cluster_is_stale(data) ||
	    data->liveness == DROVER_WRITER_CLOSED))
		add_item(list, OVERVIEW_STALE, 0, 0);
	if (lost)
		add_item(list, OVERVIEW_QUORUM, 0, 0);
	for (i = 0; i < data->serving.count; i++)
		if (served_severity(&data->serving.models[i]) >
		    DROVER_SEVERITY_INFO)
			add_item(list, OVERVIEW_OUTAGE, i,
			    data->serving.models[i].key);
	add_faults(data, lost, list);
	ROW_EACH(process, data, process)
		if (process_is_ill(data, process))
			add_item(list, OVERVIEW_PROCESS, data_slot(data,
			    DROVER_TABLE_PROCESS, process), text_hash(
			    data_node_hash(process->node), process->name));
	ROW_EACH(plan, data, plan) {
		if (!plan_waits(plan) && plan->state !=
		    DROVER_PLAN_STATE_APPROVED)
			continue;
		fault = plan_fault(data, plan);
		if (!is_listed(data, fault, lost) ||
		    plan_of_fault(data, fault->id) != plan)
			add_item(list, OVERVIEW_PLAN, data_slot(data,
			    DROVER_TABLE_PLAN, plan), (uint64_t)plan->id);
	}
	overview_groups_fold(data, list);
	if (list->count > 1)
		qsort_r(list->items, (size_t)list->count, sizeof(*list->items),
		    compare_items, (void *)data);
	overview_groups_open(data, ui, list);
}

static void
describe_outage(const struct ui_data *data, const struct model_summary *served,
    char *text, size_t size)
{
	const struct drover_model_row *replica = served_broken(served, data);
	char cause[TEXT_BYTES / 2] = "";

	if (replica != NULL)
		serving_explain(data, replica, cause, sizeof(cause));
	if (served_is_stalled(served))
		str_fmt(text, size, "%s is stalled: a request has been queued "
		    "for %s", served->name, FORMAT_AGE(served->longest / 1000));
	else if (served_is_unavailable(served))
		str_fmt(text, size, "%s is unavailable: %s", served->name,
		    replica != NULL ? cause : "no backend has it");
	else
		str_fmt(text, size, "%s fails %s of its requests%s%s",
		    served->name, FORMAT_SHORT(served_error_percent(served),
		    UNIT_percent), replica != NULL ? ": " : "", cause);
}

void
overview_attention_text(const struct ui_data *data, const struct item *item,
    char *text, size_t size)
{
	const struct drover_process_row *process = get_row(data, item);
	const struct drover_fault_row *fault = get_row(data, item);
	const struct drover_node_row *node = get_row(data, item);
	const struct drover_plan_row *plan = get_row(data, item);
	char line[STANDING_LINE_BYTES], symptom[FAULT_TEXT_BYTES];
	struct quorum quorum;

	switch (item->kind) {
	case OVERVIEW_STALE:
		str_clip(text, size,
		    "droverd is not responding; these are its last values");
		break;
	case OVERVIEW_QUORUM:
		quorum = quorum_of(data);
		str_fmt(text, size, "quorum is lost: %d of %d voters "
		    "reachable, %d needed", quorum.reachable, quorum.voters,
		    quorum.needed);
		break;
	case OVERVIEW_OUTAGE:
		describe_outage(data, get_row(data, item), text, size);
		break;
	case OVERVIEW_GROUP:
		overview_group_text(data, item, text, size);
		break;
	case OVERVIEW_MEMBER:
	case OVERVIEW_FAULT:
		str_fmt(text, size, "%s%s%s %s: %s", fault->target,
		    fault->device[0] != '\0' ? " " : "", fault->device,
		    fault->class, fault_text_symptom(symptom, fault->text,
		    fault->note_bytes));
		if (fault->explanation[0] != '\0')
			str_add(text, size, "; cause: %s", fault->explanation);
		break;
	case OVERVIEW_NODE:
		node_health_line(node, data->now_ns, line);
		str_fmt(text, size, "%s: %s", node->name, line);
		break;
	case OVERVIEW_PROCESS:
		str_fmt(text, size, "drover's %s process on %s %s",
		    process->name, process->node, process_trouble(process));
		break;
	default:
		str_fmt(text, size, "%s of %s: %s", plan->strategy,
		    plan->target, plan->reason);
	}
}

/* Return false if the plan's steps act on other models only. */
static bool
is_plan_for(const struct ui_data *data, const struct drover_plan_row *plan,
    const struct model_summary *served)
{
	const struct drover_step_row *steps[PLAN_STEPS_MOST];
	int i, count = plan_steps(data, plan, steps);
	bool others = false;

	for (i = 0; i < count; i++) {
		if (serving_find(&data->serving, steps[i]->operand) ==
		    served ||
		    traits_step_has(steps[i]->operation, STEP_RESTARTS))
			return true;
		others |= traits_step_has(steps[i]->operation, STEP_PER_MODEL);
	}
	return !others;
}

/* Select the replica that causes an outage, so that keys act on the cause. */
static void
select_cause(const struct ui_data *data, const struct model_summary *served,
    struct selection *selection)
{
	const struct drover_model_row *replica = served_broken(served, data);
	char target[TARGET_BYTES];
	bool down;

	selection->page = served_is_stalled(served) ? "" :
	    "drover-model-unavailable";
	str_setf(selection->graph, sizeof(selection->graph), "model/%s",
	    served->name);
	if (replica == NULL)
		return;
	selection->copy = replica;
	selection->node = data_node(data, replica->node);
	if (selection->node == NULL ||
	    drain_state(selection->node) == DROVER_NODE_STATE_DRAIN)
		return;
	down = selection->node->state == DROVER_NODE_STATE_DOWN;
	if (down)
		selection->page = event_page("node.down");
	else
		selection->backend = data_backend(data, replica->node,
		    replica->backend);
	target_in_segment(target, replica->node, replica->backend);
	ROW_EACH(plan, data, plan)
		if (plan_goes_on(plan) && (down ?
		    traits_class_has(plan->class, CLASS_NODE_LOST) &&
		    plan_fault(data, plan) != NULL &&
		    strcmp(plan_fault(data, plan)->node, replica->node) == 0 :
		    strcmp(plan->target, target) == 0) &&
		    is_plan_for(data, plan, served))
			selection->waits = plan;
}

void
overview_attention_about(const struct ui_data *data, const struct item *item,
    struct selection *selection)
{
	const struct drover_process_row *process = get_row(data, item);
	const void *row = get_row(data, item);

	selection->wrong = true;
	if (item->kind == OVERVIEW_STALE) {
		selection->page = "droverd(8)";
	} else if (item->kind == OVERVIEW_QUORUM) {
		selection->page = event_page("leader.none");
	} else if (item->kind == OVERVIEW_OUTAGE) {
		select_cause(data, row, selection);
	} else if (item->kind == OVERVIEW_GROUP) {
		overview_group_about(data, item, selection);
	} else if (item->kind == OVERVIEW_FAULT ||
	    item->kind == OVERVIEW_MEMBER) {
		view_fault_about(data, row, selection);
	} else if (item->kind == OVERVIEW_NODE) {
		selection->node = row;
		selection->page = event_page("node.down");
	} else if (item->kind == OVERVIEW_PROCESS) {
		selection->node = data_node(data, process->node);
	} else {
		selection->plan = row;
	}
}

/* Name the models on the selected node or backend, unavailable ones first. */
static void
describe_affected(const struct ui_data *data, const struct selection *about,
    char text[TEXT_BYTES])
{
	const struct model_summary *served, *named[MODELS_NAMED];
	/* The device of a fault may be a model. */
	const struct model_summary *only = about->fault == NULL ? NULL :
	    serving_find(&data->serving, about->fault->device);
	struct lookup counted = {0};
	int count = 0, pass, i;

	if (lookup_begin(&counted, data->serving.count) != 0)
		return;
	for (pass = 0; pass < 2; pass++)
		ROW_EACH_WITH_DOWN(row, data, model) {
			if (strcmp(row->node, about->node->name) != 0 ||
			    (about->backend != NULL &&
			    strcmp(row->backend, about->backend->name) != 0))
				continue;
			served = serving_find(&data->serving, row->name);
			if (served == NULL ||
			    (only != NULL && served != only) ||
			    served_is_unavailable(served) != (pass == 0) ||
			    lookup_find(&counted, served->key) != LOOKUP_NONE)
				continue;
			lookup_put(&counted, served->key, 0);
			if (count < MODELS_NAMED)
				named[count] = served;
			count++;
		}
	lookup_release(&counted);
	for (i = 0; i < MIN(count, MODELS_NAMED); i++)
		str_add(text, TEXT_BYTES, "%s %s (%d/%d up)",
		    i == 0 ? "affects" : ",", named[i]->name, named[i]->ready,
		    named[i]->expected);
	if (count > MODELS_NAMED)
		str_add(text, TEXT_BYTES, " and %d more", count - MODELS_NAMED);
}

static void
describe_impact(const struct ui_data *data, const struct item *item,
    const struct selection *about, char text[TEXT_BYTES])
{
	const struct model_summary *served = get_row(data, item);

	text[0] = '\0';
	if (item->kind == OVERVIEW_QUORUM) {
		str_clip(text, TEXT_BYTES,
		    "no repairs or drains until a majority is back");
	} else if (item->kind == OVERVIEW_GROUP) {
		overview_group_impact(data, about->group, text, TEXT_BYTES);
	} else if (item->kind == OVERVIEW_OUTAGE) {
		if (served->errors > 0)
			str_fmt(text, TEXT_BYTES, "%s of %s req/s fail",
			    FORMAT_SHORT(served_error_percent(served),
			    UNIT_percent),
			    FORMAT_SHORT(served->requests, UNIT_per_s));
		else if (served->waiting > 0)
			str_fmt(text, TEXT_BYTES, "queued requests: %.0f",
			    served->waiting);
		else
			str_clip(text, TEXT_BYTES, "no request has failed in "
			    "the last 10 s");
	} else if (about->fault != NULL &&
	    traits_class_has(about->fault->class, CLASS_BLOCKS_WRITES)) {
		str_fmt(text, TEXT_BYTES, "%s %s fail; loaded models keep "
		    "serving", strstr(about->fault->device, "/state") != NULL ?
		    "drover's writes on" : "downloads to", about->fault->node);
	} else if (about->fault != NULL &&
	    traits_class_has(about->fault->class, CLASS_SPARES_ROUTING)) {
		str_clip(text, TEXT_BYTES, "routing is not affected");
	} else if (about->node != NULL && item->kind != OVERVIEW_PROCESS) {
		describe_affected(data, about, text);
	}
}

/*
 * Return the key that addresses a problem, and describe what it does.  During
 * replay or without a quorum, only keys that change nothing are offered.
 */
static enum key
choose_key(const struct ui_data *data, const struct ui *ui,
    const struct item *item, const struct selection *about,
    char text[TEXT_BYTES])
{
	const struct drover_plan_row *plan = about->plan != NULL ? about->plan :
	    about->waits;
	struct quorum quorum = quorum_of(data);
	bool acts = (ui->no_acts == NULL || ui->plain) &&
	    !quorum_is_lost(&quorum);
	char phrase[TEXT_BYTES / 2];

	if (item->kind == OVERVIEW_GROUP)
		return overview_group_key(data, ui, item, acts, text,
		    TEXT_BYTES);
	if (acts && plan != NULL && plan_takes(plan, "APPROVE")) {
		/* Leave the space in a member's row to its fault. */
		str_fmt(text, TEXT_BYTES, item->kind == OVERVIEW_MEMBER ?
		    "approve P%lld" : "approve P%lld %s", (long long)plan->id,
		    plan->strategy);
		return KEY_APPROVE;
	}
	if (plan != NULL && (plan_goes_on(plan) || plan->kept)) {
		plan_phrase(plan, data->now_ns, phrase, sizeof(phrase));
		if (plan->state == DROVER_PLAN_STATE_VERIFYING)
			str_clip(phrase, sizeof(phrase), "is being verified");
		str_fmt(text, TEXT_BYTES, "P%lld %s", (long long)plan->id,
		    phrase);
		return KEY_ENTER;
	}
	if (acts && about->copy != NULL && about->node != NULL &&
	    drain_state(about->node) == DROVER_NODE_STATE_DRAIN) {
		str_fmt(text, TEXT_BYTES, "undrain %s", about->node->name);
		return KEY_UNDRAIN;
	}
	if (acts && about->backend != NULL &&
	    backend_restarts(about->backend) &&
	    about->backend->state == DROVER_BACKEND_STATE_DOWN) {
		str_fmt(text, TEXT_BYTES, "start %s", about->backend->name);
		return KEY_START;
	}
	str_clip(text, TEXT_BYTES, about->page[0] != '\0' ? "runbook" : "show");
	return about->page[0] != '\0' ? KEY_MANUAL : KEY_ENTER;
}

int
overview_item_rows(const struct ui_data *data, const struct overview_list *list,
    const struct item *item)
{
	char problem[FAULT_SUMMARY_BYTES];
	int rows;

	if (list->lines == 1)
		return 1;
	overview_attention_text(data, item, problem, sizeof(problem));
	rows = 1 + grid_count_rows(problem, list->panel.width - 4 -
	    SEVERITY_WIDTH - (item->kind == OVERVIEW_GROUP ? 2 : 0));
	return MIN(rows, list->lines);
}

static void
draw_entry(const struct ui_data *data, const struct ui *ui,
    const struct overview_list *list, const struct item *item,
    struct grid *grid, int y)
{
	char problem[FAULT_SUMMARY_BYTES];
	char impact[TEXT_BYTES], action[TEXT_BYTES];
	struct sign sign = sign_severity(get_severity(data, item));
	int end = list->panel.width - 2;
	int last = y + overview_item_rows(data, list, item) - 1;
	int x = 2 + SEVERITY_WIDTH, width, key_x;
	struct selection about = {.page = ""};
	const char *key;

	overview_attention_text(data, item, problem, sizeof(problem));
	overview_attention_about(data, item, &about);
	describe_impact(data, item, &about, impact);
	key = keys[choose_key(data, ui, item, &about, action)].keys;
	width = MIN(text_columns(action, false), impact[0] == '\0' &&
	    last > y ? end - x - 6 : end * 2 / 5);
	key_x = end - width - 1 - (int)strlen(key);
	if (item->kind == OVERVIEW_PLAN)
		sign = (struct sign){"plan", GLYPH_UNKNOWN, ROLE_NOTICE};
	sign_draw(sign, grid, y, 2, SEVERITY_WIDTH);
	if (item->kind == OVERVIEW_GROUP || item->kind == OVERVIEW_MEMBER) {
		grid_glyph(grid, y, x, ROLE_KEY, item->kind == OVERVIEW_MEMBER ?
		    GLYPH_BRANCH : overview_group_is_open(ui, item) ?
		    GLYPH_OPEN : GLYPH_CLOSED);
		x += 2;
	}
	grid_text(grid, last, key_x, end - key_x,
	    item == list_here(&ui->list[SCREEN_OVERVIEW]) ? ROLE_KEY : ROLE_DIM,
	    key);
	grid_text(grid, last, end - width, width, ROLE_TEXT, action);
	if (last > y)
		grid_paragraph(grid, y, x, last - y, end - x,
		    last > y + 2 ? ROLE_TEXT : ROLE_STRONG, problem);
	else
		x += 2 + grid_text(grid, y, x, key_x - 2 - x,
		    item->kind == OVERVIEW_MEMBER ? ROLE_TEXT : ROLE_STRONG,
		    problem);
	if (key_x - 2 - x >= IMPACT_WIDTH_MIN)
		grid_text(grid, last, x, key_x - 2 - x, ROLE_TEXT, impact);
}

void
overview_attention_draw(const struct ui_data *data, const struct ui *ui,
    const struct overview_list *list, struct grid *grid)
{
	enum role role = list->count == 0 ? ROLE_RULE : ROLE_NOTICE;
	int i, y = list->y;

	for (i = 0; i < list->count; i++)
		if (get_severity(data, &list->items[i]) >=
		    DROVER_SEVERITY_MAJOR)
			role = ROLE_MAJOR;
	panel_frame(grid, list->panel, role, "Needs attention");
	if (list->count == 0)
		sign_draw((struct sign){ui->filter[ui->screen][0] != '\0' ?
		    "no matches; Esc clears the filter" :
		    quorum_none(data, "nothing"), GLYPH_GOOD, ROLE_GOOD}, grid,
		    list->y, 2, list->panel.width - 4);
	for (i = list->top; i < list->top + list->visible; i++) {
		draw_entry(data, ui, list, &list->items[i], grid, y);
		y += overview_item_rows(data, list, &list->items[i]);
	}
}
