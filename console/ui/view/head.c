/* The header of every screen, which has one or two rows. */

#include <math.h>
#include <string.h>

#include "config/backend_kind.h"
#include "data/throughput.h"
#include "draw/sign.h"
#include "detect/alarm.h"
#include "lib/str.h"
#include "lib/util.h"
#include "state/past.h"
#include "status/status.h"
#include "text.h"
#include "view/view.h"
#include "when.h"

#define NARROW		60	/* below this width, omit the names */
#define RATE_PERIOD_S	10	/* over which the rates are averaged */
#define LABEL_WIDTH	80	/* below this width, omit the rates' label */
#define WIDE		100
/* Warn when the data from other nodes is older than this. */
#define OLD_NS		(INT64_C(10) * NS_PER_S)
#define STATES		8
#define STATES_LEAST	8	/* columns needed for "1 down" and more */
#define CLUSTER_WIDTH	16

struct totals {
	int	nodes;
	int	by_state[STATES];
	double	requests, tokens, ttft, waiting, errors;
	int	backends, backends_up, backends_asleep;
	int	backends_failing;	/* although they are up */
	int	rejected, unexplained;	/* recent requests */
	bool	is_partial;	/* some direct requests are not counted */
	bool	unseen;		/* a node has never reported */
	double	cpu, memory;
	/* The only backend of the only node, or NULL. */
	const struct drover_backend_row *server;
};

static struct totals
compute_totals(const struct ui_data *data)
{
	const struct model_summary *routed = &data->serving.total;
	struct throughput now = throughput_current(data);
	struct totals sum = {.requests = now.requests,
	    .tokens = now.tokens, .ttft = NAN,
	    .waiting = routed->waiting, .errors = served_error_percent(routed),
	    .cpu = NAN, .memory = NAN};
	unsigned int state;

	ROW_EACH(node, data, node) {
		sum.nodes++;
		state = drain_state(node);
		sum.by_state[state < STATES ? state : 0]++;
		sum.ttft = fmax(sum.ttft, node->ttft);
		sum.waiting = metric_plus(sum.waiting, node->requests_deferred);
		sum.unseen |= node->sampled == 0;
		sum.cpu = fmax(sum.cpu, node->cpu_busy);
		sum.memory = fmax(sum.memory, node->memory_used);
	}
	/* Count the rows, because a node that is down reports no totals. */
	ROW_EACH_WITH_DOWN(backend, data, backend) {
		sum.backends++;
		sum.backends_asleep +=
		    backend->state == DROVER_BACKEND_STATE_ASLEEP;
		sum.backends_up += backend->state == DROVER_BACKEND_STATE_UP;
		sum.backends_failing +=
		    backend->state == DROVER_BACKEND_STATE_UP &&
		    serving_backend_fails(&data->serving, backend);
	}
	if (sum.nodes == 1)
		sum.server = data_only_backend(data);
	sum.rejected = requests_count_recent(data, ENDING_REJECTED);
	sum.unexplained = requests_count_recent(data, ENDING_UNKNOWN);
	if (!isnan(data->recent.now[TRAFFIC_ttft_p50]))
		sum.ttft = data->recent.now[TRAFFIC_ttft_p50];
	sum.is_partial = (routed->unseen & UNSEEN_REQUESTS) != 0 ||
	    ((routed->unseen & UNSEEN_TOKENS) != 0 && sum.tokens > 0);
	sum.requests = served_mask(routed, UNSEEN_REQUESTS, sum.requests);
	sum.tokens = served_mask(routed, UNSEEN_TOKENS, sum.tokens);
	sum.waiting = bypass_mask(bypass_exists(data), sum.waiting);
	return sum;
}

/*
 * Draw right-aligned text, followed by the zone of the screen's times unless
 * that is UTC.  Returns the column at which other text must end.
 */
static int
put_writer(struct grid *grid, enum role role, const char *state,
    int64_t time_ns)
{
	int64_t offset_s = format_offset_s(time_ns / NS_PER_S);
	char text[64 + WHEN_BYTES], zone[WHEN_BYTES];
	int width;

	str_clip(text, sizeof(text), state);
	if (offset_s != 0)
		str_add(text, sizeof(text), " %s",
		    when_format_zone(zone, offset_s));
	width = (int)strlen(text);
	if (width > grid->width - 8)
		width = grid->width - 8;
	grid_text(grid, 0, grid->width - width, width, role, text);
	return grid->width - width - 1;
}

