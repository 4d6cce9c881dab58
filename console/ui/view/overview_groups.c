/*
 * Groups of faults in the "Needs attention" panel.  A group is one row, which
 * the user can open to list its members.
 */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/incidents.h"
#include "status/status.h"
#include "text/fault_tally.h"
#include "traits.h"
#include "view/overview.h"

#define NODES_NAMED	3
#define MODELS_NAMED	2

static const struct drover_fault_row *
get_fault(const struct ui_data *data, const struct item *item)
{
	return data_row(data, DROVER_TABLE_FAULT, item->index);
}

static bool
is_outage(const struct drover_fault_row *fault)
{
	return traits_class_has(fault->class, CLASS_OUTAGE);
}

bool
overview_group_is_open(const struct ui *ui, const struct item *item)
{
	/* A filter must be able to match the members. */
	return ui->filter[SCREEN_OVERVIEW][0] != '\0' ||
	    ui_has(ui->turned, ui->turned_count, item->key);
}

/* Sort the unavailable models last, and the others by node and target. */
static int
compare_members(const void *one, const void *other, void *data)
{
	const struct drover_fault_row *a = get_fault(data, one);
	const struct drover_fault_row *b = get_fault(data, other);
	int order = is_outage(a) - is_outage(b);

	if (order == 0)
		order = strverscmp(a->node, b->node);
	if (order == 0)
		order = strverscmp(a->target, b->target);
	return order != 0 ? order : (a->id > b->id) - (a->id < b->id);
}

static void
add_members(const struct ui_data *data, int64_t incident, struct ui_list *list)
{
	int first = list->count;

	ROW_EACH(fault, data, fault)
		if (incidents_has_member(data, incident, fault))
			list_add(list, OVERVIEW_MEMBER,
			    data_slot(data, DROVER_TABLE_FAULT, fault),
			    overview_key(OVERVIEW_MEMBER, (uint64_t)fault->id));
	if (list->count > first)
		qsort_r(list->items + first, (size_t)(list->count - first),
		    sizeof(*list->items), compare_members, (void *)data);
}

void
overview_groups_open(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	int count = list->count;
	struct item item;

	/* Append the new rows to the old ones, and then drop the old ones. */
	for (int i = 0; i < count; i++) {
		item = list->items[i];
		list_add(list, item.kind, item.index, item.key);
		if (item.kind == OVERVIEW_GROUP &&
		    overview_group_is_open(ui, &item))
			add_members(data,
			    fault_incident_id(get_fault(data, &item)), list);
	}
	list->count -= count;
	if (list->count > 0)
		memmove(list->items, list->items + count,
		    (size_t)list->count * sizeof(*list->items));
}

void
overview_group_fold(struct ui *ui, bool open)
{
	struct ui_list *list = &ui->list[SCREEN_OVERVIEW];
	int line = list->cursor;

	if (list_here(list) == NULL)
		return;
	while (line > 0 && list->items[line].kind == OVERVIEW_MEMBER)
		line--;
	if (list->items[line].kind != OVERVIEW_GROUP ||
	    overview_group_is_open(ui, &list->items[line]) == open)
		return;
	ui_toggle(ui->turned, &ui->turned_count, list->items[line].key);
	list_go(list, line, false);
}

/* Use the runbook of the most frequent class, other than the outages. */
void
overview_group_about(const struct ui_data *data, const struct item *item,
    struct selection *selection)
{
	const struct drover_fault_row *lead = get_fault(data, item);
	struct fault_tally tally = {.total = 0};

	selection->group = lead->group;
	selection->page = lead->page;
	ROW_EACH(fault, data, fault)
		if (incidents_has_member(data, fault_incident_id(lead),
		    fault) && !is_outage(fault))
			fault_tally_add(&tally, fault->class);
	ROW_EACH(fault, data, fault)
		if (fault->group == lead->group &&
		    strcmp(fault->class, tally.classes[0].name) == 0)
			selection->page = fault->page;
}

/* Append item number "index" of a list, unless it is beyond the limit. */
static void
append_name(char *text, size_t size, const char *name, int index, int limit)
{
	if (index < limit)
		str_add(text, size, "%s%s", index > 0 ? ", " : "", name);
}

static void
append_rest(char *text, size_t size, int count, int limit)
{
	if (count > limit)
		str_add(text, size, " and %d more", count - limit);
}

static void
append_outages(const struct ui_data *data, int64_t incident, char *text,
    size_t size)
{
	const struct model_summary *models = data->serving.models;
	int count = 0;

	for (uint32_t i = 0; i < data->serving.count; i++)
		if (served_is_unavailable(&models[i]) &&
		    incidents_find_for_model(data, &models[i]) == incident)
			append_name(text, size, models[i].name, count++,
			    MODELS_NAMED);
	append_rest(text, size, count, MODELS_NAMED);
	if (count > 0)
		append_name(text, size, " unavailable; ", 0, 1);
}

static void
append_nodes(const struct ui_data *data, int64_t incident, char *text,
    size_t size)
{
	struct ui_list members = {.count = 0};
	const struct drover_fault_row *fault;
	const char *last = "";
	int count = 0;

	add_members(data, incident, &members);
	append_name(text, size, "on ", 0, 1);
	for (int i = 0; i < members.count; i++) {
		fault = get_fault(data, &members.items[i]);
		if (strcmp(fault->node, last) == 0 ||
		    (is_outage(fault) && count > 0))
			continue;
		last = fault->node;
		append_name(text, size, last, count++, NODES_NAMED);
	}
	append_rest(text, size, count, NODES_NAMED);
	list_release(&members);
}

void
overview_group_impact(const struct ui_data *data, int64_t incident, char *text,
    size_t size)
{
	int ended = 0;

	text[0] = '\0';
	append_outages(data, incident, text, size);
	append_nodes(data, incident, text, size);
	ROW_EACH(fault, data, fault)
		ended += fault_incident_id(fault) == incident &&
		    fault_is_over(fault);
	if (ended > 0)
		str_add(text, size, "; %d ended", ended);
}

enum key
overview_group_key(const struct ui_data *data, const struct ui *ui,
    const struct item *item, bool acts, char *text, size_t size)
{
	const struct drover_fault_row *lead = get_fault(data, item);
	struct group_plans plans = group_count_plans(data, lead->group);
	const char *noun = plans.waiting == 1 ? "plan" : "plans";

	if (acts && plans.waiting > 0) {
		if (incidents_find(data, lead).is_partial)
			str_fmt(text, size, "approve all of G%lld (%d %s)",
			    (long long)lead->group, plans.waiting, noun);
		else
			str_fmt(text, size, "approve %d %s", plans.waiting,
			    noun);
		if (plans.half_approved > 0)
			str_add(text, size, " (2nd approval)");
		return KEY_APPROVE;
	}
	if (plans.running > 0)
		str_fmt(text, size, plans.queued == 0 ? "%d repairing" :
		    "%d repairing, %d queued", plans.running, plans.queued);
	else if (plans.queued > 0)
		str_fmt(text, size, plans.guard == NULL ? "%d queued" :
		    "%d held by %s", plans.queued, plans.guard);
	else
		str_clip(text, size, overview_group_is_open(ui, item) ?
		    "hide the faults" : "list the faults");
	return KEY_ENTER;
}
