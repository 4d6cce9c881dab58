#include "router/protocol/sse.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

void
sse_add_whole(struct json_writer *to, json_t *data)
{
	char *text = data == NULL ? NULL : json_dumps(data, JSON_COMPACT);

	if (text == NULL)
		to->failed = true;
	else
		json_writer_text(to, text);
	free(text);
	json_decref(data);
}

void
sse_add(struct json_writer *to, json_t *data)
{
	const char *type = json_string_value(json_object_get(data, "type"));

	json_writer_text(to, "event: ");
	json_writer_text(to, type != NULL ? type : "message");
	json_writer_text(to, "\ndata: ");
	sse_add_whole(to, data);
	json_writer_text(to, "\n\n");
}

void
sse_id(char id[SSE_ID_BYTES], const char *prefix)
{
	uint32_t numbers[3] = { 0, 0, 0 };

	/*
	 * Early in boot this can fail and yield duplicate IDs, which is
	 * harmless.
	 */
	(void)!getrandom(numbers, sizeof(numbers), GRND_NONBLOCK);
	snprintf(id, SSE_ID_BYTES, "%.14s%08x%08x%08x", prefix, numbers[0],
	    numbers[1], numbers[2]);
}
