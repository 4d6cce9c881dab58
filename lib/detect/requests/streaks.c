#include "detect/requests/streaks.h"

#include <math.h>
#include <string.h>

#include "detect/requests/finding_list.h"
#include "detect/requests/rejections.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"
#include "replica/name.h"

#define TRIES_MIN	3
/*
 * A request that starts this soon after a failure is an SDK's retry, unless the
 * try has already had both this many attempts and this much time.
 */
#define RETRY_MS	2500
#define TRY_ATTEMPTS	3
#define TRY_MS		8000
/* A wait this long is a failure even if a person ends it, or a model loads. */
#define LONG_WAIT_MS	30000
/* The waits that a timer ends differ by less than this share. */
#define TIMER_SPREAD	0.05
#define LONG_PROMPT	1024	/* tokens */
/* Programs can share an address, so a success may still end the streak. */
#define SETTLE_MS	policy_time(8000)
/* The fault of an outage can offer a repair, so it gets time to open first. */
#define OUTAGE_MS	policy_time(20000)
/* After the last failure, the fault ends, then the row, and then the streak. */
#define QUIET_MS	policy_time(600000)
#define LISTED_MS	policy_time(900000)
#define KEEP_MS		86400000

static uint64_t
hash_text(uint64_t hash, const char *text)
{
	return hash_add(hash_string(hash, text != NULL ? text : ""), 0);
}

/*
 * The endpoint sets apart a front end's probes for features.  A log seldom
 * shows the model of a failed request.
 */
static uint64_t
hash_streak(uint64_t caller, const char *program, const char *subject,
    const struct request_record *request)
{
	uint64_t hash = hash_text(hash_text(caller, program),
	    request->endpoint);

	return hash_mix(request->is_logged ? hash_text(hash, request->backend) :
	    hash + name_hash_model(subject));
}

static uint32_t
get_tag(uint64_t key)
{
	return (uint32_t)(key >> 32) | 1;
}

static enum streak_kind
classify_request(const struct request_record *request)
{
	const struct request_failure *failure = request->failure;

	if (request->is_cut)
		return request->duration_ms >= STREAKS_WAIT_MS ? STREAK_CUT :
		    STREAK_NONE;
	if (request->result == RESULT_SERVED)
		return STREAK_NONE;
	if (request_result_is_timeout(request->result)) {
		if (request->duration_ms >= LONG_WAIT_MS)
			return STREAK_FAILED;
		return request->duration_ms >= STREAKS_WAIT_MS &&
		    !request->cold ? STREAK_TIMED : STREAK_NONE;
	}
	/* Status 429 is a quota, which works as configured. */
	if (failure->status == 429)
		return STREAK_NONE;
	return failure->rejecter != REJECTED_BY_NOBODY ||
	    request->result == RESULT_ROUTER_ERROR || failure->is_ambiguous ?
	    STREAK_FAILED : STREAK_NONE;
}

static bool
is_unexplained_error(const struct failure_sample *sample)
{
	return (sample->flags & (FINDING_AMBIGUOUS | FINDING_TIMEOUTS)) ==
	    FINDING_AMBIGUOUS;
}

/* The unexplained errors of a client that cancels may be cancellations too. */
static void
excuse_errors(struct streaks *streaks, uint64_t key)
{
	struct streak *streak;

	for (size_t i = streaks->count; i-- > 0;) {
		streak = &streaks->list[i];
		if (streak->key == key && is_unexplained_error(&streak->last))
			memmove(streak, &streaks->list[--streaks->count],
			    sizeof(*streak));
	}
}

/*
 * A client that was never served has corrected its mistake, such as a model's
 * name, once it succeeds with any other request.
 */
static void
end_streaks(struct streaks *streaks, uint64_t caller, uint64_t key,
    bool is_served)
{
	struct streak *streak;

	for (size_t i = streaks->count; i-- > 0;) {
		streak = &streaks->list[i];
		if (streak->key == key || streak->unnamed == key ||
		    (is_served && !streak->was_served &&
		    streak->caller == caller &&
		    streak->last.status / 100 == 4 &&
		    !request_result_is_timeout(streak->last.result)))
			memmove(streak, &streaks->list[--streaks->count],
			    sizeof(*streak));
	}
}

static bool
outranks(const struct streak *one, const struct streak *other, int64_t now_ms)
{
	bool is_recent = now_ms - one->set.last_ms < QUIET_MS;

	if (is_recent != (now_ms - other->set.last_ms < QUIET_MS))
		return is_recent;
	if (one->was_served != other->was_served)
		return one->was_served;
	if (MIN(one->tries, TRIES_MIN) != MIN(other->tries, TRIES_MIN))
		return one->tries > other->tries;
	return one->set.first_ms != other->set.first_ms ?
	    one->set.first_ms < other->set.first_ms : one < other;
}

