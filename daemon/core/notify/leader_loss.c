/*
 * Reports the loss of the leader, which cannot be a fault in the shared state.
 * A node sends this by itself, through its own outlets.  If it is the only
 * voter and cannot write the log, it reports state.unwritable instead.
 */
#include <fnmatch.h>
#include <string.h>

#include <drover/enums.h>

#include "core/notify/notifier.h"
#include "detect/fault.h"
#include "lib/clock_step.h"
#include "lib/str.h"

#define LOSS_CLASS	"leader.none"
/* Time that a node needs to find the leader once its network is back. */
#define REJOIN_MS	12000
/* An election takes a second or two, and may fail once. */
#define ELECTION_MS	10000
/* The end is reported without the leader's release after this long. */
#define RELEASE_MS	90000

/*
 * The loss of the leader cannot be written to the audit log.  A file holds its
 * start time instead, so that its end is reported even after a restart.
 */
static const char *
get_file_name(const struct outlet *outlet, char name[64])
{
	str_setf(name, 64, "notify-%s.%s", outlet->name,
	    outlet->unwritable ? "unwritable" : "leaderless");
	return name;
}

void
leader_loss_load(struct outlet *outlet)
{
	json_t *start;
	char name[64];

	for (int i = 0; i < 2 && outlet->lost_ms == 0; i++) {
		outlet->unwritable = i == 0;
		start = spare_file_load(&outlet->notify->place,
		    get_file_name(outlet, name));
		outlet->lost_ms = json_integer_value(start);
		json_decref(start);
	}
}

/* Store the start time, or remove the file if "start" is NULL. */
static void
save_loss(const struct outlet *outlet, json_t *start)
{
	char name[64];

	spare_file_save(&outlet->notify->place, get_file_name(outlet, name),
	    start);
}

static void
start_loss(struct outlet *outlet)
{
	outlet->lost_ms = outlet->notify->nobody.since_ms;
	outlet->unwritable = outlet->notify->nobody.is_local;
	outlet->unsent = true;
	outlet->released = false;
	outlet->told = (struct notices_told){ .reported_ms = 0 };
	save_loss(outlet, json_integer(outlet->lost_ms));
}

static void
forget_loss(struct outlet *outlet)
{
	outlet->lost_ms = 0;
	save_loss(outlet, NULL);
}

/* PagerDuty's key contains the start, which must therefore not move. */
static void
follow_clock(struct notifier *notify)
{
	int64_t offset_ms = clock_step_get_offset_ns() / NS_PER_MS;
	int64_t step_ms = clock_step_rebase_ms(0, offset_ms,
	    notify->clock_offset_ms);

	notify->clock_offset_ms = offset_ms;
	notify->changed_ms += step_ms;
	if (notify->leaderless_ms != 0)
		notify->leaderless_ms += step_ms;
	for (size_t i = 0; step_ms != 0 && i < NOTIFIER_OUTLETS; i++) {
		struct outlet *outlet = &notify->outlets[i];

		if (outlet->lost_ms == 0 || outlet->told.over ||
		    outlet->entry->form == CONFIG_NOTIFY_PAGERDUTY)
			continue;
		outlet->lost_ms += step_ms;
		save_loss(outlet, json_integer(outlet->lost_ms));
	}
}

/* A node without the log learns of the loss only from the members. */
void
leader_loss_update(struct notifier *notify, const struct notify_nobody *nobody)
{
	const struct peers_node *peer;
	bool linked = false;

	follow_clock(notify);
	if (nobody->led != notify->nobody.led)
		notify->changed_ms = notifier_wall_ms();
	if (!nobody->led && notify->nobody.led)
		notify->leaderless_ms = notify->changed_ms;
	notify->nobody = *nobody;
	if (nobody->led || nobody->since_ms != 0 ||
	    shared_current(notify->options.shared) != NULL ||
	    notifier_wall_ms() - notify->changed_ms < ELECTION_MS)
		return;
	PEERS_EACH(peer, notify->options.peers)
		linked |= peer->linked;
	if (!linked)
		return;
	notify->nobody.since_ms = notify->changed_ms;
	str_clip(notify->nobody.text, sizeof(notify->nobody.text),
	    "the reachable members have no leader");
}

bool
leader_loss_is_open(const struct outlet *outlet)
{
	return outlet->lost_ms != 0 && !outlet->unsent && !outlet->told.over &&
	    !outlet->released && !outlet->unwritable;
}

void
leader_loss_release(struct outlet *outlet, bool silent)
{
	if (!leader_loss_is_open(outlet))
		return;
	outlet->released = true;
	if (silent)
		forget_loss(outlet);
}

static void
finish_delivery(struct outlet *outlet, const char *problem)
{
	const struct fault_notice *sent = &outlet->sent;

	notifier_note_result(outlet->notify, outlet->name, &outlet->retry,
	    problem);
	if (problem[0] != '\0') {
		notifier_back_off(outlet->notify, outlet->entry,
		    &outlet->retry);
		return;
	}
	outlet->unsent = false;
	outlet->told.refreshed_ms = sent->sent_ms;
	outlet->told.over = sent->kind == NOTICE_OVER;
	if (!sent->refresh)
		outlet->told.reported_ms = sent->sent_ms;
	if (outlet->told.over)
		save_loss(outlet, NULL);
}

