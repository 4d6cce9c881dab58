#include <math.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"

/* Certificates are renewed earlier, so less time left means a failure. */
#define CERTIFICATE_LOW_S	(7 * 86400.0)

static bool
is_current(const struct ui_data *data, const struct drover_member_row *member)
{
	unsigned int state = quorum_node_state(data, member);

	return state != DROVER_NODE_STATE_DOWN &&
	    state != DROVER_NODE_STATE_UNKNOWN;
}

struct sign
member_sign(const struct ui_data *data, const struct drover_member_row *member)
{
	static const char *const down[] = {"voter down", "standby down"};
	static const char *const suspect[] = {"voter suspect",
		"standby suspect"};
	unsigned int state = quorum_node_state(data, member);
	struct sign sign = sign_of(SIGN_NODE_STATE, state);
	unsigned int kind = quorum_kind(data, member);
	bool standby = kind != DROVER_MEMBER_KIND_VOTER;

	if (state == DROVER_NODE_STATE_ASLEEP)
		return sign;
	/* Show the role too, since a lost voter matters more than a standby. */
	if (state == DROVER_NODE_STATE_DOWN ||
	    state == DROVER_NODE_STATE_SUSPECT) {
		sign.word = state == DROVER_NODE_STATE_DOWN ? down[standby] :
		    suspect[standby];
		return sign;
	}
	return member->role == DROVER_MEMBER_ROLE_FOLLOWS ?
	    sign_of(SIGN_MEMBER_KIND, kind) :
	    sign_of(SIGN_MEMBER_ROLE, member->role);
}

static double
certificate_s(const struct ui_data *data,
    const struct drover_member_row *member)
{
	return member->certificate == 0 ? NAN :
	    (double)(member->certificate - data->now_ns) / (double)NS_PER_S;
}

bool
member_is_ill(const struct ui_data *data,
    const struct drover_member_row *member)
{
	if (quorum_node_state(data, member) == DROVER_NODE_STATE_ASLEEP)
		return false;
	return member->problem[0] != '\0' || member->disk_full ||
	    member->diverged || member->leader[0] == '\0' ||
	    quorum_node_state(data, member) == DROVER_NODE_STATE_SUSPECT ||
	    certificate_s(data, member) < CERTIFICATE_LOW_S ||
	    !is_current(data, member);
}

void
member_lag(const struct ui_data *data, const void *row,
    char text[FORMAT_BYTES], enum role *role)
{
	const struct drover_member_row *member = row;

	(void)role;
	if (is_current(data, member))
		format_short(text, member->lag, UNIT_count);
}

void
member_chain(const struct ui_data *data, const void *row,
    char text[FORMAT_BYTES], enum role *role)
{
	const struct drover_member_row *member = row;

	if (member->diverged) {
		str_fmt(text, FORMAT_BYTES, "DIFFERS");
		*role = ROLE_CRITICAL;
	} else if (member->chain[0] != '\0' && is_current(data, member)) {
		str_fmt(text, FORMAT_BYTES, "same");
	}
}

void
member_link(const struct ui_data *data, const void *row,
    char text[FORMAT_BYTES], enum role *role)
{
	const struct drover_member_row *member = row;

	(void)role;
	if (quorum_is_here(data, member))
		str_fmt(text, FORMAT_BYTES, "here");
	else if (is_current(data, member))
		format_short(text, member->latency, UNIT_ms);
}

void
member_certificate(const struct ui_data *data, const void *row,
    char text[FORMAT_BYTES], enum role *role)
{
	double left_s = certificate_s(data, row);

	if (isnan(left_s))
		return;
	if (left_s < CERTIFICATE_LOW_S)
		*role = ROLE_MAJOR;
	if (left_s <= 0)
		str_fmt(text, FORMAT_BYTES, "! exp.");
	else if (left_s < 86400)
		str_fmt(text, FORMAT_BYTES, "! %.0fh", left_s / 3600);
	else
		str_fmt(text, FORMAT_BYTES, "%s%.0fd", *role == ROLE_MAJOR ?
		    "! " : "", left_s / 86400);
}

