#include "detect/requests/rejections.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

#include "detect/requests/finding_list.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"
#include "replica/name.h"

#define OCCASIONS_MIN	5
/* A group needs one failure for this many successes of its kind. */
#define SUCCESSES_MAX	3
/* A group ends this long after its last failure, with or without a success. */
#define RECOVERED_MS	policy_time(10000)
#define QUIET_MS	policy_time(600000)
/* Intermittent failures end after this many consecutive successes. */
#define STREAK_MIN	12
/* This many words of an unknown error identify it. */
#define WORDS_HASHED	3

/*
 * Return true if the router refused the request, or the server refused the
 * client's credentials or a model that it does not list.  The name of such a
 * model is recorded only with status 404.
 */
static bool
is_refusal(const char *subject, const struct request_record *request)
{
	const struct request_failure *failure = request->failure;

	if (failure->rejecter == REJECTED_BY_ROUTER ||
	    request->result == RESULT_NO_MODEL)
		return true;
	return failure->direct &&
	    (failure->status == 401 || failure->status == 403 ||
	    (failure->status == 400 &&
	    (request->model == NULL || subject[0] == '\0')));
}

/*
 * Use the status as the device of a refusal.  Otherwise each unknown model name
 * would open another fault.
 */
void
rejections_name_device(char device[MODEL_NAME_BYTES], const char *subject,
    const struct request_record *request)
{
	if (!is_refusal(subject, request) && subject[0] != '\0')
		model_name_shorten(device, subject);
	else
		str_setf(device, MODEL_NAME_BYTES, FINDING_STATUS "%d",
		    request->failure->status);
}

/*
 * Of an unknown error, hash only the letters of the first words, because the
 * same error has different numbers, and loses different parts when prompts are
 * removed.
 */
static uint64_t
hash_error(uint64_t hash, const struct error_facts *error)
{
	const char *at = error->quotation;

	if (error->name[0] != '\0')
		return hash_string(hash, error->name);
	for (int words = 0; *at != '\0' && words < WORDS_HASHED; at++) {
		words += *at == ' ';
		if (isalpha((unsigned char)*at))
			hash = hash_add(hash, (unsigned char)*at);
	}
	return hash;
}

/* The backend is left out, so that a model's replicas share a group. */
static uint64_t
hash_group(const char *subject, const struct request_record *request)
{
	const struct request_failure *failure = request->failure;
	uint64_t hash = hash_add(hash_string(name_hash_model(subject),
	    request->endpoint), (uint64_t)failure->status);

	if (failure->has_timer)
		return hash_add(hash,
		    (uint64_t)llround(request->duration_ms / MS_PER_S));
	hash = hash_add(hash, is_refusal(subject, request));
	return failure->error != NULL ? hash_error(hash, failure->error) : hash;
}

static bool
is_rarer(const struct failure_set *one, const struct failure_set *other)
{
	if (one->occasions.count != other->occasions.count)
		return one->occasions.count < other->occasions.count;
	return one->last_ms < other->last_ms;
}

/* A new group replaces the rarest one, so a flood cannot hide a lasting one. */
static struct rejection_group *
get_group(struct rejections *rejections, uint64_t key, int64_t now_ms)
{
	const struct rejection_group fresh = { .key = key };
	struct rejection_group *group = rejections->groups, *rarest = group;

	for (; group < rejections->groups + rejections->count; group++) {
		if (group->key == key) {
			if (now_ms - group->set.last_ms >= QUIET_MS)
				*group = fresh;
			return group;
		}
		if (is_rarer(&group->set, &rarest->set))
			rarest = group;
	}
	if (rejections->count < REJECTION_GROUPS)
		rejections->count++;
	else
		group = rarest;
	*group = fresh;
	return group;
}

void
rejections_record_failure(struct rejections *rejections, const char *subject,
    const struct request_record *request, int64_t now_ms)
{
	struct rejection_group *group;

	/*
	 * Count a client's timer here too, because the successes of another
	 * program at the same address would keep ending its streak.
	 */
	if ((request->failure->rejecter == REJECTED_BY_NOBODY &&
	    !request->failure->has_timer) ||
	    request->failure->rejecter == REJECTED_QUERY)
		return;
	group = get_group(rejections, hash_group(subject, request), now_ms);
	model_name_shorten(group->subject, subject);
	group->is_refusal = is_refusal(subject, request);
	group->is_logged = request->is_logged || request->is_captured;
	rejections_name_device(group->device, subject, request);
	group->streak = 0;
	/* A request that the router has held back names no backend. */
	if (request->backend[0] != '\0' || group->last.backend[0] == '\0')
		failure_set_sample(&group->last, request);
	failure_set_add(&group->set, request, now_ms);
	group->reported |= group->set.occasions.count >= OCCASIONS_MIN &&
	    group->successes <= SUCCESSES_MAX * group->set.count;
}

