#include <stdio.h>

#include "draw/format.h"
#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"

struct sign
node_health_sign(const struct drover_node_row *node)
{
	return drain_state(node) == DROVER_NODE_STATE_DRAIN && node->drain !=
	    DROVER_NODE_DRAIN_NONE ? sign_of(SIGN_NODE_DRAIN, node->drain) :
	    sign_of(SIGN_NODE_STATE, drain_state(node));
}

unsigned int
node_health_severity(const struct drover_node_row *node)
{
	unsigned int min = DROVER_SEVERITY_INFO;
	bool serves = (node->drain == DROVER_NODE_DRAIN_NONE ||
	    node->drain == DROVER_NODE_DRAIN_WAITING) && !node->intermittent;

	if (serves && node->state == DROVER_NODE_STATE_DOWN)
		min = DROVER_SEVERITY_MAJOR;
	else if (serves && node->state == DROVER_NODE_STATE_SUSPECT)
		min = DROVER_SEVERITY_WARNING;
	return node->severity > min ? node->severity : min;
}

/* Rank unplanned outages first, then drained nodes, then nodes in service. */
static int
rank_state(const struct drover_node_row *node)
{
	switch (drain_state(node)) {
	case DROVER_NODE_STATE_UP:
		return 5;
	case DROVER_NODE_STATE_DRAIN:
	case DROVER_NODE_STATE_ASLEEP:
		return 4;
	case DROVER_NODE_STATE_UNKNOWN:
		return 3;
	case DROVER_NODE_STATE_QUARANTINE:
		return 2;
	case DROVER_NODE_STATE_SUSPECT:
		return 1;
	default:
		return 0;
	}
}

int
node_health_compare(const struct drover_node_row *a,
    const struct drover_node_row *b)
{
	int severity = (int)node_health_severity(b) -
	    (int)node_health_severity(a);

	return severity != 0 ? severity : rank_state(a) - rank_state(b);
}

bool
node_health_is_up(const struct drover_node_row *node)
{
	return node->state != DROVER_NODE_STATE_DOWN &&
	    node->state != DROVER_NODE_STATE_SUSPECT &&
	    node->state != DROVER_NODE_STATE_ASLEEP &&
	    node->state != DROVER_NODE_STATE_UNKNOWN;
}

void
node_health_line(const struct drover_node_row *node, int64_t now_ns,
    char line[STANDING_LINE_BYTES])
{
	line[0] = '\0';
	if (node->state == DROVER_NODE_STATE_UNKNOWN) {
		str_fmt(line, STANDING_LINE_BYTES, "no contact yet");
		return;
	}
	if (node_health_is_up(node) && node->state != DROVER_NODE_STATE_AWAY)
		return;
	str_clip(line, STANDING_LINE_BYTES,
	    sign_of(SIGN_NODE_STATE, node->state).word);
	if (node->state_since != 0)
		str_add(line, STANDING_LINE_BYTES, " since %s, %s",
		    FORMAT_MOMENT(node->state_since, now_ns),
		    FORMAT_SPAN(now_ns - node->state_since));
	if (node->state_reason[0] != '\0')
		str_add(line, STANDING_LINE_BYTES, ": %s", node->state_reason);
}
