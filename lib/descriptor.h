/* Messages of a fixed size on a UNIX socket, which may carry a descriptor. */
#ifndef DROVER_LIB_DESCRIPTOR_H
#define DROVER_LIB_DESCRIPTOR_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Send a message, with a descriptor unless "file" is negative. */
bool	descriptor_send(int socket, const void *bytes, size_t size, int file);
/*
 * Receive a message.  *file is its descriptor, which the caller closes, or -1.
 * Returns 0, or a negative errno, which is -EPIPE at the end of the input.
 */
int	descriptor_receive(int socket, void *bytes, size_t size, int *file);
/* Check which user has opened the other end of the socket. */
bool	descriptor_peer_is(int socket, uid_t user);

#endif