/* For example: "n1 is the leader; 2/3 voters reachable, 2 needed; term 4". */
void
member_quorum_draw(const struct ui_data *data, struct grid *grid, int y)
{
	struct quorum quorum = quorum_of(data);
	bool decides = quorum_decides(&quorum);
	int x = 0;

	if (quorum.members == 0)
		return;
	if (quorum.removed) {
		x = 1 + grid_glyph(grid, y, 0, ROLE_MAJOR, GLYPH_ALARM);
		grid_rest(grid, y, x, ROLE_MAJOR,
		    "this node was removed from the cluster");
		return;
	}
	if (!decides)
		x = 1 + grid_glyph(grid, y, 0, ROLE_MAJOR, GLYPH_ALARM);
	if (quorum.leader[0] != '\0')
		x += grid_print(grid, y, x, ROLE_STRONG, "%s is the leader",
		    quorum.leader);
	else
		x += grid_rest(grid, y, x, ROLE_MAJOR, "no leader");
	if (decides && quorum.voters == 1 && data_has_others(data)) {
		grid_rest(grid, y, x, ROLE_NOTICE,
		    ", and decides alone until three nodes are voters");
		return;
	}
	if (quorum.voters > 0)
		x += grid_print(grid, y, x, quorum.reachable < quorum.needed ?
		    ROLE_MAJOR : quorum.reachable < quorum.voters ?
		    ROLE_WARNING : ROLE_TEXT,
		    "; %d/%d voters reachable, %d needed", quorum.reachable,
		    quorum.voters, quorum.needed);
	if (decides && quorum.reachable == quorum.needed)
		x += grid_rest(grid, y, x, ROLE_NOTICE, ", so none may fail");
	else if (decides && quorum.reachable > quorum.needed)
		x += grid_print(grid, y, x, ROLE_TEXT, ", so %d may fail",
		    quorum.reachable - quorum.needed);
	if (decides)
		grid_print(grid, y, x, ROLE_DIM, "; term %lld",
		    (long long)quorum.term);
	else
		grid_rest(grid, y, x, ROLE_MAJOR,
		    ": repairs and changes are blocked");
}

/* Draw a name and its value. Returns the column for the next pair. */
static int
draw_value(struct grid *grid, int y, int x, const char *name, double value,
    enum unit unit)
{
	x += grid_print(grid, y, x, ROLE_DIM, "%s ", name);
	return x + 2 +
	    grid_print(grid, y, x, ROLE_TEXT, "%s", FORMAT_LONG(value, unit));
}

static void
draw_log(const struct drover_member_row *row, struct grid *grid, int y)
{
	int x = grid_print(grid, y, 0, ROLE_TEXT, "entries: ");

	x += grid_print(grid, y, x, ROLE_TEXT,
	    "last %lld, committed %lld, applied %lld, snapshot %lld",
	    (long long)row->last_index,
	    (long long)row->commit_index, (long long)row->applied_index,
	    (long long)row->snapshot_index);
	if (row->log_base != 0)
		grid_print(grid, y, x, ROLE_TEXT, "; log starts after %lld",
		    (long long)row->log_base);
}

static void
draw_disk(const struct drover_member_row *row, struct grid *grid, int y)
{
	int x = draw_value(grid, y, 0, "append: last", row->append_last,
	    UNIT_ms);

	x = draw_value(grid, y, x, "mean", row->append_mean, UNIT_ms);
	x = draw_value(grid, y, x, "longest", row->append_longest, UNIT_ms);
	draw_value(grid, y, x, "of", row->appends, UNIT_count);
	x = draw_value(grid, y + 1, 0, "log", row->log_size, UNIT_bytes);
	x = draw_value(grid, y + 1, x, "state", row->state_size, UNIT_bytes);
	x = draw_value(grid, y + 1, x, "pending", row->outstanding, UNIT_count);
	if (row->disk_full)
		grid_rest(grid, y + 1, x, ROLE_MAJOR, "! the disk is full");
}

/* Draw the member's problems, one per row. Returns the next free row. */
static int
draw_problems(const struct ui_data *data, const struct drover_member_row *row,
    struct grid *grid, int y)
{
	const struct drover_node_row *node = data_node(data, row->name);
	char line[STANDING_LINE_BYTES] = "";

	if (node != NULL)
		node_health_line(node, data->now_ns, line);
	if (line[0] != '\0')
		grid_rest(grid, y++, 0,
		    sign_of(SIGN_NODE_STATE, node->state).role, line);
	if (row->diverged)
		grid_rest(grid, y++, 0, ROLE_CRITICAL,
		    "! its state has diverged from this node's; remove it and "
		    "join it again");
	else if (row->problem[0] != '\0' && (node == NULL ||
	    strcmp(row->problem, node->state_reason) != 0))
		grid_print(grid, y++, 0, ROLE_MAJOR, "! %s", row->problem);
	return y;
}

void
member_draw(const struct ui_data *data, const struct drover_member_row *row,
    struct grid *grid, int y)
{
	grid_rule(grid, y, row->name);
	y = draw_problems(data, row, grid, y + 1);
	grid_print(grid, y, 0, ROLE_TEXT, "%s, of %s in all%s%s; %s%s, "
	    "term %lld",
	    sign_of(SIGN_MEMBER_KIND, quorum_kind(data, row)).word,
	    FORMAT_SHORT(row->voters, UNIT_count), row->address[0] != '\0' ?
	    ", at " : "", row->address, row->leader[0] != '\0' ? "led by " :
	    "without a leader", row->leader, (long long)row->term);
	draw_log(row, grid, y + 1);
	draw_disk(row, grid, y + 2);
	grid_print(grid, y + 4, 0, ROLE_DIM, "feature level %lld  chain %s%s"
	    "%s", (long long)row->feature_level, row->chain,
	    row->certificate != 0 ? "  certificate until " : "",
	    row->certificate != 0 ? FORMAT_MOMENT(row->certificate,
	    data->now_ns) : "");
}
