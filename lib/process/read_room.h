/*
 * A uv_alloc_cb that returns one static buffer.  The streams of a loop can
 * share it, because each read callback consumes its data before the next read.
 */
#ifndef DROVER_PROCESS_READ_ROOM_H
#define DROVER_PROCESS_READ_ROOM_H

#include <uv.h>

static inline void
read_room(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
	static char bytes[4096];

	(void)handle;
	(void)suggested;
	*buffer = uv_buf_init(bytes, sizeof(bytes));
}

#endif
