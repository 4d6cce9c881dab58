/* The public interface of the shared state: queries, proposals and previews. */
#include "core/state/shared_marks.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/state/refusals.h"
#include "detect/alarm.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "rules/kind.h"

/* Maximum age of the last contact with the leader: several heartbeats. */
#define CONTACT_MS	2000
/*
 * On a full disk, new faults are refused when this much of the store's reserve
 * is left.  The rest is for the operator's actions and for repairs.
 */
#define REPAIR_BYTES	(STATE_RESERVE_BYTES * 5 / 8)
/* This last part is for the entries that have already been proposed. */
#define PENDING_BYTES	(STATE_RESERVE_BYTES / 4)

struct shared_proposal {
	struct shared	*shared;
	shared_done	*done;
	void		*context;
	/* The entry is drover's own, and "subject" identifies it. */
	bool		 own;
	uint64_t	 subject;
};

int
shared_start(struct shared *shared)
{
	if (shared->applied_sink == NULL)
		shared->applied_sink = shared->sink;
	shared->why = REPLY_STARTING;
	shared->news_ms = SHARED_NEWS_MS;
	shared->staged = calloc(1, sizeof(*shared->staged));
	shared->refusals = calloc(1, sizeof(*shared->refusals));
	if (shared->staged == NULL || shared->refusals == NULL)
		return -ENOMEM;
	shared->audit = calloc(2, SHARED_AUDIT_ROWS * sizeof(*shared->audit));
	if (shared->audit == NULL)
		return -ENOMEM;
	shared->staged->audit = shared->audit + SHARED_AUDIT_ROWS;
	pthread_mutex_init(&shared->background, NULL);
	uv_timer_init(shared->loop, &shared->retry);
	uv_timer_init(shared->loop, &shared->commit);
	shared->retry.data = shared->commit.data = shared;
	return 0;
}

static void
handle_closed(void *context)
{
	struct shared *shared = context;

	shared->consensus = NULL;
	shared->phase = SHARED_CLOSED;
}

void
shared_stop(struct shared *shared)
{
	bool closing = shared->phase == SHARED_OPENING &&
	    shared->consensus != NULL;

	if (shared->audit == NULL)
		return;
	shared_commit(shared);
	uv_close((uv_handle_t *)&shared->commit, NULL);
	uv_close((uv_handle_t *)&shared->retry, NULL);
	shared->phase = SHARED_CLOSING;
	shared->why = REPLY_STARTING;
	if (shared->consensus != NULL && !closing)
		consensus_close(shared->consensus, handle_closed, shared);
}

void
shared_free(struct shared *shared)
{
	state_close(shared->state);
	state_drop(shared->current);
	if (shared->staged != NULL)
		state_drop(shared->staged->current);
	free(shared->staged);
	free(shared->refusals);
	changes_free(&shared->changes);
	free(shared->audit);
	memset(shared, 0, sizeof(*shared));
}

const struct cluster_state *
shared_readable(const struct shared *shared, enum reply *why,
    const char **detail)
{
	bool is_partial = shared->phase == SHARED_READY && shared->catching_up;

	if (shared->phase == SHARED_READY && !is_partial)
		return shared->current;
	if (why != NULL)
		*why = is_partial ? REPLY_STARTING : shared->why;
	if (detail != NULL)
		*detail = is_partial ? "still catching up with the leader" :
		    shared->detail;
	return NULL;
}

bool
shared_leads(const struct shared *shared)
{
	struct consensus_status status;

	if (shared->phase != SHARED_READY)
		return false;
	consensus_status(shared->consensus, &status);
	return status.role == CONSENSUS_LEADER;
}

int64_t
shared_time_ms(const struct shared *shared)
{
	const struct state_meta *meta;
	int64_t now;

	if (shared->phase != SHARED_READY)
		return 0;
	meta = state_meta(shared->current);
	now = meta->log_base_ms + consensus_time_ms(shared->consensus);
	return now > meta->cluster_ms ? now : meta->cluster_ms;
}

int64_t
shared_wall_ns(const struct shared *shared, int64_t cluster_ms)
{
	return clock_ns(CLOCK_REALTIME) +
	    (cluster_ms - shared_time_ms(shared)) * 1000000;
}