/* Replace the lowest-ranked streak, so that a flood cannot hide a long one. */
static struct streak *
get_streak(struct streaks *streaks, uint64_t key, int64_t now_ms)
{
	struct streak *streak = streaks->list, *least = streak;

	for (; streak < streaks->list + streaks->count; streak++) {
		if (streak->key == key)
			return streak;
		if (outranks(least, streak, now_ms))
			least = streak;
	}
	if (streaks->count < STREAKS_MAX)
		streaks->count++;
	else
		streak = least;
	streak->kind = STREAK_NONE;
	streak->due_ms = 0;
	return streak;
}

/* A person or an editor cancels at irregular times, unlike a timer. */
static bool
continues(const struct streak *streak, enum streak_kind kind,
    const struct request_record *request, int64_t now_ms)
{
	if (now_ms - streak->set.last_ms >= KEEP_MS)
		return false;
	if (streak->due_ms != 0)
		return kind != STREAK_CUT;
	return kind == streak->kind && (kind == STREAK_FAILED ||
	    fabs(request->duration_ms - streak->duration_ms) <=
	    TIMER_SPREAD * streak->duration_ms);
}

static void
count_try(struct streak *streak, const struct request_record *request,
    int64_t ended_ms)
{
	double started_ms = (double)ended_ms - fmax(request->duration_ms, 0);

	if (streak->tries > 0 &&
	    started_ms - (double)streak->set.last_ms < RETRY_MS &&
	    (streak->attempts < TRY_ATTEMPTS ||
	    ended_ms - streak->tried_ms < TRY_MS)) {
		streak->attempts++;
		return;
	}
	streak->tries++;
	streak->attempts = 1;
	streak->tried_ms = ended_ms;
}

/* rejections.c reports the other failures of a client that was never served. */
static bool
can_be_fault(const struct streak *streak)
{
	return streak->tries >= TRIES_MIN && streak->kind != STREAK_CUT &&
	    (streak->was_served || is_unexplained_error(&streak->last) ||
	    request_result_is_timeout(streak->last.result));
}

/* A log does not name the missing model. */
static bool
may_be_typo(const struct request_record *request)
{
	return request->is_logged && request->result == RESULT_NO_MODEL &&
	    request->failure->removed_model == NULL;
}

/* A request that names no program may be from any of the caller's. */
static bool
was_served(const struct streaks *streaks, uint64_t key, uint64_t unnamed,
    const struct request_record *request)
{
	if (may_be_typo(request))
		return false;
	return streaks->served[key % STREAKS_SLOTS] == get_tag(key) ||
	    streaks->served[unnamed % STREAKS_SLOTS] == get_tag(unnamed);
}

static void
add_failure(struct streak *streak, const char *subject,
    const struct request_record *request, int64_t ended_ms)
{
	/* If the fault has ended, it reopens only after the usual delay. */
	if (ended_ms - streak->set.last_ms >= QUIET_MS)
		streak->due_ms = 0;
	count_try(streak, request, ended_ms);
	failure_set_add(&streak->set, request, ended_ms);
	failure_set_sample(&streak->last, request);
	rejections_name_device(streak->group, subject, request);
	/*
	 * Use the model as the device only if it has served this client.
	 * Otherwise each mistyped name would open another fault.  The device
	 * of a logged 404 must show that it is a refusal.
	 */
	model_name_shorten(streak->device, streak->was_served &&
	    subject[0] != '\0' && request->failure->removed_model == NULL ?
	    subject : streak->group);
}

/* The log may have counted this client's failures before capture began. */
static void
end_logged_streaks(struct streaks *streaks, uint64_t caller,
    const struct request_record *request)
{
	struct request_record logged = *request;

	logged.is_logged = true;
	end_streaks(streaks, caller, hash_streak(caller, NULL, "", &logged),
	    true);
}

void
streaks_record(struct streaks *streaks, const char *subject,
    const struct request_record *request, bool is_suspect, int64_t now_ms)
{
	uint64_t caller = hash_text(HASH_START, request->caller);
	uint64_t key = hash_streak(caller, request->program, subject, request);
	enum streak_kind kind = classify_request(request);
	bool is_served = request->result == RESULT_SERVED || request->is_cut;
	struct streak *streak;
	uint64_t unnamed;
	bool has_history;

	if (is_served)
		streaks->served[key % STREAKS_SLOTS] = get_tag(key);
	if (is_served && request->is_captured)
		end_logged_streaks(streaks, caller, request);
	if (kind == STREAK_NONE) {
		/* A query and a cached response do not count as served. */
		if (is_served || (request->result == RESULT_NEUTRAL &&
		    request->failure->status / 100 == 2))
			end_streaks(streaks, caller, key, is_served);
		else if (request_result_is_timeout(request->result))
			excuse_errors(streaks, key);
		return;
	}
	unnamed = hash_streak(caller, NULL, subject, request);
	has_history = was_served(streaks, key, unnamed, request);
	/* A typo must not replace the streak of the client's other failures. */
	if (may_be_typo(request))
		key = hash_mix(key + 1);
	streak = get_streak(streaks, key, now_ms);
	if (!continues(streak, kind, request, now_ms) ||
	    has_history != streak->was_served)
		*streak = (struct streak){ .caller = caller, .key = key,
			.unnamed = unnamed, .kind = kind,
			.was_served = has_history,
			.duration_ms = request->duration_ms };
	add_failure(streak, subject, request, now_ms - request->age_ms);
	if (streak->due_ms == 0 && can_be_fault(streak))
		streak->due_ms = now_ms + (is_suspect ||
		    is_unexplained_error(&streak->last) ? OUTAGE_MS :
		    SETTLE_MS);
}