/* Draw the writer's state and the displayed time at the right. */
static int
draw_writer(const struct ui *ui, const struct ui_data *data, struct grid *grid)
{
	char text[64], when[FORMAT_BYTES] = "";
	enum role role = ROLE_GOOD;
	double age = (double)(data->now_ns - data->heartbeat_ns) / NS_PER_S;

	if (ui->replay.active) {
		format_date(when, ui->replay.time_ns);
		str_fmt(text, sizeof(text), "%s %s, by %s",
		    ui->replay.playing ?
		    "REPLAY plays" : "REPLAY", when, past_pace_name(ui));
		return put_writer(grid, ROLE_REPLAY, text, ui->replay.time_ns);
	}
	if (data->attached && data->lost) {
		format_age(when, (double)(data->now_ns - data->seen_ns) /
		    NS_PER_S);
		str_fmt(text, sizeof(text), "LOST%s%s%s", ui->plain ? "" :
		    " seen ", ui->plain ? "" : when, ui->plain ? "" :
		    " ago");
		return put_writer(grid, ROLE_MAJOR, text, data->now_ns);
	}
	switch (data->attached ? data->liveness : DROVER_WRITER_CLOSED) {
	case DROVER_WRITER_ALIVE:
	case DROVER_WRITER_SUPERSEDED:
		if (!ui->plain && grid->width >= WIDE)
			format_date(when, data->now_ns);
		else if (!ui->plain)
			format_clock(when, data->now_ns);
		str_fmt(text, sizeof(text), "LIVE%s%s",
		    *when != '\0' ? " " : "", when);
		break;
	case DROVER_WRITER_HUNG:
		role = ROLE_MAJOR;
		format_age(when, age);
		str_fmt(text, sizeof(text), "HUNG%s%s", ui->plain ? "" :
		    " ", ui->plain ? "" : when);
		break;
	case DROVER_WRITER_DEAD:
		role = ROLE_MAJOR;
		format_clock(when, data->heartbeat_ns);
		str_fmt(text, sizeof(text), "DEAD since %s", when);
		break;
	case DROVER_WRITER_IMAGE:
		role = ROLE_NOTICE;
		str_fmt(text, sizeof(text), "IMAGE");
		break;
	default:
		role = ROLE_NOTICE;
		format_clock(when, data->heartbeat_ns);
		str_fmt(text, sizeof(text), data->attached ?
		    "CLOSED at %s" : "WAITING", when);
	}
	return put_writer(grid, role, text, data->now_ns);
}

/* Format "10 up 1 down". Unless "whole" is set, omit "10 up". */
static int
states_text(const struct totals *sum, bool whole, char *text, size_t size)
{
	static const unsigned int order[STATES] = {DROVER_NODE_STATE_UP,
		DROVER_NODE_STATE_DOWN, DROVER_NODE_STATE_SUSPECT,
		DROVER_NODE_STATE_QUARANTINE, DROVER_NODE_STATE_DRAIN,
		DROVER_NODE_STATE_AWAY, DROVER_NODE_STATE_ASLEEP,
		DROVER_NODE_STATE_UNKNOWN};
	bool all_up = sum->by_state[DROVER_NODE_STATE_UP] == sum->nodes;
	int i;

	text[0] = '\0';
	for (i = whole || all_up ? 0 : 1; i < STATES; i++)
		if (sum->by_state[order[i]] > 0)
			str_add(text, size, "%s%d %s", *text != '\0' ? " " : "",
			    sum->by_state[order[i]],
			    sign_of(SIGN_NODE_STATE, order[i]).word);
	return (int)strlen(text);
}

/* On one machine, name its only server.  Returns false if there is none. */
static bool
draw_server(const struct totals *sum, struct grid *grid, int x, int end)
{
	static const char *const titles[] = {
#define KIND(context, NAME, value, word, driver, title, ...)	[value] = title,
		DROVER_BACKEND_KINDS(KIND, 0)
#undef KIND
	};
	const struct drover_backend_row *server = sum->server;
	const char *title = NULL;
	char text[192];

	if (server == NULL || sum->by_state[DROVER_NODE_STATE_UP] == 0)
		return false;
	if (server->kind < ARRAY_SIZE(titles) &&
	    !backend_traits(server->kind)->generic)
		title = titles[server->kind];
	str_fmt(text, sizeof(text), "%s%s%s on %s",
	    title != NULL ? title : server->name,
	    server->version[0] != '\0' ? " " : "",
	    server->version, server->node);
	if (text_columns(text, false) <= end - x)
		grid_text(grid, 0, x, end - x, ROLE_TEXT, text);
	return true;
}

