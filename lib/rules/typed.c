#include "rules/typed.h"

#include "lib/str.h"
#include "rules/applying.h"
#include "text/fault_text.h"
#include "text/stored/legacy_text.h"
#include "text/stored/stored_text.h"

/* This is hashed, so rewording it needs a feature level. */
#define NOT_REPAIRED	"; not repaired: "

bool
typed_is_enabled(const struct cluster_state *state)
{
	return state_meta(state)->feature_level >= FEATURE_TYPED;
}

bool
typed_is_argument(unsigned int number)
{
	return number >= ARGUMENT_ABSENCE && number <= ARGUMENT_NOTICE_SEVERITY;
}

/*
 * Test the entry and not the level, because an entry that was proposed just
 * before the level rose is applied after it.
 */
static bool
is_legacy(const struct entry *entry)
{
	size_t i;

	for (i = 0; i < entry->argument_count; i++)
		if (typed_is_argument(entry->arguments[i].number))
			return false;
	return true;
}

/* Nodes. */

void
typed_add_absence(struct entry *entry, const struct absence *absence)
{
	(void)entry_add_number(entry, ARGUMENT_ABSENCE, absence->kind);
	(void)entry_add_text(entry, ARGUMENT_WAKE_ADDRESS,
	    absence->wake_address);
	(void)entry_add_number(entry, ARGUMENT_SILENT_MS, absence->silent_ms);
	(void)entry_add_number(entry, ARGUMENT_SILENT_OFFSET,
	    absence->silent_offset);
	(void)entry_add_number(entry, ARGUMENT_SILENT_BYTES,
	    absence->silent_bytes);
}

struct absence
typed_entry_absence(const struct entry *entry)
{
	struct absence absence = {
		.kind = (enum absence_kind)entry_number(entry, ARGUMENT_ABSENCE,
		    ABSENCE_NONE),
		.silent_ms = entry_number(entry, ARGUMENT_SILENT_MS, 0),
		.silent_offset = entry_number(entry, ARGUMENT_SILENT_OFFSET, 0),
		.silent_bytes = entry_number(entry, ARGUMENT_SILENT_BYTES, 0),
	};

	if (is_legacy(entry))
		return legacy_parse_absence(entry_text(entry, ARGUMENT_REASON));
	put_text(absence.wake_address,
	    entry_text(entry, ARGUMENT_WAKE_ADDRESS));
	return absence;
}

void
typed_set_absence(struct row_node *node, const char *reason,
    const struct absence *absence)
{
	str_set(node->state_reason, sizeof(node->state_reason), reason);
	node->absence = absence->kind;
	put_text(node->wake_address, absence->wake_address);
	node->silent_ms = absence->silent_ms;
	node->silent_offset = absence->silent_offset;
	node->silent_bytes = absence->silent_bytes;
}

struct absence
typed_get_absence(const struct row_node *node)
{
	struct absence absence = {
		.kind = (enum absence_kind)node->absence,
		.silent_ms = node->silent_ms,
		.silent_offset = node->silent_offset,
		.silent_bytes = node->silent_bytes,
	};

	put_text(absence.wake_address, node->wake_address);
	return absence;
}

static void
upgrade_node(struct row_node *node)
{
	struct absence absence = legacy_parse_absence(node->state_reason);
	char reason[sizeof(node->state_reason)];

	memcpy(reason, node->state_reason, sizeof(reason));
	typed_set_absence(node, reason, &absence);
}

/* Faults and predictions. */

void
typed_add_fault_text(struct entry *entry, const char *symptom,
    const char *repair_note)
{
	(void)entry_add_text(entry, ARGUMENT_TEXT, symptom);
	(void)entry_add_text(entry, ARGUMENT_REPAIR_NOTE, repair_note);
}

static void
upgrade_fault(struct row_fault *fault)
{
	size_t symptom_bytes;

	put_text(fault->repair_note,
	    legacy_parse_fault(fault->text, &symptom_bytes));
	fault->note_bytes = (int64_t)(strlen(fault->text) - symptom_bytes);
}

void
typed_set_fault_text(struct row_fault *fault, const struct entry *entry)
{
	const char *text = entry_text(entry, ARGUMENT_TEXT);

	if (is_legacy(entry)) {
		put_text(fault->text, text);
		upgrade_fault(fault);
		return;
	}
	put_text(fault->repair_note, entry_text(entry, ARGUMENT_REPAIR_NOTE));
	fault->note_bytes = (int64_t)fault_text_join(fault->text,
	    sizeof(fault->text), text, NOT_REPAIRED, fault->repair_note);
}

