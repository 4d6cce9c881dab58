/*
 * Chooses the entries of the "Needs attention" panel, and their order.  The
 * faults and failing models of an incident share one entry.
 */

#include <stdlib.h>

#include "detect/alarm.h"
#include "lib/util.h"
#include "state/ui.h"
#include "status/incidents.h"
#include "status/status.h"
#include "text.h"
#include "traits.h"
#include "view/overview.h"

struct attention_order {
	const struct ui_data	*data;
	struct lookup		 severities;	/* by the key of an item */
};

const void *
overview_row(const struct ui_data *data, const struct item *item)
{
	switch (item->kind) {
	case OVERVIEW_OUTAGE:
		return &data->serving.models[item->index];
	case OVERVIEW_GROUP:
	case OVERVIEW_MEMBER:
	case OVERVIEW_FAULT:
	case PROBLEM_FAULT:
		return data_row(data, DROVER_TABLE_FAULT, item->index);
	case PROBLEM_PREDICTION:
		return data_row(data, DROVER_TABLE_PREDICTION, item->index);
	case OVERVIEW_NODE:
		return data_row(data, DROVER_TABLE_NODE, item->index);
	case OVERVIEW_PROCESS:
		return data_row(data, DROVER_TABLE_PROCESS, item->index);
	case OVERVIEW_DELAY:
		return data_row(data, DROVER_TABLE_REQUEST, item->index);
	default:
		return data_row(data, DROVER_TABLE_PLAN, item->index);
	}
}