static void
draw_states(const struct totals *sum, struct grid *grid, int x, int end)
{
	char total[32], states[160], text[sizeof(total) + sizeof(states)];
	int available, length = states_text(sum, true, states, sizeof(states));

	str_fmt(total, sizeof(total), "%d %s: ", sum->nodes,
	    sum->nodes == 1 ? "machine" : "nodes");
	available = end - x - (int)strlen(total);
	if (length > available)
		length = states_text(sum, false, states, sizeof(states));
	/* If even that does not fit, drop the total too. */
	if (length > available && sum->nodes > 1)
		total[0] = '\0';
	str_fmt(text, sizeof(text), "%s%s", total, states);
	if (end - x >= MIN(STATES_LEAST, (int)strlen(text)))
		grid_text(grid, 0, x, end - x, ROLE_TEXT, text);
}

static int
draw_plans(const struct cluster_health *health, struct grid *grid, int x,
    int end)
{
	int count = health->proposed > 0 ? health->proposed : health->plans;
	char text[48];

	if (count == 0)
		return x;
	str_fmt(text, sizeof(text), "%d plan%s %s", count, count == 1 ?
	    " needs" : "s need", health->proposed > 0 ? "approval" : "review");
	if ((int)strlen(text) > end - x)
		str_fmt(text, sizeof(text), "%d plan%s", count,
		    count == 1 ? "" : "s");
	return x + 2 + grid_text(grid, 0, x, end - x, ROLE_WARNING, text);
}

/* Include the unused models, which an incident's title counts too. */
static int
count_affected(const struct ui_serving *serving)
{
	int count = 0;

	for (uint32_t i = 0; i < serving->count; i++)
		count += served_is_unavailable(&serving->models[i]) ||
		    served_severity(&serving->models[i]) > DROVER_SEVERITY_INFO;
	return count;
}

/* Report the models whose requests fail, if there is room. */
static int
draw_outage(const struct ui_serving *serving, struct grid *grid, int x, int end)
{
	const struct model_summary *worst = serving->worst;
	char text[160];
	int count;

	if (worst == NULL)
		return x;
	count = serving->outages > 1 || served_is_unavailable(worst) ?
	    count_affected(serving) : 1;
	str_fmt(text, sizeof(text), "%s %s", worst->name,
	    served_is_unavailable(worst) ? served_outage_phrase(worst) :
	    served_is_stalled(worst) ? "is stalled" : "has errors");
	if (count > 1)
		str_add(text, sizeof(text), " (and %d more)", count - 1);
	if (serving->outages > 1 ||
	    (count > 1 && text_columns(text, false) > end - x))
		str_fmt(text, sizeof(text), "%d models affected", count);
	if (text_columns(text, false) > end - x)
		return x;
	return x + 2 + grid_text(grid, 0, x, end - x, ROLE_MAJOR, text);
}

/* Report a failing drover process if it is hung or is the only problem. */
static int
draw_process(const struct cluster_health *health, struct grid *grid, int x,
    int end)
{
	const struct drover_process_row *process = health->process;
	char text[160];

	if (process == NULL || (!health->hidden &&
	    process->state != DROVER_PROCESS_STATE_HUNG))
		return x;
	str_fmt(text, sizeof(text), "%s on %s %s", process->name,
	    process->node, process_trouble(process));
	return x + 2 + grid_text(grid, 0, x, end - x, ROLE_MINOR, text);
}

static int
draw_notes(const struct ui *ui, const struct ui_data *data,
    struct grid *grid, int x, int end)
{
	static const char *const notes[] = {"FROZEN", "slow link", "lapped"};
	const bool on[] = {ui->frozen, ui->slow, data->lapped};
	const struct drover_node_row *next = ui->roll.node[0] == '\0' ? NULL :
	    roll_first(ui, data);
	char text[96];
	int i;

	if (next != NULL) {
		str_fmt(text, sizeof(text), "rolling, next %s", next->name);
		x += 2 + grid_text(grid, 0, x, end - x, ROLE_WARNING, text);
	}
	for (i = 0; i < 3; i++)
		if (on[i])
			x += 2 + grid_text(grid, 0, x, end - x, ROLE_WARNING,
			    notes[i]);
	return x;
}

