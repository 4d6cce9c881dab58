#include <math.h>
#include <stdio.h>
#include <string.h>

#include "data/foreseen.h"
#include "draw/format.h"
#include "draw/sign.h"
#include "lib/str.h"
#include "status/status.h"
#include "view/nodes.h"
#include "view/view.h"

#define FAULTS_MOST	4
#define LINE_BYTES	640

/* A range of rows that is filled from the top. */
struct rows {
	struct grid	*grid;
	int		 y;
	int		 end;
};

void
node_backend_draw(const struct ui_data *data,
    const struct drover_backend_row *row, struct grid *grid, int y, int x)
{
	bool differs = backend_version_differs(data, row);

	x += 1 + grid_text(grid, y, x, 20, ROLE_TEXT, row->name);
	x += 2 + sign_draw(sign_of(SIGN_BACKEND_STATE, row->state), grid, y, x,
	    grid->width - x);
	if (row->state != DROVER_BACKEND_STATE_UP) {
		grid_rest(grid, y, x, ROLE_TEXT, row->message);
		return;
	}
	if (row->version[0] != '\0')
		x += grid_print(grid, y, x, differs ? ROLE_WARNING : ROLE_TEXT,
		    "%s%s  ", row->version, differs ? " (differs)" : "");
	x += grid_print(grid, y, x, ROLE_TEXT, "%s loaded",
	    FORMAT_SHORT(row->models_loaded, UNIT_count));
	x += grid_print(grid, y, x, ROLE_TEXT, "  responds in %s",
	    FORMAT_SHORT(row->probe_time, UNIT_ms));
	if (isfinite(row->tokens))
		x += grid_print(grid, y, x, ROLE_TEXT, "  %s tok/s",
		    FORMAT_SHORT(row->tokens, UNIT_per_s));
	grid_print(grid, y, x + 2, ROLE_DIM, "%s", row->url);
}

static void
put_line(struct rows *rows, enum role role, const char *line)
{
	if (line[0] != '\0' && rows->y < rows->end)
		grid_text(rows->grid, rows->y++, 0, rows->grid->width, role,
		    line);
}

/* Wrap a long line, leaving one row free if possible. */
static void
put_wrapped(struct rows *rows, enum role role, const char *line)
{
	int left = rows->end - rows->y;

	if (left > 0)
		rows->y += grid_wrapped(rows->grid, rows->y, left > 2 ?
		    left - 1 : left, role, line);
}

/* Collect the node's most important active faults, in display order. */
static int
collect_faults(const struct ui_data *data, const char *node,
    const struct drover_fault_row *faults[FAULTS_MOST])
{
	int count = 0, i;

	ROW_EACH(row, data, fault) {
		if (strcmp(row->node, node) != 0 || fault_is_over(row))
			continue;
		for (i = count; i > 0 && fault_order(data, row,
		    faults[i - 1]) < 0; i--)
			if (i < FAULTS_MOST)
				faults[i] = faults[i - 1];
		if (i < FAULTS_MOST)
			faults[i] = row;
		if (count < FAULTS_MOST)
			count++;
	}
	return count;
}

const char *
node_procedure(const struct ui_data *data, const struct drover_node_row *node)
{
	const struct drover_fault_row *faults[FAULTS_MOST];

	if (collect_faults(data, node->name, faults) > 0 &&
	    faults[0]->page[0] != '\0')
		return faults[0]->page;
	return node->state == DROVER_NODE_STATE_DOWN ?
	    event_page("node.down") : "";
}

/* Loss of quorum stops all healing, so it is shown first. */
static void
put_quorum(const struct ui_data *data, struct rows *rows)
{
	struct quorum quorum = quorum_of(data);
	char line[LINE_BYTES];

	if (!quorum_is_lost(&quorum))
		return;
	str_fmt(line, sizeof(line),
	    "no quorum (%d of %d voters, %d needed): healing is stopped  m %s",
	    quorum.reachable, quorum.voters, quorum.needed,
	    event_page("leader.none"));
	put_line(rows, ROLE_CRITICAL, line);
}

/* Draw a fault, followed by its plan if that is waiting for an operator. */
static void
put_fault(const struct ui_data *data, const struct drover_node_row *node,
    const struct drover_fault_row *fault, struct rows *rows)
{
	const struct drover_plan_row *plan = plan_of_fault(data, fault->id);
	/* Do not repeat the reason why the node is down. */
	bool said = strcmp(fault->text, node->state_reason) == 0;
	char line[LINE_BYTES], phrase[192];

	str_fmt(line, sizeof(line), "%sF%lld %s of %s%s%s since "
	    "%s%s%s", fault_is_problem(fault) ? "!" : "", (long long)fault->id,
	    fault->class, fault->target, fault->device[0] != '\0' ? " " : "",
	    fault->device, FORMAT_MOMENT(fault->since, data->now_ns),
	    said ? "" : ": ", said ? "" : fault->text);
	/* Name the runbook only if it fits; the m key works either way. */
	if (fault->page[0] != '\0' && (int)strlen(line) + 4 +
	    (int)strlen(fault->page) <= rows->grid->width)
		str_add(line, sizeof(line), "  m %s", fault->page);
	put_wrapped(rows, sign_severity(fault->severity).role, line);
	if (plan == NULL || !plan_waits(plan))
		return;
	plan_phrase(plan, data->now_ns, phrase, sizeof(phrase));
	str_fmt(line, sizeof(line), "?P%lld %s of %s: %s",
	    (long long)plan->id, plan->strategy, plan->target, phrase);
	put_line(rows, ROLE_WARNING, line);
}

