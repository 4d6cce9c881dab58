#include "router/transfer/state.h"

#include <string.h>

void
store_readers_acquire(struct store_readers *readers,
    struct store_reader *reader)
{
	struct store_reader *idle = readers->idle;

	reader->follows_links = true;
	uv_mutex_lock(&readers->mutex);
	for (size_t i = 0; i < readers->count && reader->socket == -1; i++)
		if (strcmp(idle[i].store.backend, reader->store.backend) == 0 &&
		    strcmp(idle[i].store.path, reader->store.path) == 0) {
			reader->socket = idle[i].socket;
			idle[i] = idle[--readers->count];
		}
	uv_mutex_unlock(&readers->mutex);
}

void
store_readers_release(struct store_readers *readers,
    struct store_reader *reader)
{
	if (reader->socket == -1)
		return;
	uv_mutex_lock(&readers->mutex);
	if (readers->count == STORE_READERS_MAX) {
		store_reader_close(&readers->idle[0]);
		readers->idle[0] = readers->idle[--readers->count];
	}
	readers->idle[readers->count++] = *reader;
	uv_mutex_unlock(&readers->mutex);
	reader->socket = -1;
}