/* Return the age of the other nodes' data if it is stale, or else 0. */
static int64_t
others_age_ns(const struct ui *ui, const struct ui_data *data)
{
	int64_t age_ns = data->now_ns - data->others_ns;

	return ui->replay.active || data->lost || data->others_ns == 0 ||
	    data->liveness != DROVER_WRITER_ALIVE || age_ns < OLD_NS ? 0 :
	    age_ns;
}

static int
draw_age(const struct ui *ui, int64_t age_ns, struct grid *grid, int x, int end)
{
	char text[FORMAT_BYTES + 16];

	if (age_ns == 0)
		return x;
	str_fmt(text, sizeof(text), "others %s%sold",
	    ui->plain ? "" : FORMAT_SPAN(age_ns), ui->plain ? "" : " ");
	return x + 2 + grid_text(grid, 0, x, end - x, ROLE_WARNING, text);
}

static int
draw_severity(unsigned int severity, struct grid *grid, int x, int end)
{
	struct sign sign = sign_severity(severity);

	if (severity == DROVER_SEVERITY_INFO) {
		grid_glyph(grid, 0, x, ROLE_GOOD, GLYPH_GOOD);
		return x + 4 + grid_text(grid, 0, x + 2, end - x - 2,
		    ROLE_GOOD, "ok");
	}
	grid_glyph(grid, 0, x++, sign.role, sign.glyph);
	return x + 2 + grid_text(grid, 0, x, end - x, sign.role, sign.word);
}

static void
draw_first_line(const struct ui *ui, const struct ui_data *data,
    const struct totals *sum, const struct quorum *quorum,
    const struct cluster_health *health, struct grid *grid)
{
	int end = draw_writer(ui, data, grid), x = -2;

	/* Omit the program name on a narrow screen. */
	if (grid->width >= NARROW || sum->nodes < 2)
		x = grid_text(grid, 0, 0, end, ROLE_BRAND, "drover");
	/* Name the remote host or the visited cluster. */
	if (data->remote)
		x += 1 + grid_text(grid, 0, x + 1, end - x - 1, ROLE_STRONG,
		    ui->visited != NULL ? ui->visited : data->path);
	if (!data->attached)
		return;
	if (quorum->cluster[0] != '\0' && grid->width >= (data->remote ?
	    2 * NARROW : NARROW))
		x += 1 + grid_text(grid, 0, x + 1, CLUSTER_WIDTH,
		    ROLE_STRONG, quorum->cluster);
	/* Before the first sample, the absence of faults means nothing. */
	if (sum->nodes == 0) {
		grid_text(grid, 0, x + 2, end - x - 2, ROLE_NOTICE,
		    "no data yet");
		return;
	}
	if (health->severity == DROVER_SEVERITY_INFO &&
	    cluster_lacks_server(data))
		x += 4 + grid_text(grid, 0, x + 2, end - x - 2, ROLE_NOTICE,
		    "no server");
	else
		x = draw_severity(health->severity, grid, x + 2, end);
	/*
	 * Plans that were waiting at a replayed time may have finished since.
	 */
	if (!ui->replay.active)
		x = draw_plans(health, grid, x, end);
	x = draw_process(health, grid, x, end);
	x = draw_notes(ui, data, grid, x, end);
	x = draw_age(ui, others_age_ns(ui, data), grid, x, end);
	/* A short screen has no second row, so show the quorum here. */
	if (frame_top(ui) < 3 && (quorum->removed || (quorum->voters > 1 &&
	    quorum->leader[0] == '\0')))
		x += 2 + grid_text(grid, 0, x, end - x, ROLE_MAJOR,
		    quorum->removed ? "removed" : "no leader");
	x = draw_outage(&data->serving, grid, x, end);
	if (!draw_server(sum, grid, x, end))
		draw_states(sum, grid, x, end);
}

/*
 * Draw "leader n1  quorum 2/3" or "removed from the cluster" at the right,
 * unless the quorum is healthy.  Returns the column where other text must end.
 */