unsigned int
overview_severity(const struct ui_data *data, const struct item *item)
{
	const void *row = overview_row(data, item);

	switch (item->kind) {
	case OVERVIEW_STALE:
		return ALARM_SEVERITY(NO_CORE);
	case OVERVIEW_QUORUM:
		return ALARM_SEVERITY(NO_QUORUM);
	case OVERVIEW_OUTAGE:
		return served_severity(row);
	case OVERVIEW_GROUP:
	case OVERVIEW_FAULT:
		return incidents_get_severity(data, fault_incident_id(row));
	case OVERVIEW_MEMBER:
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
compare_items(const void *one, const void *other, void *context)
{
	const struct item *a = one, *b = other;
	const struct attention_order *by = context;
	int order = (int)lookup_find(&by->severities, b->key) -
	    (int)lookup_find(&by->severities, a->key);

	if (order == 0)
		order = (int)a->kind - (int)b->kind;
	if (order == 0 && a->kind == OVERVIEW_FAULT)
		order = fault_compare(overview_row(by->data, a),
		    overview_row(by->data, b));
	return order != 0 ? order : (a->key > b->key) - (a->key < b->key);
}

static void
sort_items(const struct ui_data *data, struct ui_list *list)
{
	struct attention_order by = {.data = data};

	if (list->count < 2)
		return;
	(void)lookup_begin(&by.severities, (uint32_t)list->count);
	for (int i = 0; i < list->count; i++)
		lookup_put(&by.severities, list->items[i].key,
		    overview_severity(data, &list->items[i]));
	qsort_r(list->items, (size_t)list->count, sizeof(*list->items),
	    compare_items, &by);
	lookup_release(&by.severities);
}

/* Return true if the fault gives its incident an entry. */
static bool
is_listed(const struct ui_data *data, const struct drover_fault_row *fault,
    bool lost)
{
	if (fault == NULL || !fault_is_problem(fault) ||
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
	return fault->explanation[0] != '\0' ||
	    !serving_covers_fault(&data->serving, fault);
}

/*
 * Return the lowest ID in an incident.  Unlike that of its lead, it stays the
 * same as members end, so the cursor remains and an open group stays open.
 */
static uint64_t
identify_incident(const struct ui_data *data,
    const struct fault_incident *incident)
{
	int64_t lowest = incident->lead->id;

	ROW_EACH(fault, data, fault)
		if (fault_incident_id(fault) ==
		    fault_incident_id(incident->lead))
			lowest = MIN(lowest, fault->id);
	return (uint64_t)lowest;
}

static void
add_item(struct ui_list *list, enum overview_kind kind, uint32_t index,
    uint64_t identity)
{
	list_add(list, kind, index, overview_key(kind, identity));
}

/* Add the entry of a fault's incident, and note its index in "entries". */
static void
add_incident(const struct ui_data *data, const struct drover_fault_row *fault,
    struct lookup *entries, struct ui_list *list)
{
	uint64_t id = (uint64_t)fault_incident_id(fault);
	struct fault_incident incident;

	if (lookup_find(entries, id) != LOOKUP_NONE)
		return;
	incident = incidents_find(data, fault);
	lookup_put(entries, id, (uint32_t)list->count);
	add_item(list, incident.group != 0 ? OVERVIEW_GROUP : OVERVIEW_FAULT,
	    data_slot(data, DROVER_TABLE_FAULT, incident.lead),
	    identify_incident(data, &incident));
}

static void
add_faults(const struct ui_data *data, bool lost, struct lookup *entries,
    struct ui_list *list)
{
	struct lookup reported = {0};

	(void)lookup_begin(&reported, data->table[DROVER_TABLE_FAULT].slots);
	ROW_EACH(fault, data, fault) {
		if (!fault_is_over(fault) &&
		    fault->state != DROVER_FAULT_STATE_SUSPECTED &&
		    traits_class_has(fault->class, CLASS_NODE_LOST))
			lookup_put(&reported, data_node_hash(fault->node), 0);
		if (is_listed(data, fault, lost))
			add_incident(data, fault, entries, list);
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

/* Check whether the entry of an incident already offers a plan. */
static bool
is_offered(const struct ui_data *data, const struct drover_plan_row *plan,
    const struct lookup *entries, const struct ui_list *list)
{
	const struct drover_fault_row *fault = plan_fault(data, plan), *lead;
	uint32_t at;

	if (fault == NULL || !incidents_include(data, fault))
		return false;
	at = lookup_find(entries, (uint64_t)fault_incident_id(fault));
	if (at >= (uint32_t)list->count)
		return false;
	lead = overview_row(data, &list->items[at]);
	if (list->items[at].kind == OVERVIEW_FAULT)
		return incidents_find_plan(data, lead) == plan;
	return fault->group == lead->group &&
	    plan_of_fault(data, fault->id) == plan;
}

static void
add_outages(const struct ui_data *data, const struct lookup *entries,
    struct ui_list *list)
{
	for (uint32_t i = 0; i < data->serving.count; i++) {
		const struct model_summary *served = &data->serving.models[i];
		int64_t incident;

		/* Failed requests are described in their fault's entry. */
		if (served_severity(served) == DROVER_SEVERITY_INFO ||
		    (!served_is_unavailable(served) &&
		    !served_is_stalled(served)))
			continue;
		incident = incidents_find_for_model(data, served);
		if (incident == 0 ||
		    lookup_find(entries, (uint64_t)incident) == LOOKUP_NONE)
			add_item(list, OVERVIEW_OUTAGE, i, served->key);
	}
}

void
overview_attention_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	struct quorum quorum = quorum_of(data);
	bool lost = quorum_is_lost(&quorum);
	const struct drover_request_row *delayed = hurdles_find_delayed(data);
	struct lookup entries = {0};

	if (!ui->replay.active && (cluster_is_stale(data) ||
	    data->liveness == DROVER_WRITER_CLOSED))
		add_item(list, OVERVIEW_STALE, 0, 0);
	if (lost)
		add_item(list, OVERVIEW_QUORUM, 0, 0);
	(void)lookup_begin(&entries, data->table[DROVER_TABLE_FAULT].slots);
	add_faults(data, lost, &entries, list);
	add_outages(data, &entries, list);
	ROW_EACH(process, data, process)
		if (process_is_ill(data, process))
			add_item(list, OVERVIEW_PROCESS, data_slot(data,
			    DROVER_TABLE_PROCESS, process), text_hash(
			    data_node_hash(process->node), process->name));
	ROW_EACH(plan, data, plan) {
		if (!plan_waits(plan) && plan->state !=
		    DROVER_PLAN_STATE_APPROVED)
			continue;
		if (!is_offered(data, plan, &entries, list))
			add_item(list, OVERVIEW_PLAN, data_slot(data,
			    DROVER_TABLE_PLAN, plan), (uint64_t)plan->id);
	}
	if (delayed != NULL)
		add_item(list, OVERVIEW_DELAY, data_slot(data,
		    DROVER_TABLE_REQUEST, delayed), 0);
	lookup_release(&entries);
	sort_items(data, list);
	overview_groups_open(data, ui, list);
}
