#include <stdio.h>
#include <string.h>

#include "draw/format.h"
#include "draw/sign.h"
#include "status/status.h"

unsigned int
drain_state(const struct drover_node_row *node)
{
	if (node->drain == DROVER_NODE_DRAIN_NONE ||
	    node->drain == DROVER_NODE_DRAIN_WAITING ||
	    node->state == DROVER_NODE_STATE_DOWN)
		return node->state;
	return DROVER_NODE_STATE_DRAIN;
}

const char *
drain_word(const struct drover_node_row *node)
{
	return node->drain == DROVER_NODE_DRAIN_NONE ? "" :
	    sign_of(SIGN_NODE_DRAIN, node->drain).word;
}

void
drain_line(const struct drover_node_row *node, int64_t now_ns,
    char line[DRAIN_LINE_BYTES])
{
	int length;

	line[0] = '\0';
	if (node->drain == DROVER_NODE_DRAIN_NONE)
		return;
	length = snprintf(line, DRAIN_LINE_BYTES, "%s%s by %s since %s",
	    drain_word(node), node->drain_forced ? ", forced," : "",
	    node->drain_who, FORMAT_MOMENT(node->drain_since, now_ns));
	if (node->drain_deadline != 0)
		length +=
		    snprintf(line + length, DRAIN_LINE_BYTES - (size_t)length,
		    " (until %s)", FORMAT_MOMENT(node->drain_deadline, now_ns));
	snprintf(line + length, DRAIN_LINE_BYTES - (size_t)length,
	    ": %s - in flight %s", node->drain_reason,
	    FORMAT_SHORT(node->in_flight, UNIT_count));
}

bool
hold_concerns(const struct drover_hold_row *hold, const char *node)
{
	size_t length = strlen(node);

	return strcmp(hold->scope, "cluster") == 0 ||
	    (strncmp(hold->scope, node, length) == 0 &&
	    (hold->scope[length] == '\0' || hold->scope[length] == '/'));
}

void
hold_line(const struct drover_hold_row *hold, int64_t now_ns,
    char line[DRAIN_LINE_BYTES])
{
	snprintf(line, DRAIN_LINE_BYTES,
	    "hold %lld, %s of %s by %s until %s: %s", (long long)hold->id,
	    sign_of(SIGN_HOLD_KIND, hold->kind).word, hold->scope, hold->who,
	    FORMAT_MOMENT(hold->until, now_ns), hold->reason);
}

void
note_line(const struct drover_note_row *note, int64_t now_ns,
    char line[DRAIN_LINE_BYTES])
{
	snprintf(line, DRAIN_LINE_BYTES, "note %lld on %s by %s, %s: %s",
	    (long long)note->id, note->object, note->who,
	    FORMAT_MOMENT(note->time, now_ns), note->text);
}