static int
draw_quorum(const struct quorum *quorum, bool old, struct grid *grid)
{
	bool ascii = grid->mode == GLYPH_MODE_ASCII;
	enum role role;
	char text[128] = "removed from the cluster";
	int x;

	if (quorum->voters < 2 && !quorum->removed)
		return grid->width;
	if (!quorum->removed)
		str_fmt(text, sizeof(text), "%s%s  quorum %d/%d",
		    quorum->leader[0] == '\0' ? "no leader" : "leader ",
		    CLIP(quorum->leader, 24), quorum->reachable,
		    quorum->voters);
	x = grid->width - text_columns(text, ascii);
	if (quorum->removed || !quorum_decides(quorum))
		role = ROLE_MAJOR;
	else if (old || quorum->reachable < quorum->voters)
		role = ROLE_WARNING;
	else
		return grid->width;
	grid_rest(grid, 1, x, role, text);
	grid_glyph(grid, 1, --x, role, role == ROLE_MAJOR ?
	    GLYPH_ALARM : GLYPH_WARNING);
	return x - 2;
}

/* Draw one total.  If it does not fit, skip it and all following ones. */
static int
draw_total(struct grid *grid, int x, int end, const char *before,
    const char *value, enum role role, const char *after)
{
	if (x + (int)(strlen(before) + strlen(value) + strlen(after)) > end)
		return end;
	x += grid_print(grid, 1, x, ROLE_DIM, "%s", before);
	x += grid_print(grid, 1, x, role, "%s", value);
	return x + 2 + grid_print(grid, 1, x, ROLE_DIM, "%s", after);
}

/* Likewise for a number, which is omitted if it is unknown. */
static int
draw_value(struct grid *grid, int x, int end, const char *before,
    double value, enum unit unit, const char *after)
{
	return isnan(value) ? x : draw_total(grid, x, end, before,
	    FORMAT_SHORT(value, unit), ROLE_TEXT, after);
}

/* On one machine, a rate or a percentage would often describe one request. */
static int
draw_counts(const struct ui_data *data, const struct totals *sum,
    struct grid *grid, int end)
{
	const struct model_summary *total = &data->serving.total;
	double failed = served_mask(total, UNSEEN_ERRORS, total->failed);
	/* The counts of a node that is down are not published. */
	bool is_minimum = (total->unseen & UNSEEN_REQUESTS) != 0 ||
	    data->serving.away_count > 0;
	char after[64];
	int x = draw_value(grid, 0, end, "", round(sum->tokens * RATE_PERIOD_S),
	    UNIT_tokens, sum->is_partial ? " tokens in 10s (partial)" :
	    " tokens in 10s");

	if (!(total->finished > 0))
		return x;
	str_fmt(after, sizeof(after), " request%s since %s",
	    total->finished == 1 ? "" : "s",
	    FORMAT_MOMENT(total->counted_ns, data->now_ns));
	x = draw_value(grid, x, end, is_minimum ? "at least " : "",
	    total->finished, UNIT_count, after);
	/* Canaries are not counted, so zero would contradict their fault. */
	if (isnan(failed) || (failed == 0 && total->has_failure_fault))
		return x;
	return draw_total(grid, x, end, "", FORMAT_SHORT(failed, UNIT_count),
	    failed > 0 && requests_count_recent(data, ENDING_FAILED) > 0 ?
	    ROLE_MAJOR : ROLE_TEXT, " failed");
}

static int
draw_rates(const struct totals *sum, struct grid *grid, int end)
{
	int x = draw_value(grid, 0, end, end >= LABEL_WIDTH ? "traffic " : "",
	    sum->requests, UNIT_per_s, " req/s");

	/* A single space keeps both rates under the label. */
	x = draw_value(grid, x - (x > 0 && !isnan(sum->tokens)), end, "",
	    sum->tokens, UNIT_per_s, sum->is_partial ? " tok/s (partial)" :
	    " tok/s");
	return isnan(sum->errors) ? x : draw_total(grid, x, end, end >= WIDE ?
	    "server errors " : "errors ", FORMAT_SHORT(sum->errors,
	    UNIT_percent), sum->errors > 0 ? ROLE_MAJOR : ROLE_TEXT, "");
}

static int
draw_backends(const struct totals *sum, struct grid *grid, int x, int end)
{
	char text[2 * FORMAT_BYTES], after[32] = " up";
	bool is_ill = sum->unseen || sum->backends_failing > 0 ||
	    sum->backends_up + sum->backends_asleep < sum->backends;

	/* The first line names the only server. */
	if (sum->server != NULL && sum->backends_up == 1 && !is_ill)
		return x;
	if (sum->backends_failing > 0)
		str_fmt(after, sizeof(after), " up (%d failing)",
		    sum->backends_failing);
	str_fmt(text, sizeof(text), "%d/%d%s", sum->backends_up, sum->backends,
	    sum->unseen ? "+?" : "");
	return draw_total(grid, x, end, "backends ", text,
	    is_ill ? ROLE_WARNING : ROLE_TEXT, after);
}

