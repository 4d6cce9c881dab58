/*
 * An OpenSSL allocator for processes with thousands of sessions.  With
 * SSL_MODE_RELEASE_BUFFERS, OpenSSL allocates and frees a record-sized buffer
 * for every read and write.  Using malloc() for that would be slow and would
 * fragment the heap, so each thread caches some of these buffers.
 */
#include "tls/tls.h"

#include <malloc.h>
#include <stdlib.h>

#include <openssl/crypto.h>

/* The range of cached sizes, from a record buffer to a handshake buffer. */
#define BUFFER_BYTES_MIN	((size_t)16 << 10)
#define BUFFER_BYTES		((size_t)22 << 10)
#define KEPT_MAX		64

struct buffer {
	struct buffer	*next;
};

static _Thread_local struct buffer *kept;
static _Thread_local unsigned int kept_count;

static void *
cached_malloc(size_t size, const char *file, int line)
{
	struct buffer *buffer = kept;

	(void)file;
	(void)line;
	if (size < BUFFER_BYTES_MIN || size > BUFFER_BYTES)
		return malloc(size);
	if (buffer == NULL)
		return malloc(BUFFER_BYTES);
	kept = buffer->next;
	kept_count--;
	return buffer;
}

static void
cached_free(void *memory, const char *file, int line)
{
	struct buffer *buffer = memory;

	(void)file;
	(void)line;
	if (memory == NULL || kept_count == KEPT_MAX ||
	    malloc_usable_size(memory) < BUFFER_BYTES ||
	    malloc_usable_size(memory) > BUFFER_BYTES + BUFFER_BYTES_MIN) {
		free(memory);
		return;
	}
	buffer->next = kept;
	kept = buffer;
	kept_count++;
}

static void *
plain_realloc(void *memory, size_t size, const char *file, int line)
{
	(void)file;
	(void)line;
	return realloc(memory, size);
}

void
tls_memory_keep(void)
{
	(void)CRYPTO_set_mem_functions(cached_malloc, plain_realloc,
	    cached_free);
}
