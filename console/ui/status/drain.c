#include <stdio.h>
#include <string.h>

#include "draw/format.h"
#include "draw/sign.h"
#include "lib/str.h"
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

struct action_text
drain_describe(const struct drover_node_row *node, int64_t now_ns)
{
	struct action_text text;
	char until[FORMAT_BYTES + 16] = "";

	if (node->drain_deadline != 0)
		str_fmt(until, sizeof(until), " (until %s)",
		    FORMAT_MOMENT(node->drain_deadline, now_ns));
	str_fmt(text.title, sizeof(text.title), "%s%s by %s since %s%s",
	    drain_word(node), node->drain_forced ? ", forced," : "",
	    node->drain_who, FORMAT_MOMENT(node->drain_since, now_ns), until);
	str_fmt(text.detail, sizeof(text.detail), "%s - in flight %s",
	    node->drain_reason, FORMAT_SHORT(node->in_flight, UNIT_count));
	return text;
}

static void
join_parts(struct action_text text, char line[DRAIN_LINE_BYTES])
{
	str_fmt(line, DRAIN_LINE_BYTES, "%s: %s", text.title, text.detail);
}

void
drain_line(const struct drover_node_row *node, int64_t now_ns,
    char line[DRAIN_LINE_BYTES])
{
	line[0] = '\0';
	if (node->drain != DROVER_NODE_DRAIN_NONE)
		join_parts(drain_describe(node, now_ns), line);
}

bool
hold_concerns(const struct drover_hold_row *hold, const char *node)
{
	size_t length = strlen(node);

	return strcmp(hold->scope, "cluster") == 0 ||
	    (strncmp(hold->scope, node, length) == 0 &&
	    (hold->scope[length] == '\0' || hold->scope[length] == '/'));
}

struct action_text
hold_describe(const struct drover_hold_row *hold, int64_t now_ns)
{
	struct action_text text;

	str_fmt(text.title, sizeof(text.title),
	    "hold %lld, %s of %s by %s until %s", (long long)hold->id,
	    sign_of(SIGN_HOLD_KIND, hold->kind).word, hold->scope, hold->who,
	    FORMAT_MOMENT(hold->until, now_ns));
	str_clip(text.detail, sizeof(text.detail), hold->reason);
	return text;
}

void
hold_line(const struct drover_hold_row *hold, int64_t now_ns,
    char line[DRAIN_LINE_BYTES])
{
	join_parts(hold_describe(hold, now_ns), line);
}

struct action_text
note_describe(const struct drover_note_row *note, int64_t now_ns)
{
	struct action_text text;

	str_fmt(text.title, sizeof(text.title), "note %lld on %s by %s, %s",
	    (long long)note->id, note->object, note->who,
	    FORMAT_MOMENT(note->time, now_ns));
	str_clip(text.detail, sizeof(text.detail), note->text);
	return text;
}

void
note_line(const struct drover_note_row *note, int64_t now_ns,
    char line[DRAIN_LINE_BYTES])
{
	join_parts(note_describe(note, now_ns), line);
}