_Static_assert(RECENT_NS == 15 * 60 * NS_PER_S, "the header says 15m");

static int
draw_serving(const struct ui_data *data, const struct totals *sum,
    struct grid *grid, int end)
{
	const struct model_summary *total = &data->serving.total;
	double running = bypass_mask(total->unseen != 0,
	    requests_count_running(data));
	/* Some nodes report rates, but no counts. */
	bool has_counts = !data_has_others(data) &&
	    (total->finished > 0 || data->serving.is_light);
	/* These counts come from the request table, which has a quota. */
	bool is_cut = data->serving.listed_ns > data->now_ns - RECENT_NS;
	char count[FORMAT_BYTES + 1];
	int x;

	if (sum->backends == 0)
		return draw_total(grid, 0, end, "no model server", "",
		    ROLE_TEXT, "");
	if (sum->is_partial && isnan(sum->requests) && isnan(sum->tokens))
		x = draw_total(grid, 0, end, "traffic ", "unknown",
		    ROLE_NOTICE, "");
	else if (has_counts)
		x = draw_counts(data, sum, grid, end);
	else
		x = draw_rates(sum, grid, end);
	str_fmt(count, sizeof(count), "%s%s",
	    FORMAT_SHORT(sum->rejected, UNIT_count), is_cut ? "+" : "");
	if (sum->rejected > 0)
		x = draw_total(grid, x, end, has_counts ? "" : "rejected ",
		    count, ROLE_WARNING, has_counts ? " rejected in 15m" : "");
	if (sum->unexplained > 0)
		x = draw_total(grid, x, end, "ended ",
		    FORMAT_SHORT(sum->unexplained, UNIT_count), ROLE_TEXT,
		    is_cut ? "+" : "");
	x = draw_backends(sum, grid, x, end);
	if (!has_counts || sum->waiting > 0)
		x = draw_value(grid, x, end, "queued ", sum->waiting,
		    UNIT_count, "");
	x = draw_value(grid, x, end, "running ", running, UNIT_count,
	    data->serving.omits_running ? "+" : "");
	return has_counts ? x : draw_value(grid, x, end,
	    isnan(data->recent.now[TRAFFIC_ttft_p50]) ? "first token " :
	    "first token ~", sum->ttft, UNIT_ms, "");
}

static void
draw_second_line(const struct ui_data *data, const struct totals *sum,
    const struct quorum *quorum, bool old, struct grid *grid)
{
	bool one = sum->nodes == 1;
	int end = draw_quorum(quorum, old, grid), x;

	if (sum->nodes == 0)
		return;
	x = draw_serving(data, sum, grid, end);
	x = draw_value(grid, x, end, one ? "CPU " : "CPU max ", sum->cpu,
	    UNIT_percent, "");
	draw_value(grid, x, end, one ? "memory " : "memory max ",
	    sum->memory, UNIT_percent, "");
}

/* Show the connection error instead of the stale totals. */
static void
draw_lost(const struct ui_data *data, struct grid *grid)
{
	grid_glyph(grid, 1, 0, ROLE_MAJOR, GLYPH_ALARM);
	grid_rest(grid, 1, 2, ROLE_MAJOR, data->problem);
}

void
head_draw(const struct ui *ui, const struct ui_data *data, struct grid *grid)
{
	struct quorum quorum = quorum_of(data);
	struct cluster_health health = cluster_health_of(data);
	struct totals sum = compute_totals(data);
	bool old = others_age_ns(ui, data) > 0;
	unsigned int min = DROVER_SEVERITY_INFO;

	/* Raise the severity if there is no leader or the data is stale. */
	if (quorum_is_lost(&quorum))
		min = ALARM_SEVERITY(NO_QUORUM);
	else if (quorum.removed ||
	    (!ui->replay.active && cluster_is_stale(data)) ||
	    (quorum.voters > 1 && !quorum_decides(&quorum)))
		min = DROVER_SEVERITY_MAJOR;
	else if (old)
		min = DROVER_SEVERITY_WARNING;
	if (health.severity < min)
		health.severity = min;
	draw_first_line(ui, data, &sum, &quorum, &health, grid);
	if (frame_top(ui) > 2 && data->attached && data->lost)
		draw_lost(data, grid);
	else if (frame_top(ui) > 2 && data->attached)
		draw_second_line(data, &sum, &quorum, old, grid);
}