void
streaks_overrule(struct streaks *streaks, const char *caller,
    const char *endpoint, int64_t served_ms)
{
	struct streak *streak;

	for (size_t i = streaks->count; i-- > 0;) {
		streak = &streaks->list[i];
		if (streak->set.last_ms < served_ms &&
		    streak->caller == hash_text(HASH_START, caller) &&
		    strcmp(streak->last.endpoint, endpoint) == 0)
			memmove(streak, &streaks->list[--streaks->count],
			    sizeof(*streak));
	}
}

static void
describe_streak(const struct streak *streak, struct finding_row *row)
{
	const struct failure_sample *last = &streak->last;

	failure_set_describe(&streak->set, last, row);
	if (streak->kind == STREAK_CUT) {
		row->flags |= FINDING_TIMEOUTS;
		row->status = 200;
	} else if (request_result_is_timeout(last->result)) {
		row->status = 0;
		if (streak->set.shortest_failed >= LONG_PROMPT)
			row->flags |= FINDING_LONG_PROMPTS;
		str_add(row->text, sizeof(row->text), "%s",
		    (last->flags & FINDING_AMBIGUOUS) != 0 ?
		    "; the client gave up or the server failed" :
		    " before the client gave up");
	} else if (last->status >= 400) {
		str_add(row->text, sizeof(row->text), " (status %d)",
		    last->status);
	}
}

static struct finding_row *
add_row(const struct streak *streak, enum fault_class class,
    struct finding_list *list)
{
	const char *endpoint = streak->last.endpoint;
	struct finding_row *row = finding_list_add(list, class, streak->device,
	    "the last %llu requests%s%s got no answer",
	    (unsigned long long)streak->set.count,
	    endpoint[0] != '\0' ? " to " : "", endpoint);

	if (row != NULL)
		describe_streak(streak, row);
	return row;
}

static bool
is_due(const struct streak *streak, int64_t now_ms)
{
	return streak->due_ms != 0 && now_ms >= streak->due_ms;
}

static bool
is_worst(const struct streaks *streaks, const struct streak *streak,
    int64_t now_ms)
{
	const struct streak *other = streaks->list;

	for (; other < streaks->list + streaks->count; other++)
		if (is_due(other, now_ms) && outranks(other, streak, now_ms) &&
		    model_name_same(other->device, streak->device))
			return false;
	return true;
}

/*
 * Remove the finding that rejections.c has for a device.  Returns false if it
 * must stay, because it is current and the streak is only minor.
 */
static bool
displace_row(struct finding_list *list, const char *device,
    const struct streak *streak)
{
	struct finding_row *row = finding_list_find(list,
	    FAULT_REQUESTS_REJECTED, device);

	if (row == NULL)
		return true;
	if (!streak->was_served && (row->flags & FINDING_UNTESTED) == 0)
		return false;
	memmove(row, &list->rows[--list->count], sizeof(*row));
	return true;
}

void
streaks_report(const struct streaks *streaks, struct finding_list *list,
    int64_t now_ms)
{
	const struct streak *streak = streaks->list;
	struct finding_row *row;

	for (; streak < streaks->list + streaks->count; streak++) {
		if (!is_due(streak, now_ms) ||
		    now_ms - streak->set.last_ms >= QUIET_MS ||
		    !is_worst(streaks, streak, now_ms))
			continue;
		if (!displace_row(list, streak->device, streak))
			continue;
		(void)displace_row(list, streak->group, streak);
		row = add_row(streak, FAULT_REQUESTS_REJECTED, list);
		if (row != NULL && streak->was_served)
			row->flags |= FINDING_MAJOR;
	}
}

void
streaks_report_others(const struct streaks *streaks, struct finding_list *list,
    int64_t now_ms)
{
	const struct streak *streak = streaks->list;
	struct finding_row *row;

	for (; streak < streaks->list + streaks->count; streak++) {
		if (now_ms - streak->set.last_ms >= LISTED_MS)
			continue;
		if (!is_due(streak, now_ms))
			(void)add_row(streak, FAULT_NONE, list);
		else if (finding_list_find(list, FAULT_REQUESTS_REJECTED,
		    streak->device) == NULL && (row = add_row(streak,
		    FAULT_REQUESTS_REJECTED, list)) != NULL)
			row->flags |= FINDING_UNTESTED;
	}
}
