#include "router/auth/lease.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/util.h"

#define RENEW_MS	200
/* A router stops using a lease well before the owner reclaims it. */
#define VALID_MS	2000
#define RECLAIM_MS	3000
/* A lease is returned this long after the last request has arrived. */
#define IDLE_MS		2000
#define SCARCE_MS	2000
/* The time in which the end of a request elsewhere reaches the owner. */
#define SETTLE_MS	50

/* These are fractions of a limit. */
#define RESERVE		0.125	/* the reserve of one router */
#define UNRESERVED	0.5	/* never handed out as a reserve */
#define SCARCE		0.25	/* with less left, reserves are recalled */

struct lease_holder {
	struct lease_holder	*next;
	uint64_t		 id;
	double			 held[LEASE_LIMITS];
	int64_t			 expires_ms;
	bool			 has_reserve;
};

static void
refill_levels(struct lease *lease, int64_t now_ms)
{
	double minutes = (double)(now_ms - lease->refilled_ms) / MINUTE_MS;

	if (minutes <= 0)
		return;
	for (int i = 0; i < LEASE_RATES; i++)
		lease->levels[i] = fmin(lease->limits[i],
		    lease->levels[i] + lease->limits[i] * minutes);
	lease->refilled_ms = now_ms;
}

void
lease_set_limits(struct lease *lease, const double limits[LEASE_LIMITS],
    int64_t now_ms)
{
	refill_levels(lease, now_ms);
	for (int i = 0; i < LEASE_LIMITS; i++) {
		if (limits[i] == lease->limits[i])
			continue;
		if (i < LEASE_RATES) {
			lease->levels[i] = lease->limits[i] <= 0 ? limits[i] :
			    lease->levels[i] * limits[i] / lease->limits[i];
			lease->used[i] = 0;
		}
		lease->limits[i] = limits[i];
		lease->held[i] = 0;
		lease->exhausted = LEASE_LIMITS;
	}
}

static void
reclaim_expired(struct lease *lease, int64_t now_ms)
{
	struct lease_holder **link = &lease->holders, *holder;

	while ((holder = *link) != NULL) {
		if (holder->expires_ms > now_ms) {
			link = &holder->next;
			continue;
		}
		*link = holder->next;
		free(holder);
	}
}

void
lease_free(struct lease *lease)
{
	reclaim_expired(lease, INT64_MAX);
}

/* A request's tokens are not known in advance, so it needs only one. */
static double
needed_for(const struct lease *lease, int limit, unsigned int requests)
{
	return requests + (limit == LEASE_SLOTS ? lease->running : 0);
}

static bool
covers(const struct lease *lease, unsigned int requests, int64_t now_ms)
{
	for (int i = 0; i < LEASE_LIMITS; i++)
		if (lease->limits[i] > 0 &&
		    lease->held[i] < needed_for(lease, i, requests))
			return false;
	return now_ms < lease->confirmed_ms + VALID_MS;
}

/*
 * Check whether the owner's last refusal applies to a request.  A recent one
 * will do for a rate, which spares the owner a flood.  For slots it must be
 * later, because the client may just have finished a request on another router.
 */
static bool
is_refused(const struct lease *lease, int64_t since_ms)
{
	return lease->exhausted != LEASE_LIMITS && lease->confirmed_ms >=
	    since_ms + (lease->exhausted == LEASE_SLOTS ? SETTLE_MS :
	    -SETTLE_MS);
}

enum lease_verdict
lease_check(struct lease *lease, bool *waits, int64_t since_ms, int64_t now_ms)
{
	bool waited = *waits;

	lease->waiting -= waited;
	*waits = false;
	lease->active_until_ms = now_ms + IDLE_MS;
	if (covers(lease, waited ? 1 : lease->waiting + 1, now_ms))
		return LEASE_ADMIT;
	if (is_refused(lease, since_ms))
		return LEASE_REFUSE;
	if (lease->failed || now_ms >= since_ms + LEASE_WAIT_MS)
		return LEASE_UNKNOWN;
	lease->urgent |= !waited;
	lease->waiting++;
	*waits = true;
	return LEASE_WAIT;
}

void
lease_start(struct lease *lease)
{
	for (int i = 0; i < LEASE_RATES; i++)
		lease->held[i] = fmax(0, lease->held[i] - 1);
	lease->used[LEASE_REQUESTS]++;
	lease->running++;
	lease->peak = MAX(lease->peak, lease->running);
}

void
lease_finish(struct lease *lease, unsigned int tokens)
{
	double *held = &lease->held[LEASE_TOKENS];

	*held = fmax(0, *held - tokens);
	lease->used[LEASE_TOKENS] += tokens;
	lease->running--;
	if ((lease->limits[LEASE_SLOTS] > 0 && lease->strict) ||
	    (lease->limits[LEASE_TOKENS] > 0 && *held == 0))
		lease->urgent = true;
}

bool
lease_is_active(const struct lease *lease)
{
	return lease->open || lease->failed || lease->reporting ||
	    lease->running > 0 || lease->waiting > 0;
}

bool
lease_is_due(const struct lease *lease, int64_t now_ms)
{
	int64_t age_ms = now_ms - lease->reported_ms;

	if (lease->reporting || !lease_is_active(lease))
		return false;
	if (lease->failed)
		return age_ms >= (lease->open ? RENEW_MS : IDLE_MS);
	return lease->urgent ||
	    age_ms >= (lease->waiting > 0 ? LEASE_RETRY_MS : RENEW_MS);
}

