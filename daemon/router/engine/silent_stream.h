/*
 * Adds the router's own bytes to a stream: heartbeats, which keep a silent one
 * open through proxies (router.heartbeat_time), and errors.
 *
 * If the response has not started, the first heartbeat commits status 200 and
 * the headers.  The request still does not count as started, so it can be
 * retried, and its real status and first token are recorded.  The response
 * that follows is fitted into the open stream.
 */
#ifndef DROVER_ROUTER_ENGINE_SILENT_STREAM_H
#define DROVER_ROUTER_ENGINE_SILENT_STREAM_H

#include <stddef.h>
#include <string.h>

#include "router/engine/request.h"

/* Return true if the client gets no heartbeat before the status. */
bool	silent_stream_awaits_status(const struct request *request);
/* Send a heartbeat if one is due.  Called at every sweep. */
void	silent_stream_poll(struct request *request);
/* Like response_write(), for a response whose head is committed. */
int	silent_stream_write(struct request *request, const char *bytes,
	    size_t length);
/* End such a response, with its error if it has an error status. */
void	silent_stream_end(struct request *request, bool client_left);
/* Return a new error that the client of the request in context shows. */
json_t	*silent_stream_make_error(const void *context, int status,
	    const char *message);

/* Check whether the client shows only errors of silent_stream_make_error(). */
bool	silent_stream_needs_message(const struct request *request);
/*
 * Append an error in this format to a stream that has started.  Returns false
 * if out of memory.
 */
bool	silent_stream_add_error(struct request *request,
	    const struct heartbeat_format *format, const char *message);
/*
 * Append an error to a stream that is about to be cut, if its format is known,
 * since some clients overlook a missing end.
 */
void	silent_stream_report_cut(struct request *request, const char *message);

/* Remember the last bytes of the response body. */
static inline void
silent_stream_record(struct request *request, const char *bytes, size_t length)
{
	char *ending = request->response.silence.ending;
	const size_t size = HEARTBEAT_ENDING_BYTES;

	if (length >= size) {
		memcpy(ending, bytes + length - size, size);
		return;
	}
	for (size_t i = 0; i < length; i++) {
		memmove(ending, ending + 1, size - 1);
		ending[size - 1] = bytes[i];
	}
}

#endif
