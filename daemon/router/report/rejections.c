#include "router/report/rejections.h"

#include <ctype.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "replica/name.h"
#include "router/report/trouble.h"

/* Failures within this time are one occasion. */
#define OCCASION_MS	policy_time(8000)
#define OCCASIONS_MIN	5
/* A client with fewer occasions does not make a fault major. */
#define CLIENT_OCCASIONS_MIN 3
/* A group needs one failure for this many successes of its kind. */
#define SUCCESSES_MAX	3
/* A group ends this long after its last failure, with or without a success. */
#define RECOVERED_MS	policy_time(10000)
#define QUIET_MS	policy_time(600000)
/* Intermittent failures end after this many consecutive successes. */
#define STREAK_MIN	12
/* This many words of an error identify it. */
#define WORDS_HASHED	3

/* The router's own 429 is a key's limit, which works as it was configured. */
static bool
is_rejection(const struct drover_request_row *row)
{
	if (row->outcome == DROVER_REQUEST_OUTCOME_REFUSED)
		return (row->status / 100 == 4 && row->status != 429) ||
		    row->status == 501;
	return row->outcome == DROVER_REQUEST_OUTCOME_BACKEND_ERROR ||
	    row->outcome == DROVER_REQUEST_OUTCOME_INTERRUPTED;
}

/*
 * Return true if the router refused the request, or the server refused the
 * client's credentials or a model that it does not list.  The name of such a
 * model is recorded only with status 404.
 */
static bool
is_refusal(const struct journal_entry *entry)
{
	const struct drover_request_row *row = &entry->row;

	if (row->outcome == DROVER_REQUEST_OUTCOME_REFUSED ||
	    entry->result == RESULT_NO_MODEL)
		return true;
	return entry->verbatim && (row->status == 401 || row->status == 403 ||
	    (row->status == 400 && row->model[0] == '\0'));
}

/*
 * Hash only the letters of the first words, because the same error has
 * different numbers, and loses different parts when prompts are removed.
 */
static uint64_t
hash_error(const struct journal_entry *entry)
{
	const struct drover_request_row *row = &entry->row;
	uint64_t hash = hash_add(hash_string(name_hash_model(row->model),
	    row->endpoint), (uint64_t)row->status);
	const char *at = entry->has_reason ? row->why : "";
	const char *colon = strstr(at, ": ");

	hash = hash_add(hash, is_refusal(entry));
	/* Skip the backend's name, so that the replicas share a group. */
	if (colon != NULL && row->outcome != DROVER_REQUEST_OUTCOME_REFUSED)
		at = colon + 2;
	for (int words = 0; *at != '\0' && words < WORDS_HASHED; at++) {
		words += *at == ' ';
		if (isalpha((unsigned char)*at))
			hash = hash_add(hash, (unsigned char)*at);
	}
	return hash;
}

static void
count_occasion(struct rejection_count *count, int64_t now_ms)
{
	if (count->occasions > 0 && now_ms - count->occasion_ms < OCCASION_MS)
		return;
	count->occasions++;
	count->occasion_ms = now_ms;
}

/* A new group replaces the rarest one, so a flood cannot hide a lasting one. */
static struct rejection_group *
get_group(struct rejections *rejections, uint64_t key, int64_t now_ms)
{
	const struct rejection_group fresh = { .key = key, .first_ms = now_ms };
	struct rejection_group *group = rejections->groups, *rarest = group;

	for (; group < rejections->groups + rejections->count; group++) {
		if (group->key == key) {
			if (now_ms - group->last_ms >= QUIET_MS)
				*group = fresh;
			return group;
		}
		if (group->count.occasions < rarest->count.occasions ||
		    (group->count.occasions == rarest->count.occasions &&
		    group->last_ms < rarest->last_ms))
			rarest = group;
	}
	if (rejections->count < REJECTION_GROUPS)
		rejections->count++;
	else
		group = rarest;
	*group = fresh;
	return group;
}