static void
put_predictions(const struct ui_data *data, const char *node, struct rows *rows)
{
	char line[LINE_BYTES];

	ROW_EACH(row, data, prediction) {
		if (row->outcome != DROVER_OUTCOME_OPEN ||
		    strcmp(row->node, node) != 0)
			continue;
		str_fmt(line, sizeof(line), "~%lld %s %s %s %s, "
		    "%.0f%% likely: %s", (long long)row->id, row->class,
		    row->device, row->expected != 0 ? "at" : "until",
		    FORMAT_MOMENT(foreseen_time(row), data->now_ns),
		    row->latest, row->text);
		put_line(rows, ROLE_NOTICE, line);
	}
}

/* List the node's failing drover processes. */
static void
put_processes(const struct ui_data *data, const char *node, struct rows *rows)
{
	char line[LINE_BYTES];

	ROW_EACH(row, data, process) {
		if (strcmp(row->node, node) != 0 || !process_is_ill(data, row))
			continue;
		str_fmt(line, sizeof(line), "droverd process %s %s%s%s",
		    row->name, process_trouble(row), row->message[0] != '\0' ?
		    ": " : "", row->message);
		put_line(rows, ROLE_MINOR, line);
	}
}

static void
put_holds_and_notes(const struct ui_data *data, const char *node,
    struct rows *rows)
{
	char line[DRAIN_LINE_BYTES];

	ROW_EACH(hold, data, hold) {
		if (!hold_concerns(hold, node))
			continue;
		hold_line(hold, data->now_ns, line);
		put_line(rows, ROLE_NOTICE, line);
	}
	ROW_EACH(note, data, note) {
		if (strcmp(note->object, node) != 0)
			continue;
		note_line(note, data->now_ns, line);
		put_line(rows, ROLE_TEXT, line);
	}
}

/* Draw everything that needs attention, ahead of the statistics. */
static void
put_problems(const struct ui_data *data, const struct drover_node_row *node,
    struct rows *rows)
{
	const struct drover_fault_row *faults[FAULTS_MOST];
	char line[DRAIN_LINE_BYTES];
	int count = collect_faults(data, node->name, faults), i;

	put_quorum(data, rows);
	node_health_line(node, data->now_ns, line);
	put_line(rows, sign_of(SIGN_NODE_STATE, node->state).role, line);
	drain_line(node, data->now_ns, line);
	put_line(rows, ROLE_NOTICE, line);
	for (i = 0; i < count; i++)
		put_fault(data, node, faults[i], rows);
	put_processes(data, node->name, rows);
	put_holds_and_notes(data, node->name, rows);
	put_predictions(data, node->name, rows);
}

static void
put_machine(const struct drover_node_row *node, struct rows *rows)
{
	char line[LINE_BYTES];

	str_fmt(line, sizeof(line), "%s CPUs  %s of %s available  up %s",
	    FORMAT_SHORT(node->cpus, UNIT_count),
	    FORMAT_LONG(node->memory_available, UNIT_bytes),
	    FORMAT_LONG(node->memory_total, UNIT_bytes),
	    FORMAT_AGE(node->uptime));
	put_line(rows, ROLE_TEXT, line);
}

static void
put_pressure(const struct drover_node_row *node, struct rows *rows)
{
	char some[3][FORMAT_BYTES], line[LINE_BYTES];

	format_short(some[0], node->psi_cpu_some, UNIT_percent);
	format_short(some[1], node->psi_memory_some, UNIT_percent);
	format_short(some[2], node->psi_io_some, UNIT_percent);
	str_fmt(line, sizeof(line), "pressure: CPU %s, memory %s, I/O %s",
	    some[0], some[1], some[2]);
	put_line(rows, ROLE_TEXT, line);
}

static void
put_backends(const struct ui_data *data, const struct drover_node_row *node,
    struct rows *rows)
{
	const struct drover_backend_row *row;
	uint32_t slot;
	int first = rows->y;

	for (slot = 0; slot < data->table[DROVER_TABLE_BACKEND].slots &&
	    rows->y < rows->end; slot++) {
		row = data_row(data, DROVER_TABLE_BACKEND, slot);
		if (row != NULL && strcmp(row->node, node->name) == 0)
			node_backend_draw(data, row, rows->grid, rows->y++, 0);
	}
	if (rows->y == first && node_health_is_up(node) && !node->agentless)
		put_line(rows, ROLE_DIM,
		    "no model server found; see backend in "
		    "drover.conf(5)");
}

static void
put_identity(const struct drover_node_row *node, struct rows *rows)
{
	char line[LINE_BYTES];

	str_fmt(line, sizeof(line), "%s  %s %s  %s%s%s", node->system,
	    node->agentless ? "watched by" : "droverd",
	    node->agentless ? node->router : node->version, node->address,
	    node->zone[0] != '\0' ? "  in " : "", node->zone);
	put_line(rows, ROLE_DIM, line);
}

void
node_detail_draw(const struct ui_data *data,
    const struct drover_node_row *node, struct grid *grid, int y, int rows)
{
	struct rows all = {grid, y + 1, y + rows}, first = all;
	bool known, roomy;

	if (node == NULL || rows < 4)
		return;
	grid_rule(grid, y, node->name);
	/* If the node has metrics, reserve half of the panel for them. */
	known = !isnan(node->cpu_busy);
	if (known)
		first.end = all.y + rows / 2;
	put_problems(data, node, &first);
	roomy = first.y == all.y || rows > 6;
	all.y = first.y;
	if (roomy)
		put_identity(node, &all);
	if (known)
		put_machine(node, &all);
	if (known && roomy)
		put_pressure(node, &all);
	put_backends(data, node, &all);
}
