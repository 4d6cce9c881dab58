/* Removes the rights that the processes of drover-capture no longer need. */
#ifndef DROVER_CAPTURE_SANDBOX_H
#define DROVER_CAPTURE_SANDBOX_H

/* The reader's descriptors: its link to its parent, and the core's socket. */
#define CAPTURE_PARENT_FD	0
#define CAPTURE_CORE_FD		1

/* Both return 0, or a negative errno after which the process must exit. */

/*
 * Confine the reader, which then can only receive, allocate memory, and write
 * to the core.  It must have one thread.  Its other descriptors are closed.
 */
int	capture_sandbox_reader(void);
/* Leave the parent the rights to open packet sockets and to kill the reader. */
int	capture_sandbox_parent(void);

#endif
