#include <sys/statvfs.h>

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "router/transfer/spool.h"
#include "router/transfer/state.h"
#include "router/transfer/store_path.h"

#define CHUNK_BYTES	((size_t)256 << 10)
#define WRITES_MAX	64
/* Keep 1/FREE_PART of the disk free, but at most FREE_BYTES. */
#define FREE_PART	10
#define FREE_BYTES	((uint64_t)10 << 30)

struct spool_blob {
	char	digest[STORE_DIGEST_BYTES];
	int64_t	at, size;
};

struct spool {
	uv_fs_t			 closing;	/* must be first */
	struct spools		*spools;
	uv_file			 file;
	char			 backend[SCHEDULE_NAME_BYTES];
	char			 model[SCHEDULE_MODEL_BYTES];
	char			*manifest;
	size_t			 manifest_bytes;
	/* Used only by the writer. */
	uv_loop_t		*loop;
	void			(*drained)(void *context);
	void			*context;
	uint64_t		 begun_ms;
	int64_t			 size, received;	/* bytes */
	unsigned int		 writes;	/* in progress */
	bool			 behind, failed;
	/* Protected by the mutex. */
	struct spool		*next;
	unsigned int		 users;
	unsigned int		 writers; /* the creator plus pending chunks */
	char			 followers[UPLOAD_SLOTS_PER_MODEL]
				    [SCHEDULE_NAME_BYTES];
	struct extents		 written;

	size_t			 blob_count;
	struct spool_blob	 blobs[];
};

struct spool_chunk {
	uv_fs_t		 fs;		/* must be first */
	struct spool	*spool;
	int64_t		 at;
	size_t		 length;
	char		 bytes[CHUNK_BYTES];
};

/*
 * Lay out the blobs consecutively.  Returns their total size, or -1 on
 * overflow.
 */
static int64_t
place_blobs(struct spool *spool, json_t *sizes)
{
	struct spool_blob *blob;
	const char *digest;
	json_t *size;

	json_object_foreach(sizes, digest, size) {
		blob = &spool->blobs[spool->blob_count++];
		str_set(blob->digest, sizeof(blob->digest), digest);
		blob->at = spool->size;
		blob->size = json_integer_value(size);
		if (__builtin_add_overflow(blob->at, blob->size, &spool->size))
			return -1;
	}
	return spool->size;
}

/*
 * Check for enough disk space for the spool, for Ollama's copy of the model and
 * for other transfers.
 */
static bool
has_room(struct spools *spools, const char *directory, int64_t bytes)
{
	uint64_t left, kept, needed = (uint64_t)bytes;
	const struct spool *spool;
	struct statvfs disk;

	if (bytes < 0 || statvfs(directory, &disk) != 0)
		return false;
	left = (uint64_t)disk.f_bavail * disk.f_frsize;
	kept = MIN((uint64_t)disk.f_blocks * disk.f_frsize / FREE_PART,
	    FREE_BYTES);
	uv_mutex_lock(&spools->mutex);
	for (spool = spools->first; spool != NULL; spool = spool->next)
		for (size_t i = 0; i < spool->blob_count; i++)
			needed += (uint64_t)spool->blobs[i].size;
	uv_mutex_unlock(&spools->mutex);
	return left > kept && (left - kept) / 2 > needed;
}

struct spool *
spool_begin(struct spools *spools, uv_loop_t *loop,
    const struct spool_options *options)
{
	struct spool *spool = calloc(1, sizeof(*spool) +
	    json_object_size(options->sizes) * sizeof(spool->blobs[0]));
	char *manifest = malloc(options->manifest_bytes + 1);
	int file = -1;

	if (spool != NULL && manifest != NULL && has_room(spools,
	    options->directory, place_blobs(spool, options->sizes)))
		file = open(options->directory, O_TMPFILE | O_RDWR | O_CLOEXEC,
		    0600);
	if (file == -1) {
		free(spool);
		free(manifest);
		return NULL;
	}
	spool->spools = spools;
	spool->file = file;
	str_set(spool->backend, sizeof(spool->backend), options->backend);
	str_set(spool->model, sizeof(spool->model), options->model);
	spool->manifest = memcpy(manifest, options->manifest,
	    options->manifest_bytes);
	spool->manifest_bytes = options->manifest_bytes;
	spool->loop = loop;
	spool->drained = options->drained;
	spool->context = options->context;
	spool->begun_ms = uv_now(loop);
	spool->users = spool->writers = 1;
	uv_mutex_lock(&spools->mutex);
	spool->next = spools->first;
	spools->first = spool;
	uv_mutex_unlock(&spools->mutex);
	return spool;
}

