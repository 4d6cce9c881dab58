/*
 * Notifies this node's local faults through its own outlets.  notices.c makes
 * the decisions, as it does on the leader, from a state that has only those
 * faults.  A file takes the place of the audit log.
 */
#include <time.h>

#include "config/hours.h"
#include "core/faults/local_faults.h"
#include "core/notify/notices_parts.h"
#include "core/notify/notifier.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/vec.h"
#include "rules/fault.h"

/* The leader reports a fault within this time after the receiver's delay. */
#define REPORTED_MS	policy_time(120000)
/* More holders than this take turns, one in each interval. */
#define FEW_HOLDERS	3
#define TURN_MS		policy_time(60000)

static const char *
get_file_name(const struct outlet *outlet, char name[64])
{
	str_setf(name, 64, "notify-%s.local", outlet->name);
	return name;
}

static void
save_records(const struct outlet *outlet)
{
	const struct notices *notices = &outlet->local.notices;
	const struct notices_told *told = notices->reported;
	json_t *list = json_array();
	char name[64];

	for (size_t i = 0; i < notices->count; i++, told++)
		if (notices_is_firing(told) || told->tried)
			json_array_append_new(list, json_pack("{s:I, s:I, s:I, "
			    "s:i, s:b}", "fault", (json_int_t)told->fault,
			    "incident", (json_int_t)told->incident,
			    "reported_ms", (json_int_t)(told->over ? 0 :
			    told->reported_ms), "severity", (int)told->severity,
			    "grouped", told->grouped));
	spare_file_save(&outlet->notify->place, get_file_name(outlet, name),
	    list);
}

void
local_alerts_load(struct outlet *outlet)
{
	struct notices *notices = &outlet->local.notices;
	struct notices_told *told;
	json_t *list, *record;
	char name[64];
	size_t i;

	list = spare_file_load(&outlet->notify->place,
	    get_file_name(outlet, name));
	json_array_foreach(list, i, record) {
		told = vec_append(&notices->reported, &notices->count,
		    &notices->capacity);
		if (told == NULL)
			break;
		*told = (struct notices_told){
			.fault = json_get_integer(record, "fault"),
			.incident = json_get_integer(record, "incident"),
			.reported_ms = json_get_integer(record, "reported_ms"),
			.severity = MIN((unsigned int)json_get_integer(record,
			    "severity"), DROVER_SEVERITY_CRITICAL),
			.grouped = json_get_flag(record, "grouped") };
		told->tried = told->pending = told->reported_ms == 0;
	}
	json_decref(list);
}

static int
get_minute(int64_t wall_ms)
{
	time_t when = wall_ms / MS_PER_S;
	struct tm local = { 0 };

	(void)localtime_r(&when, &local);
	return local.tm_hour * 60 + local.tm_min;
}

/*
 * Return true if the leader has dealt with a logged fault, and will report its
 * end.  Without a record, assume so if nothing can have postponed the report.
 */
static bool
is_left_to_leader(const struct outlet *outlet, const struct local_fault *fault)
{
	const struct local_faults *local = outlet->notify->options.local;
	struct notices_told told = { .fault = fault->logged };
	int64_t due_ms = fault->row.first_wall_ms +
	    (int64_t)outlet->entry->delay_ms + REPORTED_MS;
	struct hours quiet;

	if (shared_current(outlet->notify->options.shared) != NULL)
		notifier_load_history(outlet->notify, outlet->name, &told);
	if (told.reported_ms != 0 || told.tried)
		return notices_is_firing(&told);
	return due_ms <= local->input.lost_ms && !fault->was_silenced &&
	    !(local->input.lost_ms - due_ms < DAY_MS &&
	    hours_read(outlet->entry->quiet, &quiet) &&
	    hours_have(&quiet, get_minute(due_ms)));
}

/*
 * The cause of the outage may have hit many nodes, which have no means to group
 * their faults.  They take turns, and a returning leader reports the rest.
 */
static bool
awaits_turn(const struct outlet *outlet, const struct local_fault *fault)
{
	size_t before, holders = reporter_count_holders(outlet, &before);

	return fault->is_early && holders > FEW_HOLDERS &&
	    outlet->notify->options.local->now_ms - fault->row.open_ms <
	    (int64_t)(before + 1) * TURN_MS;
}

/* Return true if the outlet takes charge of the fault, up to its end. */
static bool
takes_fault(const struct outlet *outlet, const struct local_fault *fault)
{
	const struct local_faults *local = outlet->notify->options.local;
	/* The leader knows nothing of a recurrence during the outage. */
	bool is_logged = fault->logged != 0 && fault->row.flaps == 0;

	if (local->input.lost_ms == 0 || fault->row.end_ms != 0 ||
	    !fault->is_seen || (is_logged && local->input.has_leader))
		return false;
	/* Every router sees the loss of the same servers. */
	if (fault->is_remote && !reporter_is_chosen(outlet))
		return false;
	/* Alertmanager ignores repetitions, and ends an alert without them. */
	if (is_logged && outlet->entry->form == CONFIG_NOTIFY_ALERTMANAGER)
		return true;
	return !awaits_turn(outlet, fault) &&
	    (!is_logged || !is_left_to_leader(outlet, fault));
}

/*
 * Check whether the leader has reported the fault again to a person, who needs
 * to hear of its end only once.  A program expects an end for each ID.
 */