/* A key that was refused is arbitrary text, so the address replaces it. */
static void
count_client(struct rejection_group *group, const struct journal_entry *entry,
    int64_t now_ms)
{
	struct rejection_client *client = group->clients, *rarest = client;
	char label[sizeof(client->label)];

	str_clip(label, sizeof(label), entry->row.status == 401 ||
	    entry->row.key[0] == '\0' ? entry->address : entry->row.key);
	if (entry->program[0] != '\0')
		str_add(label, sizeof(label), " (%s)", entry->program);
	for (size_t i = 0; i < REJECTION_CLIENTS; i++)
		if (now_ms - client[i].count.occasion_ms >= QUIET_MS)
			client[i].count.occasions = 0;
	for (; client < group->clients + REJECTION_CLIENTS; client++) {
		if (strcmp(client->label, label) == 0) {
			count_occasion(&client->count, now_ms);
			return;
		}
		if (client->count.occasions < rarest->count.occasions)
			rarest = client;
	}
	str_set(rarest->label, sizeof(rarest->label), label);
	rarest->count = (struct rejection_count){ 1, now_ms };
}

static void
record_failure(struct rejection_group *group, const struct journal_entry *entry,
    int64_t now_ms)
{
	group->last = *entry;
	group->last_ms = now_ms;
	group->streak = 0;
	failing_kind_add(&group->kind, entry);
	count_occasion(&group->count, now_ms);
	count_client(group, entry, now_ms);
	group->reported |= group->count.occasions >= OCCASIONS_MIN &&
	    group->successes <= SUCCESSES_MAX * group->kind.count;
}

/*
 * Of the refusals, only that of an unknown model is disproved by a success,
 * since programs with and without a valid key can share an address.
 */
static bool
disproves(const struct rejection_group *group,
    const struct journal_entry *entry)
{
	const struct drover_request_row *failed = &group->last.row;

	if (strcmp(failed->endpoint, entry->row.endpoint) != 0 ||
	    (!model_name_same(failed->model, entry->row.model) &&
	    !model_name_same(failed->model, entry->row.alias)))
		return false;
	return is_refusal(&group->last) ? failed->status == 404 :
	    failing_kind_matches(&group->kind, entry);
}

void
rejections_record(struct rejections *rejections,
    const struct journal_entry *entry, int64_t now_ms)
{
	struct rejection_group *group = rejections->groups;

	if (entry->result == RESULT_SERVED) {
		for (; group < rejections->groups + rejections->count; group++)
			if (disproves(group, entry)) {
				group->streak++;
				group->successes++;
			}
	} else if (entry->inference && entry->row.passed_by[0] == '\0' &&
	    is_rejection(&entry->row)) {
		record_failure(get_group(rejections, hash_error(entry), now_ms),
		    entry, now_ms);
	}
}

static size_t
count_victims(const struct rejection_group *group)
{
	size_t count = 0;

	for (size_t i = 0; i < REJECTION_CLIENTS; i++)
		count += group->clients[i].count.occasions >=
		    CLIENT_OCCASIONS_MIN;
	return count;
}

/*
 * Anyone who can connect can provoke a refusal, so its fault stays minor.  The
 * same applies to a 404 from a server whose list of models is incomplete.
 */
static bool
is_major(const struct rejection_group *group)
{
	return !is_refusal(&group->last) && group->last.row.status != 404 &&
	    count_victims(group) > 1;
}

/*
 * Use the status as the device of a refusal.  Otherwise each unknown model name
 * would open another fault.
 */
static void
get_device(const struct rejection_group *group, char device[MODEL_NAME_BYTES])
{
	if (!is_refusal(&group->last) && group->last.row.model[0] != '\0')
		model_name_shorten(device, group->last.row.model);
	else
		str_setf(device, MODEL_NAME_BYTES, TROUBLE_STATUS "%d",
		    (int)group->last.row.status);
}

