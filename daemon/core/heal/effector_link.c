#include "core/heal/step_route.h"

#include <string.h>

#define RETRY_MS	1000

static bool
handle_input(void *context, const char *bytes, size_t length)
{
	struct effector_link *link = context;

	return effector_lines_add(&link->lines, bytes, length, link->heard,
	    link->context) == 0;
}

/* Discard a partial line, so that it does not corrupt the next connection. */
static void
handle_disconnect(void *context)
{
	struct effector_link *link = context;

	link->lines.length = 0;
}

static const struct pipe_link_calls calls = {
	.heard = handle_input,
	.down = handle_disconnect,
};

void
effector_link_start(struct effector_link *link, uv_loop_t *loop,
    const char *runtime_directory, effector_link_heard *heard_it,
    void *context)
{
	memset(link, 0, sizeof(*link));
	link->heard = heard_it;
	link->context = context;
	pipe_link_start(&link->link, loop, runtime_directory,
	    EFFECTOR_SOCKET, RETRY_MS, &calls, link);
}

void
effector_link_send(struct effector_link *link,
    const struct effector_message *message)
{
	char line[EFFECTOR_LINE_MAX];
	int length = effector_message_write(message, line, sizeof(line));

	if (length >= 0)
		pipe_link_send(&link->link, line, (size_t)length);
}