static bool
is_taken_over(const struct outlet *outlet, const struct row_fault *fault)
{
	const struct config_notify_entry *entry = outlet->entry;
	const struct cluster_state *state = shared_current(
	    outlet->notify->options.shared);
	const struct row_fault *logged = state == NULL ? NULL :
	    state_fault_of(state, fault->class, fault->target, fault->device);
	struct notices_told told = { .fault = logged != NULL ? logged->id : 0 };

	if (logged != NULL && (entry->mail[0] != '\0' ||
	    entry->form == CONFIG_NOTIFY_SLACK ||
	    entry->form == CONFIG_NOTIFY_NTFY))
		notifier_load_history(outlet->notify, entry->name, &told);
	return notices_is_firing(&told);
}

static bool
add_fault(struct cluster_state *state, struct outlet *outlet,
    const struct local_fault *fault)
{
	const struct local_faults *local = outlet->notify->options.local;
	struct notices_told *told = notices_find(&outlet->local.notices,
	    fault->row.id);
	struct row_fault row = fault->row;

	if (told == NULL)
		return !takes_fault(outlet, fault) ||
		    local_faults_put(state, &row);
	/* A logged fault stays live, which would hold back a flap's end. */
	if (row.end_ms != 0 && local->now_ms - row.end_ms >= FAULT_QUIET_MS)
		row.state = FAULT_STATE_CLOSED;
	if (row.end_ms != 0 || (local->input.lost_ms != 0 && fault->is_seen))
		return local_faults_put(state, &row);
	if (notices_is_firing(told) && !told->grouped &&
	    is_taken_over(outlet, &row))
		told->over = outlet->local.is_dirty = true;
	/* The leader reports it now.  PagerDuty may have an incident anyway. */
	if (local->input.has_leader && fault->is_seen &&
	    !notices_is_firing(told) && (told->tried || !told->covered) &&
	    (!told->tried || outlet->entry->form != CONFIG_NOTIFY_PAGERDUTY)) {
		outlet->local.is_dirty |= told->tried;
		told->tried = false;
		return true;
	}
	/* Only its end, and Alertmanager's refreshes, remain to be sent. */
	row.state = FAULT_STATE_SILENCED;
	return local_faults_put(state, &row);
}

/* Return a new state with the outlet's faults, or NULL if out of memory. */
static struct cluster_state *
build_state(struct outlet *outlet)
{
	const struct local_faults *local = outlet->notify->options.local;
	struct cluster_state *state = state_new();

	if (state == NULL)
		return NULL;
	state_set_meta(state, &(struct state_meta){
	    .feature_level = FEATURE_NEWEST, .cluster_ms = local->now_ms });
	for (size_t i = 0; i < local->count; i++)
		if (!add_fault(state, outlet, &local->list[i])) {
			state_drop(state);
			return NULL;
		}
	return state;
}

static void
finish_delivery(struct outlet *outlet, const char *problem)
{
	struct outlet_local *own = &outlet->local;

	notices_went(&own->notices, &own->sent, problem[0] == '\0',
	    own->composed_ms);
	notifier_note_result(outlet->notify, outlet->name, &own->retry,
	    problem);
	if (problem[0] != '\0')
		notifier_back_off(outlet->notify, outlet->entry, &own->retry);
	else if (!own->sent.refresh)
		save_records(outlet);
}

static void
on_delivered(void *context, int status, const char *said)
{
	struct outlet *outlet = context;
	char problem[SPAWN_SAID_BYTES];

	outlet->local.spawn = NULL;
	/* A reload may have replaced the entry, or removed the outlet. */
	outlets_sync(outlet->notify);
	if (outlet->local.composed_ms != 0)
		finish_delivery(outlet,
		    outlets_get_problem(outlet, status, said, problem));
}

static void
start_delivery(struct outlet *outlet, struct fault_notice *notice)
{
	const struct notify_options *options = &outlet->notify->options;
	char problem[SPAWN_SAID_BYTES];

	notice->cluster = options->cluster;
	notice->sent_ms = notifier_wall_ms();
	outlet->local.sent = *notice;
	outlet->local.composed_ms = options->local->now_ms;
	outlet->local.spawn = outlets_run(outlet, notice, on_delivered,
	    problem);
	if (outlet->local.spawn == NULL)
		finish_delivery(outlet, problem);
}

static void
note_change(void *context, int64_t fault)
{
	struct outlet *outlet = context;

	(void)fault;
	outlet->local.is_dirty = true;
}

void
local_alerts_poll(struct outlet *outlet)
{
	const struct notify_options *options = &outlet->notify->options;
	struct outlet_local *own = &outlet->local;
	struct fault_groups groups;
	struct notices_now now = { .entry = outlet->entry, .groups = &groups,
		.published = options->local->published, .context = outlet,
		.now_ms = options->local->now_ms, .stops = options->stops,
		.record_pending = note_change, .record_over = note_change };
	struct cluster_state *state;
	struct fault_notice notice;
	bool due;

	if (options->local->count + own->notices.count == 0 ||
	    now.now_ms == 0 || own->spawn != NULL ||
	    outlet->entry->form == CONFIG_NOTIFY_HEARTBEAT ||
	    (state = build_state(outlet)) == NULL)
		return;
	now.state = state;
	now.minute = get_minute(options->local->input.wall_ms);
	(void)fault_groups_build(&groups, state);
	due = notices_next(&own->notices, &now, &notice);
	/* Save first, so that a crash cannot leave an alert open. */
	if (own->is_dirty)
		save_records(outlet);
	own->is_dirty = false;
	if (due && uv_now(options->loop) >= own->retry.next_ms)
		start_delivery(outlet, &notice);
	fault_groups_free(&groups);
	state_drop(state);
}