int64_t
shared_start_wall_ms(const struct shared *shared, int64_t wall_ms,
    int64_t cluster_ms, int64_t end_wall_ms, int64_t end_ms)
{
	struct clock_moment end = { end_wall_ms, end_ms };

	if (shared == NULL || shared->phase != SHARED_READY)
		return wall_ms;
	if (end_ms == 0)
		end = (struct clock_moment){ clock_ms(CLOCK_REALTIME),
			shared_time_ms(shared) };
	return clock_steps_restate_ms(&shared->watched.steps,
	    (struct clock_moment){ wall_ms, cluster_ms }, end);
}

void
shared_restate(const struct shared *shared, enum row_table table, void *row)
{
	struct row_prediction *prediction = row;
	struct row_fault *fault = row;
	struct row_plan *plan = row;

	if (table == ROW_TABLE_FAULT) {
		fault->first_wall_ms = shared_start_wall_ms(shared,
		    fault->first_wall_ms, fault->first_ms, fault->end_wall_ms,
		    fault->end_ms);
		fault->since_wall_ms = shared_start_wall_ms(shared,
		    fault->since_wall_ms, fault->since_ms, fault->end_wall_ms,
		    fault->end_ms);
	} else if (table == ROW_TABLE_PLAN) {
		plan->proposed_wall_ms = shared_start_wall_ms(shared,
		    plan->proposed_wall_ms, plan->proposed_ms,
		    plan->end_wall_ms, plan->end_ms);
	} else if (table == ROW_TABLE_PREDICTION) {
		prediction->made_wall_ms = shared_start_wall_ms(shared,
		    prediction->made_wall_ms, prediction->made_ms,
		    prediction->settled_wall_ms, prediction->settled_ms);
	}
}

int64_t
shared_applied(const struct shared *shared)
{
	return shared->phase == SHARED_READY ?
	    state_meta(shared->current)->applied_index : 0;
}

const struct row_audit *
shared_audit(const struct shared *shared, uint64_t i)
{
	if (i >= shared->audit_count)
		return NULL;
	return &shared->audit[shared->audit_order[shared->audit_count - 1 - i]];
}

/*
 * Renew the store's reserve, and check that it has the given size.  A leader
 * with other voters must not block them by refusing entries.  If it cannot
 * store one, it exits, and then waits for free space without opening the log.
 */
static bool
has_reserve(struct shared *shared, int64_t bytes)
{
	return state_reserve(shared->state) >= bytes || shared->others;
}

static void
watch_disk(struct shared *shared, bool starved)
{
	if (starved == shared->starved)
		return;
	shared->starved = starved;
	if (starved)
		event_emit(shared->sink, EVENT_LOG_FULL, "log",
		    "no space for log entries in %s",
		    CLIP(shared->directory, 60));
	else
		event_emit(shared->sink, EVENT_LOG_RELIEVED, "log",
		    "disk space is available for log entries again");
}

void
shared_report_expired_hold(struct shared *shared, const struct row_hold *hold)
{
	char object[48];

	str_fmt(object, sizeof(object), "hold/%" PRId64, hold->id);
	event_emit(shared->applied_sink, EVENT_HOLD_END, object,
	    "expired: %s by %s", CLIP(hold->scope, 30), CLIP(hold->who, 30));
}

/*
 * Emit events for expired holds.  No entry is applied when a hold expires; its
 * row remains until the next hold is added.  After an absence, cluster time
 * jumps forward with the missed entries, and holds that expired long ago are
 * not reported.
 */
static void
watch_holds(struct shared *shared, const struct consensus_status *status)
{
	int64_t now_ms = shared_time_ms(shared);
	bool was_away = status->missed_index != shared->missed_index;
	const struct row_hold *hold;

	if (status->applied_index >= status->missed_index)
		shared->missed_index = status->missed_index;
	if (shared->catching_up)
		shared->watched.holds_ms = now_ms;
	else if (was_away &&
	    shared->watched.holds_ms < now_ms - shared->news_ms)
		shared->watched.holds_ms = now_ms - shared->news_ms;
	STATE_EACH(hold, shared->current, HOLD)
		if (hold->until_ms > shared->watched.holds_ms &&
		    hold->until_ms <= now_ms)
			shared_report_expired_hold(shared, hold);
	shared->watched.holds_ms = now_ms;
}