static void
on_closed(uv_fs_t *fs)
{
	struct spool *spool = (struct spool *)fs;

	uv_fs_req_cleanup(fs);
	free(spool->manifest);
	free(spool);
}

void
spool_release(struct spool *spool, uv_loop_t *loop)
{
	bool last;

	uv_mutex_lock(&spool->spools->mutex);
	last = --spool->users == 0;
	uv_mutex_unlock(&spool->spools->mutex);
	/* Close asynchronously, because freeing many GiB takes seconds. */
	if (last)
		(void)uv_fs_close(loop, &spool->closing, spool->file,
		    on_closed);
}

/* Remove a writer. The last one releases the writers' shared reference. */
static void
stop_writing(struct spool *spool)
{
	bool last;

	uv_mutex_lock(&spool->spools->mutex);
	last = --spool->writers == 0;
	uv_mutex_unlock(&spool->spools->mutex);
	if (last)
		spool_release(spool, spool->loop);
}

void
spool_end(struct spool *spool)
{
	struct spool **link = &spool->spools->first;

	uv_mutex_lock(&spool->spools->mutex);
	while (*link != spool)
		link = &(*link)->next;
	*link = spool->next;
	uv_mutex_unlock(&spool->spools->mutex);
	spool->drained = NULL;
	stop_writing(spool);
}

static void
on_written(uv_fs_t *fs)
{
	struct spool_chunk *chunk = (struct spool_chunk *)fs;
	struct spool *spool = chunk->spool;

	uv_mutex_lock(&spool->spools->mutex);
	if (fs->result != (ssize_t)chunk->length || !extents_add(
	    &spool->written, chunk->at, chunk->at + (int64_t)chunk->length))
		spool->failed = true;
	uv_mutex_unlock(&spool->spools->mutex);
	uv_fs_req_cleanup(fs);
	free(chunk);
	if (--spool->writes <= WRITES_MAX / 2 && spool->behind) {
		spool->behind = false;
		if (spool->drained != NULL)
			spool->drained(spool->context);
	}
	stop_writing(spool);
}

void
spool_flush(struct spool_chunk **flushed)
{
	struct spool_chunk *chunk = *flushed;
	struct spool *spool;
	uv_buf_t buffer;

	if (chunk == NULL)
		return;
	*flushed = NULL;
	spool = chunk->spool;
	buffer = uv_buf_init(chunk->bytes, (unsigned int)chunk->length);
	spool->received += (int64_t)chunk->length;
	if (++spool->writes >= WRITES_MAX)
		spool->behind = true;
	(void)uv_fs_write(spool->loop, &chunk->fs, spool->file, &buffer, 1,
	    chunk->at, on_written);
}

/* Returns NULL if out of memory or if the spool is no longer useful. */
static struct spool_chunk *
make_chunk(struct spool *spool, int64_t at)
{
	struct spool_chunk *chunk = spool->failed ? NULL :
	    malloc(sizeof(*chunk));
	bool wanted;

	if (chunk == NULL)
		return NULL;
	uv_mutex_lock(&spool->spools->mutex);
	wanted = spool->followers[0][0] != '\0' ||
	    uv_now(spool->loop) - spool->begun_ms <
	    (spool->received > spool->size / 4 ? SPOOL_EARLY_MS :
	    SPOOL_ALONE_MS);
	spool->writers += wanted;
	uv_mutex_unlock(&spool->spools->mutex);
	if (!wanted) {
		free(chunk);
		return NULL;
	}
	chunk->spool = spool;
	chunk->at = at;
	chunk->length = 0;
	return chunk;
}

