#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "replica/model_name.h"
#include "replica/name.h"
#include "router/engine/request_log.h"
#include "text/request_ending.h"

#define ENTRIES_FIRST	64
/*
 * Limits on usage records: in total, and for failed requests, which are cheap
 * to send. Beyond them, new names chosen by clients share one record.
 */
#define RECORDS_MAX	4096
#define FAILURES_MAX	100

bool
request_log_is_error(int state, int64_t status)
{
	return state == DROVER_REQUEST_STATE_FAILED ||
	    status_is_failure(status);
}

static bool
has_room(struct journal_ended *ended)
{
	return ended->count < ended->capacity ||
	    (ended->count < JOURNAL_ENDED_MAX && vec_reserve(&ended->entries,
	    &ended->capacity, MAX(ended->count + 1, ENTRIES_FIRST)) == 0);
}

struct journal_entry *
request_log_begin(struct access_journal *journal)
{
	struct journal_ended *ended = &journal->ended;

	uv_mutex_lock(&journal->mutex);
	if (has_room(ended))
		return &ended->entries[ended->count++];
	ended->lost++;
	return NULL;
}

bool
request_log_end(struct access_journal *journal)
{
	bool many = journal->ended.count == JOURNAL_ENDED_MANY;

	uv_mutex_unlock(&journal->mutex);
	return many;
}

void
request_log_withdraw(struct access_journal *journal,
    struct drover_request_row *row, int64_t started_ns)
{
	uv_mutex_lock(&journal->mutex);
	if (row->started == started_ns)
		row->started = 0;
	uv_mutex_unlock(&journal->mutex);
}

void
request_log_drain(struct access_journal *journal, struct journal_ended *ended)
{
	struct journal_ended next = { 0 };

	if (ended->capacity <= 2 * JOURNAL_ENDED_MANY) {
		next.entries = ended->entries;
		next.capacity = ended->capacity;
	} else
		free(ended->entries);
	uv_mutex_lock(&journal->mutex);
	*ended = journal->ended;
	journal->ended = next;
	uv_mutex_unlock(&journal->mutex);
}

/*
 * Compare the starts, because a client can send its next request before the
 * worker has logged the end of the previous one.
 */
struct journal_entry *
request_log_take_next(struct journal_ended *batches, size_t count)
{
	struct journal_ended *first = NULL;

	for (struct journal_ended *batch = batches; count-- > 0; batch++)
		if (batch->taken < batch->count && (first == NULL ||
		    batch->entries[batch->taken].row.started <
		    first->entries[first->taken].row.started))
			first = batch;
	return first != NULL ? &first->entries[first->taken++] : NULL;
}

static bool
is_same_record(const struct usage_record *one, const struct usage_record *other)
{
	return one->minute == other->minute && one->keyed == other->keyed &&
	    strcmp(one->key, other->key) == 0 &&
	    model_name_same(one->model, other->model);
}

static struct usage_record *
find_record(const struct map *usage, const struct usage_record *wanted,
    uint64_t *hash)
{
	struct usage_record *record;
	size_t cursor = 0;

	*hash = hash_mix(hash_string(HASH_START, wanted->key)) ^
	    name_hash_model(wanted->model);
	while ((record = map_next(usage, *hash, &cursor)) != NULL)
		if (is_same_record(record, wanted))
			break;
	return record;
}

void
request_log_count(struct access_journal *journal, struct usage_record *record)
{
	struct usage_record *sum = journal->last;
	uint64_t hash = 0;

	if (sum == NULL || !is_same_record(sum, record))
		sum = journal->last = find_record(&journal->usage, record,
		    &hash);
	if (sum == NULL && (journal->usage.used >= RECORDS_MAX ||
	    (!record->completed && ++journal->failures > FAILURES_MAX))) {
		str_set(record->model, sizeof(record->model), "(other)");
		if (!record->keyed)
			str_set(record->key, sizeof(record->key), "(other)");
		sum = find_record(&journal->usage, record, &hash);
	}
	if (sum != NULL) {
#define COUNTER(name)	sum->name += record->name;
#include "store/usage_counters.def"
#undef COUNTER
		return;
	}
	sum = malloc(sizeof(*sum));
	if (sum != NULL && map_add(&journal->usage, hash, sum) == 0)
		*sum = *record;
	else
		free(sum);
}

struct map
request_log_take_usage(struct access_journal *journal)
{
	struct map usage;

	uv_mutex_lock(&journal->mutex);
	usage = journal->usage;
	journal->usage = (struct map){ 0 };
	journal->last = NULL;
	journal->failures = 0;
	uv_mutex_unlock(&journal->mutex);
	return usage;
}
