/*
 * A non-blocking connection from the core to the socket of another droverd
 * process.  It reconnects when that process restarts.  Data sent while
 * disconnected is dropped.
 */
#ifndef DROVER_CORE_PIPE_LINK_H
#define DROVER_CORE_PIPE_LINK_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

struct pipe_link_calls {
	/* Handle received bytes.  Returns false to close the connection. */
	bool	(*heard)(void *context, const char *bytes, size_t length);
	void	(*down)(void *context);		/* may be NULL */
};

struct pipe_link {
	uv_loop_t			*loop;
	uv_pipe_t			*pipe;		/* NULL if closed */
	uv_connect_t			 connecting;
	uv_timer_t			 retry;
	const struct pipe_link_calls	*calls;
	void				*context;
	char				 path[PATH_MAX];
	bool				 up;
	bool				 stopping;
};

/* Start connecting to the socket DIRECTORY/NAME. */
void	pipe_link_start(struct pipe_link *link, uv_loop_t *loop,
	    const char *directory, const char *name, uint64_t retry_ms,
	    const struct pipe_link_calls *calls, void *context);
/* Close the link.  The caller must run the loop until it is empty. */
void	pipe_link_stop(struct pipe_link *link);
/* Queue a copy of the bytes for sending. */
void	pipe_link_send(struct pipe_link *link, const void *bytes,
	    size_t length);
/* Return the number of bytes that are queued but not yet written. */
size_t	pipe_link_waiting(const struct pipe_link *link);

#endif