bool
spool_write(struct spool *spool, struct spool_chunk **chunk, int64_t at,
    const char *bytes, size_t length)
{
	size_t done, count;

	for (done = 0; done < length; done += count) {
		if (*chunk == NULL)
			*chunk = make_chunk(spool, at + (int64_t)done);
		if (*chunk == NULL)
			return false;
		count = MIN(CHUNK_BYTES - (*chunk)->length, length - done);
		memcpy((*chunk)->bytes + (*chunk)->length, bytes + done, count);
		(*chunk)->length += count;
		if ((*chunk)->length == CHUNK_BYTES)
			spool_flush(chunk);
	}
	return true;
}

bool
spool_is_behind(const struct spool *spool)
{
	return spool->behind;
}

struct spool *
spool_find(struct spools *spools, const char *backend, const char *model)
{
	struct spool *spool;

	uv_mutex_lock(&spools->mutex);
	spool = spools->first;
	while (spool != NULL && (strcmp(spool->backend, backend) != 0 ||
	    !model_name_same(spool->model, model)))
		spool = spool->next;
	if (spool != NULL)
		spool->users++;
	uv_mutex_unlock(&spools->mutex);
	return spool;
}

/*
 * Return the node's entry, the first free one, or NULL.  The mutex must be
 * held.
 */
static char *
find_follower(struct spool *spool, const char *node)
{
	size_t i;

	for (i = 0; i < UPLOAD_SLOTS_PER_MODEL; i++)
		if (spool->followers[i][0] == '\0' ||
		    strcmp(spool->followers[i], node) == 0)
			return spool->followers[i];
	return NULL;
}

bool
spool_follow(struct spool *spool, const char *node)
{
	char *place;

	uv_mutex_lock(&spool->spools->mutex);
	place = find_follower(spool, node);
	if (place != NULL)
		str_set(place, SCHEDULE_NAME_BYTES, node);
	uv_mutex_unlock(&spool->spools->mutex);
	return place != NULL;
}

bool
spool_is_followed(struct spool *spool, const char *node)
{
	const char *place;
	bool follows;

	uv_mutex_lock(&spool->spools->mutex);
	place = find_follower(spool, node);
	follows = place != NULL && place[0] != '\0';
	uv_mutex_unlock(&spool->spools->mutex);
	return follows;
}

int64_t
spool_ready(struct spool *spool, int64_t at)
{
	int64_t count;

	uv_mutex_lock(&spool->spools->mutex);
	count = extents_from(&spool->written, at);
	if (count == 0 && spool->writers == 0)
		count = -1;
	uv_mutex_unlock(&spool->spools->mutex);
	return count;
}

const char *
spool_manifest(const struct spool *spool, size_t *length)
{
	*length = spool->manifest_bytes;
	return spool->manifest;
}

uv_file
spool_file(const struct spool *spool)
{
	return spool->file;
}

int64_t
spool_blob(const struct spool *spool, const char *digest, int64_t *size)
{
	size_t i;

	for (i = 0; i < spool->blob_count; i++)
		if (strcmp(spool->blobs[i].digest, digest) == 0) {
			*size = spool->blobs[i].size;
			return spool->blobs[i].at;
		}
	return -1;
}

bool
extents_add(struct extents *extents, int64_t from, int64_t to)
{
	struct extent *all = extents->all;
	size_t first = 0, next;

	while (first < extents->count && all[first].to < from)
		first++;
	for (next = first; next < extents->count && all[next].from <= to;
	    next++) {
		from = MIN(from, all[next].from);
		to = MAX(to, all[next].to);
	}
	if (next == first && extents->count == EXTENTS_MAX)
		return false;
	memmove(all + first + 1, all + next, (extents->count - next) *
	    sizeof(*all));
	all[first] = (struct extent){ from, to };
	extents->count = extents->count + 1 - (next - first);
	return true;
}

int64_t
extents_from(const struct extents *extents, int64_t at)
{
	size_t i;

	for (i = 0; i < extents->count && extents->all[i].from <= at; i++)
		if (at < extents->all[i].to)
			return extents->all[i].to - at;
	return 0;
}