static void
upgrade_prediction(struct row_prediction *prediction)
{
	struct measurements set = legacy_parse_forecast(prediction->text);

	prediction->unproven = legacy_is_unproven(prediction->text);
	(void)measurements_encode(&set, prediction->measurements);
}

void
typed_set_prediction(struct row_prediction *prediction,
    const struct entry *entry)
{
	put_text(prediction->text, entry_text(entry, ARGUMENT_TEXT));
	if (is_legacy(entry)) {
		upgrade_prediction(prediction);
		return;
	}
	prediction->unproven = entry_number(entry, ARGUMENT_UNPROVEN, 0);
	put_text(prediction->measurements,
	    entry_text(entry, ARGUMENT_MEASUREMENTS));
}

/* Plans. */

void
typed_add_series(struct entry *entry, const struct plan_series *series)
{
	(void)entry_add_number(entry, ARGUMENT_SERIES_ID, series->id);
	(void)entry_add_text(entry, ARGUMENT_SERIES_MODEL, series->model);
	(void)entry_add_text(entry, ARGUMENT_SERIES_VERSION, series->version);
	(void)entry_add_number(entry, ARGUMENT_SERIES_TOLERANCE,
	    series->tolerance);
	(void)entry_add_text(entry, ARGUMENT_SERIES_REST, series->rest);
}

void
typed_get_series(const struct row_plan *plan, struct plan_series *series)
{
	series->id = plan->series_id;
	put_text(series->model, plan->series_model);
	put_text(series->version, plan->series_version);
	series->tolerance = plan->series_tolerance;
	put_text(series->rest, plan->series_rest);
}

static void
upgrade_why(struct row_plan *plan)
{
	struct measurements set = legacy_parse_why(plan->why);
	struct plan_series series;

	(void)measurements_encode(&set, plan->measurements);
	legacy_parse_series(plan->why, &series);
	plan->series_id = series.id;
	put_text(plan->series_model, series.model);
	put_text(plan->series_version, series.version);
	plan->series_tolerance = series.tolerance;
	put_text(plan->series_rest, series.rest);
}

void
typed_set_why(struct row_plan *plan, const struct entry *entry)
{
	put_text(plan->why, entry_text(entry, ARGUMENT_WHY));
	if (is_legacy(entry)) {
		upgrade_why(plan);
		return;
	}
	put_text(plan->measurements, entry_text(entry, ARGUMENT_MEASUREMENTS));
	plan->series_id = entry_number(entry, ARGUMENT_SERIES_ID, 0);
	put_text(plan->series_model, entry_text(entry, ARGUMENT_SERIES_MODEL));
	put_text(plan->series_version,
	    entry_text(entry, ARGUMENT_SERIES_VERSION));
	plan->series_tolerance = entry_number(entry,
	    ARGUMENT_SERIES_TOLERANCE, 0);
	put_text(plan->series_rest, entry_text(entry, ARGUMENT_SERIES_REST));
}

static void
upgrade_end_reason(struct row_plan *plan)
{
	plan->end_code = legacy_is_withdrawn(plan->end_reason) ?
	    PLAN_END_WITHDRAWN : PLAN_END_NONE;
}

static const char *
end_label(const struct row_plan *plan)
{
	return plan->end_code == PLAN_END_WITHDRAWN ? LEGACY_WITHDRAWN : "";
}

void
typed_set_end_reason(struct row_plan *plan, const struct cluster_state *state,
    const struct entry *entry, const char *reason)
{
	bool by_leader = entry->kind == ENTRY_PLAN_ROLLBACK &&
	    entry->caller.via == VIA_SYSTEM;

	plan->end_code = entry_number(entry, ARGUMENT_END_CODE, PLAN_END_NONE);
	stored_format(plan->end_reason, sizeof(plan->end_reason), "%s%s",
	    plan->end_code == PLAN_END_HALTED ? LEGACY_HALTED : end_label(plan),
	    reason);
	/* Older members also parse the words of an operator or of a hook. */
	if (is_legacy(entry) && (by_leader || !typed_is_enabled(state)))
		upgrade_end_reason(plan);
}

const char *
typed_get_end_detail(const struct row_plan *plan)
{
	return plan->end_reason + strlen(end_label(plan));
}

bool
typed_explains_guard(const struct entry *entry, const struct guard_kind *guard)
{
	if (is_legacy(entry))
		return legacy_explains_guard(entry_text(entry, ARGUMENT_TEXT),
		    guard->id);
	return entry_number(entry, ARGUMENT_GUARD, 0) == guard->number;
}

