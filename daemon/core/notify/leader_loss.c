/*
 * Reports the loss of the leader, which cannot be a fault in the shared state.
 * A node sends this by itself, through its own outlets.
 */
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <drover/enums.h>

#include "core/notify/notifier.h"
#include "lib/file.h"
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
get_path(const struct outlet *outlet, char path[PATH_MAX])
{
	str_setf(path, PATH_MAX, "%s/notify-%s.leaderless",
	    outlet->notify->options.state_directory, outlet->name);
	return path;
}

void
leader_loss_load(struct outlet *outlet)
{
	char path[PATH_MAX], line[32];

	if (file_read_text(get_path(outlet, path), 0, line, sizeof(line)) > 0)
		outlet->lost_ms = strtoll(line, NULL, 10);
}

static void
start_loss(struct outlet *outlet)
{
	char path[PATH_MAX], line[32];

	outlet->lost_ms = outlet->notify->nobody.since_ms;
	outlet->unsent = true;
	outlet->released = false;
	outlet->told = (struct notices_told){ .reported_ms = 0 };
	str_fmt(line, sizeof(line), "%" PRId64, outlet->lost_ms);
	(void)file_replace(get_path(outlet, path), 0600,
	    &(struct file_piece){ line, strlen(line) }, 1, 0);
}

static void
forget_loss(struct outlet *outlet)
{
	char path[PATH_MAX];

	outlet->lost_ms = 0;
	(void)unlink(get_path(outlet, path));
}

/* A node without the log learns of the loss only from the members. */
void
leader_loss_update(struct notifier *notify, const struct notify_nobody *nobody)
{
	const struct peers_node *peer;
	bool linked = false;

	if (nobody->led != notify->nobody.led)
		notify->changed_ms = notifier_wall_ms();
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
	    !outlet->released;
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
	char path[PATH_MAX];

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
		(void)unlink(get_path(outlet, path));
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
	    fnmatch(entry->class, "quorum.lost", 0) == 0) &&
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
	    !offers_is_plain(notify, options->node) &&
	    (shared_leads(options->shared) ||
	    peers_find(options->peers, options->leader) == NULL ||
	    peers_find(options->peers, options->leader)->about.level >=
	    FEATURE_GROUPS);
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

	if (outlet->unsent && nobody->led)
		withdraw_loss(outlet);
	if (outlet->spawn != NULL ||
	    uv_now(notify->options.loop) < outlet->retry.next_ms)
		return;
	if (is_loss_due(outlet))
		start_loss(outlet);
	if (outlet->lost_ms == 0 || (nobody->led && awaits_release(outlet)))
		return;
	notice.since_ms = outlet->lost_ms;
	str_fmt(text, sizeof(text), "%s%s%s cannot reach a leader",
	    nobody->since_ms != 0 ? nobody->text : "",
	    nobody->since_ms != 0 ? "; " : "", CLIP(notice.node, 64));
	if (nobody->led || told->over) {
		notice.kind = NOTICE_OVER;
		str_fmt(text, sizeof(text), "%s can reach a leader again",
		    CLIP(notice.node, 64));
		notice.end_ms = nobody->led ? notify->changed_ms :
		    told->reported_ms;
	}
	notice.refresh = nobody->led ? told->over :
	    told->reported_ms != 0 || nobody->since_ms == 0;
	if (notice.refresh &&
	    !notices_need_refresh(outlet->entry, told, notice.sent_ms))
		return;
	/* The receiver may become reachable just before the leader does. */
	if (outlet->unsent)
		notice.pause_ms = REJOIN_MS;
	outlet->sent = notice;
	outlet->spawn = outlets_run(outlet, &notice, on_delivered, problem);
	if (outlet->spawn == NULL)
		finish_delivery(outlet, problem);
}