/* Record on disk whether other voters have a copy of the log. */
static void
watch_others(struct shared *shared, const struct consensus_status *status)
{
	bool others =
	    status->voters > (status->raft_role == CONSENSUS_SEAT_VOTER);

	/* A node that has not been added yet knows of no voters. */
	if (others == shared->others || status->voters == 0)
		return;
	if (!others)
		mark_clear(shared, MARK_OTHERS);
	/* If the marker cannot be written, the next tick tries again. */
	shared->others = others && mark_set(shared, MARK_OTHERS) == 0;
}

static void
finish_catching_up(void *context, int status)
{
	struct shared *shared = context;

	shared->confirming = false;
	if (status != 0 || !shared->catching_up)
		return;
	shared_is_whole(shared);
	shared_all_changed(shared);
}

/*
 * A follower has caught up when it has applied the commit index that the
 * leader recently reported.  A leader does not know the commit index until an
 * entry of its own term is committed, so it waits for a barrier.
 */
static void
watch_catching_up(struct shared *shared, const struct consensus_status *status)
{
	if (!shared->catching_up || shared->confirming)
		return;
	if (status->role == CONSENSUS_LEADER) {
		shared->confirming = true;
		if (consensus_barrier(shared->consensus, finish_catching_up,
		    shared) != 0)
			shared->confirming = false;
	} else if (status->leader_commit > 0 &&
	    status->contact_ms <= CONTACT_MS &&
	    status->applied_index >= status->leader_commit) {
		finish_catching_up(shared, 0);
	}
}

void
shared_watch(struct shared *shared)
{
	struct consensus_status status;

	if (shared->phase != SHARED_READY)
		return;
	clock_steps_check(&shared->watched.steps, clock_step_get_offset_ns(),
	    shared_time_ms(shared));
	consensus_status(shared->consensus, &status);
	watch_others(shared, &status);
	watch_holds(shared, &status);
	watch_catching_up(shared, &status);
	if (shared->incomplete && status.snapshot_applied > 0)
		shared_log_is_complete(shared);
	watch_disk(shared, !has_reserve(shared, REPAIR_BYTES) ||
	    status.starved);
}

enum drover_severity
shared_severity(const struct shared *shared)
{
	if (shared->phase == SHARED_WAITING || shared->phase == SHARED_FAILED)
		return ALARM_SEVERITY(NO_LOG);
	return shared->starved ? DROVER_SEVERITY_MAJOR : DROVER_SEVERITY_INFO;
}

static void
stamp_entry(const struct shared *shared, struct entry *entry)
{
	entry->version = ENTRY_VERSION;
	entry->cluster_ms = shared_time_ms(shared);
	entry->wall_ms = clock_ms(CLOCK_REALTIME);
}

static void
send_reply(shared_done *done, void *context, enum reply reply, const char *what)
{
	struct rules_result result = { .reply = (int)reply };

	str_clip(result.subject, sizeof(result.subject), what);
	done(context, &result);
}

/* Map the error of a failed or unconfirmed proposal to a reply code. */
static enum reply
error_to_reply(struct shared *shared, int error)
{
	struct consensus_status status;

	switch (error) {
	case -EREMOTE:
		consensus_status(shared->consensus, &status);
		return status.leader_id != 0 ? REPLY_NOT_LEADER :
		    REPLY_NO_LEADER;
	case -ENOSPC:
		return REPLY_NO_ROOM;
	case -EBUSY:
	case -ENOMEM:
		return REPLY_BUSY;
	case -EMSGSIZE:
	case -EINVAL:
		return REPLY_BAD_ENTRY;
	case -ECONNABORTED:
	case -ECANCELED:
		return REPLY_UNCONFIRMED;
	default:
		return REPLY_FAILED;
	}
}

static void
proposal_done(void *context, const struct consensus_outcome *outcome)
{
	struct shared_proposal *proposal = context;
	struct rules_result result;

	if (outcome->status != 0) {
		send_reply(proposal->done, proposal->context,
		    error_to_reply(proposal->shared, outcome->status), "");
	} else {
		/* Commit first, so the change survives a lost log. */
		shared_commit(proposal->shared);
		memcpy(&result, outcome->result->bytes, sizeof(result));
		if (proposal->own)
			refusals_record(proposal->shared->refusals,
			    proposal->subject, result.reply,
			    clock_ms(CLOCK_MONOTONIC));
		proposal->done(proposal->context, &result);
	}
	free(proposal);
}

/*
 * Callers build their entries for FEATURE_PREVIOUS or later.  A new or old log
 * has a lower level until its leader has raised it.
 */