/* Steps. */

static const char *
operation_name(const struct row_step *step)
{
	const struct operation *operation = operation_find(step->operation);

	return operation == NULL ? "" : operation->name;
}

static void
copy_input(struct row_step *step, const struct step_input *input)
{
	put_text(step->operand, input->operand);
	step->flags = input->flags;
	step->number = input->number;
}

void
step_set_input(struct row_step *step, const char *operand, int64_t flags,
    int64_t number)
{
	struct step_input input = { .flags = flags, .number = number };

	str_set(input.operand, sizeof(input.operand), operand);
	copy_input(step, &input);
	legacy_format_argument(step->argument, sizeof(step->argument),
	    operation_name(step), &input);
}

struct step_input
step_get_input(const struct row_step *step)
{
	struct step_input input = { .flags = step->flags,
		.number = step->number };

	put_text(input.operand, step->operand);
	/* A row that was parsed from its argument has no separate digest. */
	if (strcmp(step->operand, step->argument) == 0)
		legacy_parse_offer(operation_name(step), &input);
	return input;
}

static void
upgrade_argument(struct row_step *step)
{
	struct step_input input = legacy_parse_argument(operation_name(step),
	    step->argument);

	copy_input(step, &input);
}

static void
upgrade_result(struct row_step *step)
{
	struct measurements set = legacy_parse_result(operation_name(step),
	    step->result);

	(void)measurements_encode(&set, step->measurements);
}

void
typed_set_result(struct row_step *step, const struct entry *entry,
    const char *result)
{
	str_set(step->result, sizeof(step->result), result);
	put_text(step->measurements, entry_text(entry, ARGUMENT_MEASUREMENTS));
	if (entry->kind == ENTRY_STEP_RESULT && is_legacy(entry))
		upgrade_result(step);
}

/* Notifications. */

void
typed_add_delivery(struct entry *entry, const struct notice_delivery *delivery)
{
	(void)entry_add_number(entry, ARGUMENT_NOTICE_KIND, delivery->kind);
	(void)entry_add_text(entry, ARGUMENT_NOTICE_RECEIVER,
	    delivery->receiver);
	(void)entry_add_number(entry, ARGUMENT_NOTICE_PLAN, delivery->plan);
	if (delivery->severity >= 0)
		(void)entry_add_number(entry, ARGUMENT_NOTICE_SEVERITY,
		    delivery->severity);
}

struct notice_delivery
typed_get_delivery(const struct row_audit *row)
{
	struct notice_delivery delivery = {
		.kind = (enum delivery_kind)row->notice_kind,
		.plan = row->notice_plan,
		.severity = row->notice_severity,
	};

	put_text(delivery.receiver, row->notice_receiver);
	return delivery;
}

static void
upgrade_audit(struct row_audit *row)
{
	struct notice_delivery delivery = { .kind = DELIVERY_NONE };

	if (strcmp(row->verb, kind_find(ENTRY_NOTICE_SENT)->name) == 0)
		delivery = legacy_parse_delivery(row->new);
	row->notice_kind = delivery.kind;
	put_text(row->notice_receiver, delivery.receiver);
	row->notice_plan = delivery.plan;
	row->notice_severity = delivery.severity;
}

void
typed_set_delivery(struct row_audit *row, const struct entry *entry)
{
	if (is_legacy(entry)) {
		upgrade_audit(row);
		return;
	}
	row->notice_kind = entry_number(entry, ARGUMENT_NOTICE_KIND, 0);
	put_text(row->notice_receiver,
	    entry_text(entry, ARGUMENT_NOTICE_RECEIVER));
	row->notice_plan = entry_number(entry, ARGUMENT_NOTICE_PLAN, 0);
	row->notice_severity = entry_number(entry, ARGUMENT_NOTICE_SEVERITY,
	    -1);
}

void
typed_upgrade_row(enum row_table table, void *row)
{
	if (row_is_typed(table, row))
		return;
	switch (table) {
	case ROW_TABLE_NODE:
		upgrade_node(row);
		break;
	case ROW_TABLE_FAULT:
		upgrade_fault(row);
		break;
	case ROW_TABLE_PREDICTION:
		upgrade_prediction(row);
		break;
	case ROW_TABLE_PLAN:
		upgrade_why(row);
		upgrade_end_reason(row);
		break;
	case ROW_TABLE_STEP:
		upgrade_argument(row);
		upgrade_result(row);
		break;
	case ROW_TABLE_AUDIT:
		upgrade_audit(row);
		break;
	default:
		break;
	}
}
