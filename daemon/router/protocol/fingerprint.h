/*
 * Computes a fingerprint of a request's structure: its options, formats,
 * templates and tools, and whether it has images, but not its text.  Requests
 * that a server accepts or rejects for their structure have the same
 * fingerprint.  Does no I/O.
 */
#ifndef DROVER_ROUTER_PROTOCOL_FINGERPRINT_H
#define DROVER_ROUTER_PROTOCOL_FINGERPRINT_H

#include <stddef.h>
#include <stdint.h>

/* Never returns 0. */
uint64_t fingerprint_of(const char *path, const char *body, size_t length);

#endif
