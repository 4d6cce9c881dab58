/*
 * The confined process that reads a server's packets.  Its parent sends it a
 * packet socket, and another one whenever the server's addresses change.
 */
#ifndef DROVER_CAPTURE_WORKER_H
#define DROVER_CAPTURE_WORKER_H

#include <stdint.h>

/* The reader exits within this time after its parent has closed the link. */
#define CAPTURE_FINISH_MS	1000

/* Confine this process, and read until the parent closes the link. */
void	capture_worker_run(uint16_t port) __attribute__((noreturn));
/* Send the core a status that says why its server will not be read. */
void	capture_worker_refuse(const char *format, ...)
	    __attribute__((format(printf, 1, 2)));

#endif
