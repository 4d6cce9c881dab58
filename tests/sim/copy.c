/* Deep copies of the Raft engine's data. */
#include "tests/sim/copy.h"

#include <stdlib.h>
#include <string.h>

void *
copy_bytes(const void *bytes, size_t length)
{
	void *copy = raft_malloc(length > 0 ? length : 1);

	if (copy == NULL)
		abort();
	memcpy(copy, bytes, length);
	return copy;
}

void
copy_configuration(const struct raft_configuration *from,
    struct raft_configuration *to)
{
	unsigned int i;

	raft_configuration_init(to);
	for (i = 0; i < from->n; i++)
		if (raft_configuration_add(to, from->servers[i].id,
		    from->servers[i].address, from->servers[i].role) != 0)
			abort();
}

struct raft_entry *
copy_entries(const struct raft_entry *entries, unsigned int count)
{
	struct raft_entry *copies;
	unsigned char *batch;
	size_t length = 0;
	unsigned int i;

	if (count == 0)
		return NULL;
	for (i = 0; i < count; i++)
		length += entries[i].buf.len;
	copies = copy_bytes(entries, count * sizeof(*entries));
	batch = raft_malloc(length);
	if (batch == NULL)
		abort();
	for (i = 0, length = 0; i < count; i++) {
		copies[i].batch = batch;
		copies[i].buf.base = batch + length;
		memcpy(batch + length, entries[i].buf.base,
		    entries[i].buf.len);
		length += entries[i].buf.len;
	}
	return copies;
}

struct raft_snapshot *
copy_snapshot(const struct raft_snapshot *from)
{
	struct raft_snapshot *to = copy_bytes(from, sizeof(*from));
	unsigned char *bytes;
	size_t length = 0;
	unsigned int i;

	copy_configuration(&from->configuration, &to->configuration);
	for (i = 0; i < from->n_bufs; i++)
		length += from->bufs[i].len;
	bytes = raft_malloc(length);
	to->bufs = raft_malloc(sizeof(*to->bufs));
	if (bytes == NULL || to->bufs == NULL)
		abort();
	to->n_bufs = 1;
	to->bufs[0] = (struct raft_buffer) { bytes, length };
	for (i = 0; i < from->n_bufs; i++) {
		memcpy(bytes, from->bufs[i].base, from->bufs[i].len);
		bytes += from->bufs[i].len;
	}
	return to;
}

void
free_snapshot(struct raft_snapshot *snapshot)
{
	if (snapshot == NULL)
		return;
	raft_configuration_close(&snapshot->configuration);
	raft_free(snapshot->bufs[0].base);
	raft_free(snapshot->bufs);
	raft_free(snapshot);
}