static void
on_delivered(void *context, int status, const char *said)
{
	struct outlet *outlet = context;
	struct notifier *notify = outlet->notify;
	char problem[SPAWN_SAID_BYTES];

	outlet->spawn = NULL;
	/* A reload may have replaced the entry, or removed the outlet. */
	outlets_sync(notify);
	if (outlet->lost_ms != 0)
		finish_delivery(outlet,
		    outlets_get_problem(outlet, status, said, problem));
}

/*
 * Drop an undelivered report of a missing leader once a leader is known.  A
 * node that could reach neither the leader nor the receiver was itself cut off,
 * which the leader has reported.  PagerDuty still gets the end, because an
 * attempt that seemed to fail may have opened an incident.
 */
static void
withdraw_loss(struct outlet *outlet)
{
	spawn_kill(outlet->spawn);
	outlet->spawn = NULL;
	outlet->retry = (struct notifier_retry){ .next_ms = 0 };
	outlet->unsent = false;
	if (outlet->entry->form != CONFIG_NOTIFY_PAGERDUTY)
		forget_loss(outlet);
}

/* This also reports quorum.lost, which cannot be written to the log. */
static bool
is_loss_due(const struct outlet *outlet)
{
	const struct config_notify_entry *entry = outlet->entry;
	int64_t since_ms = outlet->notify->nobody.since_ms;

	return (outlet->lost_ms == 0 || outlet->told.over) && since_ms != 0 &&
	    entry->form != CONFIG_NOTIFY_HEARTBEAT &&
	    (fnmatch(entry->class, LOSS_CLASS, 0) == 0 ||
	    fnmatch(entry->class, "quorum.lost", 0) == 0 ||
	    (outlet->notify->nobody.is_local &&
	    fnmatch(entry->class, "state.unwritable", 0) == 0)) &&
	    notifier_wall_ms() - since_ms >= (int64_t)entry->delay_ms &&
	    reporter_is_chosen(outlet);
}

/* The leader may report its return together with the faults that it finds. */
static bool
awaits_release(const struct outlet *outlet)
{
	const struct notifier *notify = outlet->notify;
	const struct notify_options *options = &notify->options;

	return leader_loss_is_open(outlet) &&
	    notices_are_grouped(outlet->entry) &&
	    notifier_wall_ms() - notify->changed_ms < RELEASE_MS &&
	    !offers_is_plain(notify, options->node);
}

static void
describe_loss(const struct outlet *outlet, struct fault_notice *notice,
    char *text, size_t size)
{
	const struct fault_kind *kind = fault_kind_find(FAULT_STATE_UNWRITABLE);
	const struct notify_nobody *nobody = &outlet->notify->nobody;
	const char *ability = outlet->unwritable ? "write its state" :
	    "reach a leader";

	if (outlet->unwritable) {
		notice->class = kind->name;
		notice->target = notice->node;
		notice->page = kind->page;
	}
	if (notice->kind == NOTICE_OVER) {
		str_fmt(text, size, "%s can %s again", notice->node, ability);
	} else if (nobody->since_ms == 0) {
		str_fmt(text, size, "%s cannot %s", notice->node, ability);
	} else {
		str_clip(text, size, nobody->text);
		notice->symptom_bytes = (int64_t)strlen(text);
		if (!outlet->unwritable)
			str_add(text, size, "; %s cannot %s", notice->node,
			    ability);
	}
}

void
leader_loss_poll(struct outlet *outlet)
{
	const struct notifier *notify = outlet->notify;
	const struct notify_nobody *nobody = &notify->nobody;
	const struct notices_told *told = &outlet->told;
	char text[NOTIFY_TEXT_BYTES + 96], problem[SPAWN_SAID_BYTES];
	struct fault_notice notice = { .kind = NOTICE_OPEN, .cluster = "",
		.class = LOSS_CLASS, .severity = DROVER_SEVERITY_CRITICAL,
		.previous = DROVER_SEVERITY_CRITICAL,
		.node = notify->options.node, .target = "the cluster",
		.device = "", .strategy = "", .page = "drover-quorum-lost",
		.text = text, .sent_ms = notifier_wall_ms() };

	if (outlet->unsent && nobody->led &&
	    (!outlet->unwritable || outlet->spawn == NULL))
		withdraw_loss(outlet);
	if (outlet->spawn != NULL ||
	    uv_now(notify->options.loop) < outlet->retry.next_ms)
		return;
	if (is_loss_due(outlet))
		start_loss(outlet);
	if (outlet->lost_ms == 0 || (nobody->led && awaits_release(outlet)))
		return;
	notice.since_ms = outlet->lost_ms;
	if (nobody->led || told->over) {
		notice.kind = NOTICE_OVER;
		notice.end_ms = nobody->led ? notify->changed_ms :
		    told->reported_ms;
	}
	describe_loss(outlet, &notice, text, sizeof(text));
	notice.refresh = nobody->led ? told->over :
	    told->reported_ms != 0 || nobody->since_ms == 0;
	if (notice.refresh &&
	    !notices_need_refresh(outlet->entry, told, notice.sent_ms))
		return;
	/* The receiver may become reachable just before the leader does. */
	if (outlet->unsent && !outlet->unwritable)
		notice.pause_ms = REJOIN_MS;
	outlet->sent = notice;
	outlet->spawn = outlets_run(outlet, &notice, on_delivered, problem);
	if (outlet->spawn == NULL)
		finish_delivery(outlet, problem);
}