void
lease_report(struct lease *lease, struct lease_report *report, int64_t now_ms)
{
	double kept;

	refill_levels(lease, now_ms);
	lease->open = lease->running > 0 || now_ms < lease->active_until_ms;
	for (int i = 0; i < LEASE_LIMITS; i++) {
		kept = report->needed[i] = needed_for(lease, i, lease->waiting);
		if (now_ms >= lease->confirmed_ms + VALID_MS)
			kept = 0;
		else if (lease->open && !lease->strict)
			kept += floor(RESERVE * lease->limits[i]) + (i ==
			    LEASE_SLOTS ? lease->peak - lease->running : 0);
		/* Running requests have their slots, however they got them. */
		report->held[i] = lease->held[i] = fmax(needed_for(lease, i, 0),
		    fmin(lease->held[i], kept));
	}
	for (int i = 0; i < LEASE_RATES; i++) {
		report->used[i] = lease->reported[i] = lease->used[i];
		report->levels[i] = lease->limits[i] > 0 ?
		    lease->levels[i] / lease->limits[i] : 1;
		lease->used[i] = 0;
	}
	report->strict = lease->strict;
	report->active = lease->open;
	lease->peak = lease->running;
	lease->reported_ms = now_ms;
	lease->reporting = true;
	lease->urgent = false;
}

void
lease_apply(struct lease *lease, const struct lease_reply *reply,
    int64_t now_ms)
{
	refill_levels(lease, now_ms);
	lease->reporting = false;
	lease->failed = reply == NULL;
	if (reply == NULL) {
		/* The next owner learns of this use through the levels. */
		for (int i = 0; i < LEASE_RATES; i++)
			lease->levels[i] -= lease->reported[i];
		return;
	}
	for (int i = 0; i < LEASE_LIMITS; i++)
		lease->held[i] += reply->added[i];
	for (int i = 0; i < LEASE_RATES; i++)
		lease->levels[i] = reply->levels[i] * lease->limits[i];
	lease->confirmed_ms = lease->reported_ms;
	lease->exhausted = reply->exhausted;
	lease->urgent |= reply->strict && !lease->strict;
	lease->strict = reply->strict;
}

/* A router that is new to this owner may know of use under the previous one. */
static struct lease_holder *
find_holder(struct lease *lease, uint64_t id, const struct lease_report *report)
{
	struct lease_holder *holder;

	for (holder = lease->holders; holder != NULL; holder = holder->next)
		if (holder->id == id)
			return holder;
	holder = calloc(1, sizeof(*holder));
	if (holder == NULL)
		return NULL;
	holder->id = id;
	holder->next = lease->holders;
	lease->holders = holder;
	for (int i = 0; i < LEASE_RATES; i++)
		lease->levels[i] = fmin(lease->levels[i],
		    report->levels[i] * lease->limits[i]);
	return holder;
}

/* Return the whole units of a limit that no router holds. */
static double
available(const struct lease *lease, int limit)
{
	const struct lease_holder *holder;
	double left = limit < LEASE_RATES ? lease->levels[limit] :
	    lease->limits[limit];

	if (lease->limits[limit] <= 0)
		return INFINITY;
	for (holder = lease->holders; holder != NULL; holder = holder->next)
		left -= holder->held[limit];
	/* Allow for the rounding errors of fractions. */
	return fmax(0, floor(left + 1e-6));
}

static bool
others_have_reserves(const struct lease *lease, const struct lease_holder *own)
{
	const struct lease_holder *holder;

	for (holder = lease->holders; holder != NULL; holder = holder->next)
		if (holder != own && holder->has_reserve)
			return true;
	return false;
}

bool
lease_serve(struct lease *lease, uint64_t id, const struct lease_report *report,
    struct lease_reply *reply, int64_t now_ms)
{
	struct lease_holder *holder;
	double *held;

	refill_levels(lease, now_ms);
	reclaim_expired(lease, now_ms);
	holder = find_holder(lease, id, report);
	if (holder == NULL)
		return false;
	held = memcpy(holder->held, report->held, sizeof(holder->held));
	holder->expires_ms = report->active ? now_ms + RECLAIM_MS : now_ms;
	for (int i = 0; i < LEASE_RATES; i++) {
		lease->levels[i] -= report->used[i];
		reply->levels[i] = lease->limits[i] > 0 ?
		    lease->levels[i] / lease->limits[i] : 1;
	}
	reply->exhausted = LEASE_LIMITS;
	for (int i = 0; i < LEASE_LIMITS; i++) {
		held[i] += fmin(fmax(0, report->needed[i] - held[i]),
		    available(lease, i));
		/* Refuse nothing while allowance may lie unused elsewhere. */
		if (held[i] < report->needed[i] &&
		    !others_have_reserves(lease, holder))
			reply->exhausted = MIN(reply->exhausted, i);
		if (available(lease, i) < SCARCE * lease->limits[i])
			lease->scarce_until_ms = now_ms + SCARCE_MS;
	}
	reply->strict = now_ms < lease->scarce_until_ms;
	holder->has_reserve = !reply->strict || !report->strict;
	for (int i = 0; i < LEASE_LIMITS; i++) {
		if (report->active && !reply->strict)
			held[i] += floor(fmax(0, fmin(report->needed[i] +
			    RESERVE * lease->limits[i] - held[i],
			    available(lease, i) -
			    UNRESERVED * lease->limits[i])));
		reply->added[i] = held[i] - report->held[i];
	}
	return true;
}