/* Prefer the older group, so that a fault does not keep changing its text. */
static bool
outranks(const struct rejection_group *one, const struct rejection_group *other)
{
	if (one->is_quiet != other->is_quiet)
		return other->is_quiet;
	if (is_major(one) != is_major(other))
		return is_major(one);
	return one->first_ms != other->first_ms ?
	    one->first_ms < other->first_ms : one < other;
}

static bool
is_worst(const struct rejections *rejections,
    const struct rejection_group *group, const char *device)
{
	const struct rejection_group *other = rejections->groups;
	char name[MODEL_NAME_BYTES];

	for (; other < rejections->groups + rejections->count; other++) {
		get_device(other, name);
		if (other->reported && model_name_same(name, device) &&
		    outranks(other, group))
			return false;
	}
	return true;
}

static void
report_group(const struct rejection_group *group, const char *device,
    struct trouble_list *list)
{
	const struct drover_request_row *failed = &group->last.row;
	const struct rejection_client *client = group->clients;
	struct trouble_row *row;

	for (size_t i = 1; i < REJECTION_CLIENTS; i++)
		if (group->clients[i].count.occasions > client->count.occasions)
			client = &group->clients[i];
	row = trouble_add(list, FAULT_REQUESTS_REJECTED, device,
	    "%llu requests to %s have failed",
	    (unsigned long long)group->kind.count, failed->endpoint);
	if (row == NULL)
		return;
	if (failed->status >= 400)
		str_add(row->text, sizeof(row->text), " with status %d",
		    (int)failed->status);
	row->last = group->last_ms;
	row->flags = is_major(group) ? TROUBLE_MAJOR : 0;
	if (group->is_quiet)
		row->flags = TROUBLE_UNTESTED;
	str_set(row->node, sizeof(row->node), failed->backend_node);
	str_set(row->backend, sizeof(row->backend), failed->backend);
	str_fmt(row->explanation, sizeof(row->explanation), "%s %s ",
	    CLIP(client->label, 46),
	    count_victims(group) > 1 ? "and others get" : "gets");
	if (group->last.has_reason)
		str_add(row->explanation, sizeof(row->explanation), "\"%s\"",
		    failed->why);
	else
		str_add(row->explanation, sizeof(row->explanation),
		    "an error from %s on %s", failed->backend,
		    failed->backend_node);
	if (group->last.result == RESULT_NO_MODEL && group->last.verbatim)
		str_add(row->explanation, sizeof(row->explanation), " for %s",
		    failed->model);
	/* A refusal quotes the model's name, which may be a misplaced key. */
	secret_remove(row->explanation, sizeof(row->explanation), NULL,
	    SECRET_MARK);
	str_clip(row->advice, sizeof(row->advice),
	    rejection_advise(&group->last));
}

static bool
is_obsolete(const struct rejection_group *group, int64_t quiet_ms)
{
	if (!group->reported)
		return quiet_ms >= QUIET_MS || group->streak >= STREAK_MIN ||
		    group->count.occasions >= OCCASIONS_MIN;
	if (group->streak == 0)
		return quiet_ms >= 2 * QUIET_MS;
	return quiet_ms >= (group->streak == group->successes ||
	    group->streak >= STREAK_MIN ? RECOVERED_MS : QUIET_MS);
}

void
rejections_report(struct rejections *rejections, struct trouble_list *list,
    int64_t now_ms)
{
	struct rejection_group *group;
	char device[MODEL_NAME_BYTES];

	for (size_t i = rejections->count; i-- > 0;) {
		group = &rejections->groups[i];
		group->is_quiet = now_ms - group->last_ms >= QUIET_MS;
		if (is_obsolete(group, now_ms - group->last_ms))
			memmove(group, &rejections->groups[--rejections->count],
			    sizeof(*group));
	}
	for (size_t i = 0; i < rejections->count; i++) {
		group = &rejections->groups[i];
		get_device(group, device);
		if (group->reported && is_worst(rejections, group, device))
			report_group(group, device, list);
	}
}
