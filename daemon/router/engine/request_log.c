#include "router/engine/request_log.h"

#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "lib/vec.h"

#define ENTRIES_FIRST	64

void
request_log_init(struct access_journal *journal)
{
	memset(journal, 0, sizeof(*journal));
	uv_mutex_init(&journal->mutex);
}

static bool
has_room(struct journal_ended *ended)
{
	return ended->count < ended->room ||
	    (ended->count < JOURNAL_ENDED_MAX && vec_reserve(&ended->entries,
	    &ended->room, MAX(ended->count + 1, ENTRIES_FIRST)) == 0);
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
request_log_drain(struct access_journal *journal, struct journal_ended *ended)
{
	struct journal_ended next = { 0 };

	if (ended->room <= 2 * JOURNAL_ENDED_MANY) {
		next.entries = ended->entries;
		next.room = ended->room;
	} else
		free(ended->entries);
	uv_mutex_lock(&journal->mutex);
	*ended = journal->ended;
	journal->ended = next;
	uv_mutex_unlock(&journal->mutex);
}
