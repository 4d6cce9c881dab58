/*
 * An OpenSSL allocator for processes with thousands of sessions.  With
 * SSL_MODE_RELEASE_BUFFERS, OpenSSL allocates and frees a record-sized buffer
 * for every read and write.  Using malloc() for that would be slow and would
 * fragment the heap, so each thread caches some of these buffers.
 */
#ifndef DROVER_TLS_MEMORY_H
#define DROVER_TLS_MEMORY_H

/* Install the allocator.  Call this before any other OpenSSL function. */
void	tls_memory_keep(void);

#endif