static bool
has_same_target(const struct rejection_group *group, const char *subject,
    const struct request_record *request)
{
	return strcmp(group->last.endpoint, request->endpoint) == 0 &&
	    (model_name_same(group->subject, subject) ||
	    (request->alias != NULL &&
	    model_name_same(group->subject, request->alias)));
}

/*
 * Of the refusals, only that of an unknown model is disproved by a success,
 * since programs with and without a valid key can share an address.
 */
void
rejections_record_success(struct rejections *rejections, const char *subject,
    const struct request_record *request)
{
	struct rejection_group *group = rejections->groups;

	for (; group < rejections->groups + rejections->count; group++) {
		if (!has_same_target(group, subject, request))
			continue;
		if (group->is_refusal ? group->last.status == 404 :
		    failure_set_add_success(&group->set, request)) {
			group->streak++;
			group->successes++;
		}
	}
}

/*
 * Anyone who can connect can provoke a refusal, so its fault stays minor.  The
 * same applies to a 404 from a server whose list of models is incomplete.
 */
static bool
is_major(const struct rejection_group *group)
{
	return !group->is_refusal && !group->is_logged &&
	    group->last.status != 404 &&
	    failure_set_count_clients(&group->set) > 1;
}

/* Prefer the older group, so that a fault does not keep changing its text. */
static bool
outranks(const struct rejection_group *one, const struct rejection_group *other)
{
	if (one->is_quiet != other->is_quiet)
		return other->is_quiet;
	if (is_major(one) != is_major(other))
		return is_major(one);
	return one->set.first_ms != other->set.first_ms ?
	    one->set.first_ms < other->set.first_ms : one < other;
}

static bool
is_worst(const struct rejections *rejections,
    const struct rejection_group *group)
{
	const struct rejection_group *other = rejections->groups;

	for (; other < rejections->groups + rejections->count; other++)
		if (other->reported && outranks(other, group) &&
		    model_name_same(other->device, group->device))
			return false;
	return true;
}

static void
report_group(const struct rejection_group *group, struct finding_list *list)
{
	bool times_out = request_result_is_timeout(group->last.result);
	struct finding_row *row = finding_list_add(list,
	    FAULT_REQUESTS_REJECTED, group->device,
	    "%llu requests%s%s have %s",
	    (unsigned long long)group->set.count,
	    group->last.endpoint[0] != '\0' ? " to " : "",
	    group->last.endpoint, times_out ? "timed out" : "failed");

	if (row == NULL)
		return;
	if (!times_out && group->last.status >= 400)
		str_add(row->text, sizeof(row->text), " with status %d",
		    group->last.status);
	failure_set_describe(&group->set, &group->last, row);
	if (group->is_quiet)
		row->flags |= FINDING_UNTESTED;
	else if (is_major(group))
		row->flags |= FINDING_MAJOR;
}

static bool
is_obsolete(const struct rejection_group *group, int64_t quiet_ms)
{
	if (!group->reported)
		return quiet_ms >= QUIET_MS || group->streak >= STREAK_MIN ||
		    group->set.occasions.count >= OCCASIONS_MIN;
	if (group->streak == 0)
		return quiet_ms >= 2 * QUIET_MS;
	return quiet_ms >= (group->streak == group->successes ||
	    group->streak >= STREAK_MIN ? RECOVERED_MS : QUIET_MS);
}

void
rejections_report(struct rejections *rejections, struct finding_list *list,
    int64_t now_ms)
{
	struct rejection_group *group;

	for (size_t i = rejections->count; i-- > 0;) {
		group = &rejections->groups[i];
		group->is_quiet = now_ms - group->set.last_ms >= QUIET_MS;
		if (is_obsolete(group, now_ms - group->set.last_ms))
			memmove(group, &rejections->groups[--rejections->count],
			    sizeof(*group));
	}
	for (size_t i = 0; i < rejections->count; i++) {
		group = &rejections->groups[i];
		if (group->reported && is_worst(rejections, group))
			report_group(group, list);
	}
}