static bool
awaits_level(const struct shared *shared, const struct entry *entry)
{
	return state_meta(shared->current)->feature_level < FEATURE_PREVIOUS &&
	    entry->kind != ENTRY_FEATURE_LEVEL && shared_leads(shared);
}

/*
 * Return true if the entry needs a higher feature level.  It must not be
 * proposed, because a voter that cannot decode it would stop applying the log.
 */
static bool
is_too_new(const struct shared *shared, const struct entry *entry)
{
	return kind_find(entry->kind) != NULL &&
	    rules_level(entry) > state_meta(shared->current)->feature_level;
}

/*
 * Return true, with the refusal in *result, if drover's own entry would only be
 * refused again.  It is proposed as soon as the rules would accept it.
 */
static bool
repeats_refusal(struct shared *shared, struct entry *entry,
    struct rules_result *result)
{
	int64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	uint64_t subject = refusals_subject(entry);
	struct changes changes = { 0 };
	bool repeats;

	if (!refusals_suspect(shared->refusals, subject, now_ms) ||
	    !shared_leads(shared))
		return false;
	repeats = shared_preview(shared, entry, &changes) == 0 &&
	    refusals_suppress(shared->refusals, subject, changes.result.reply,
	    now_ms);
	*result = changes.result;
	result->index = 0;
	changes_free(&changes);
	return repeats;
}

void
shared_propose(struct shared *shared, struct entry *entry,
    shared_done *done, void *context)
{
	_Alignas(8) unsigned char bytes[ENTRY_BYTES_MAX];
	bool own = entry->caller.via == VIA_SYSTEM;
	struct shared_proposal *proposal;
	struct rules_result refusal;
	size_t length = 0;
	int error;

	if (shared->phase != SHARED_READY) {
		send_reply(done, context, shared->why, shared->detail);
		return;
	}
	if (!has_reserve(shared, entry->kind == ENTRY_FAULT_SEEN ||
	    entry->kind == ENTRY_FAULT_RECORD ||
	    entry->kind == ENTRY_PREDICTION_MADE ? REPAIR_BYTES :
	    PENDING_BYTES)) {
		send_reply(done, context, REPLY_NO_ROOM, "");
		return;
	}
	if (awaits_level(shared, entry)) {
		send_reply(done, context, REPLY_STARTING,
		    "the feature level has not been raised yet");
		return;
	}
	stamp_entry(shared, entry);
	if (is_too_new(shared, entry)) {
		refusal = (struct rules_result){ .reply = REPLY_LEVEL_TOO_LOW,
			.have = state_meta(shared->current)->feature_level,
			.need = rules_level(entry) };
		str_clip(refusal.subject, sizeof(refusal.subject),
		    kind_find(entry->kind)->name);
		done(context, &refusal);
		return;
	}
	if (own && repeats_refusal(shared, entry, &refusal)) {
		done(context, &refusal);
		return;
	}
	proposal = malloc(sizeof(*proposal));
	if (proposal == NULL) {
		send_reply(done, context, REPLY_BUSY, "out of memory");
		return;
	}
	*proposal = (struct shared_proposal){ shared, done, context, own,
		refusals_subject(entry) };
	error = entry_encode(entry, bytes, sizeof(bytes), &length);
	if (error == 0)
		error = consensus_propose(shared->consensus, bytes, length,
		    proposal_done, proposal);
	if (error == 0)
		return;
	free(proposal);
	send_reply(done, context, error_to_reply(shared, error == -ENOSPC &&
	    length == 0 ? -EMSGSIZE : error), "");
}

int
shared_preview(struct shared *shared, struct entry *entry,
    struct changes *changes)
{
	_Alignas(8) unsigned char bytes[ENTRY_BYTES_MAX];
	struct rules_result *result = &changes->result;
	const struct state_meta *meta;
	struct entry decoded;
	size_t length;

	result->reply = (int)shared->why;
	if (shared->phase != SHARED_READY)
		return 0;
	stamp_entry(shared, entry);
	result->reply = REPLY_BAD_ENTRY;
	if (entry_encode(entry, bytes, sizeof(bytes), &length) != 0 ||
	    entry_decode(&decoded, bytes, length) != 0)
		return 0;
	meta = state_meta(shared->current);
	return rules_apply(shared->current, meta->applied_index + 1,
	    meta->applied_term, &decoded, changes);
}
