#include "stage.h"

#include <math.h>
#include <string.h>

#include "fixture_served.h"
#include "input/input.h"
#include "view/nodes.h"

static void
add_rows(struct ui_data *data)
{
	struct drover_backend_row backend;
	struct drover_model_row served;
	struct drover_device_row device;
	struct drover_process_row process;
	int i;

	for (i = 0; i < FIXTURE_BACKENDS; i++) {
		fixture_backend(&backend, i);
		model_add(data, DROVER_TABLE_BACKEND, &backend);
	}
	for (i = 0; i < FIXTURE_MODELS; i++) {
		fixture_model(&served, i, FIXTURE_NOW_NS);
		model_add(data, DROVER_TABLE_MODEL, &served);
	}
	for (i = 0; i < FIXTURE_DEVICES; i++) {
		fixture_device(&device, i);
		model_add(data, DROVER_TABLE_DEVICE, &device);
	}
	for (i = 0; i < FIXTURE_PROCESSES; i++) {
		fixture_process(&process, i, FIXTURE_NOW_NS);
		model_add(data, DROVER_TABLE_PROCESS, &process);
	}
}

static void
add_plans(struct ui_data *data)
{
	struct drover_plan_row plan;
	struct drover_step_row step;
	struct drover_arm_row arm;
	int i;

	for (i = 0; i < FIXTURE_PLANS; i++) {
		fixture_plan(&plan, i, FIXTURE_NOW_NS);
		model_add(data, DROVER_TABLE_PLAN, &plan);
	}
	for (i = 0; i < FIXTURE_STEPS; i++) {
		fixture_step(&step, i);
		model_add(data, DROVER_TABLE_STEP, &step);
	}
	for (i = 0; i < 2; i++) {
		fixture_arm(&arm, i);
		model_add(data, DROVER_TABLE_ARM, &arm);
	}
}

static void
add_shared_state(struct ui_data *data)
{
	struct drover_member_row member;
	struct drover_accuracy_row accuracy;
	struct drover_prediction_row prediction;
	struct drover_fault_row fault;
	struct drover_hold_row hold;
	struct drover_note_row note;
	struct drover_audit_row audit;
	int i;

	fixture_member(&member);
	model_add(data, DROVER_TABLE_MEMBER, &member);
	for (i = 0; i < FIXTURE_FAULTS; i++) {
		fixture_fault(&fault, i, FIXTURE_NOW_NS);
		model_add(data, DROVER_TABLE_FAULT, &fault);
	}
	for (i = 0; i < FIXTURE_PREDICTIONS; i++) {
		fixture_prediction(&prediction, i, FIXTURE_NOW_NS);
		model_add(data, DROVER_TABLE_PREDICTION, &prediction);
	}
	add_plans(data);
	fixture_accuracy(&accuracy);
	model_add(data, DROVER_TABLE_ACCURACY, &accuracy);
	for (i = 0; i < FIXTURE_HOLDS; i++) {
		fixture_hold(&hold, i, FIXTURE_NOW_NS);
		model_add(data, DROVER_TABLE_HOLD, &hold);
	}
	for (i = 0; i < FIXTURE_NOTES; i++) {
		fixture_note(&note, i, FIXTURE_NOW_NS);
		model_add(data, DROVER_TABLE_NOTE, &note);
	}
	for (i = 0; i < FIXTURE_AUDITS; i++) {
		fixture_audit(&audit, i, FIXTURE_NOW_NS);
		model_add(data, DROVER_TABLE_AUDIT, &audit);
	}
}

static void
add_row(void *context, enum drover_core_table table, uint32_t slot,
    const void *row)
{
	(void)slot;
	model_add(context, table, row);
}

/* Advance the counters by five seconds' worth of traffic. */
static void
count_on(struct ui_data *data)
{
	struct drover_route_row *route;
	struct drover_queue_row *queue;
	struct drover_usage_row *usage;
	uint32_t slot;

	for (slot = 0; (route = (struct drover_route_row *)data_row(data,
	    DROVER_TABLE_ROUTE, slot)) != NULL; slot++) {
		route->requests += 12 - slot;
		route->tokens += 900 - 100 * slot;
	}
	queue = (struct drover_queue_row *)data_row(data,
	    DROVER_TABLE_QUEUE, 0);
	queue->refused++;
	usage = (struct drover_usage_row *)data_row(data,
	    DROVER_TABLE_USAGE, 2);
	usage->requests += 48;
}

/* Add 80 seconds of history, so that the trend curves have a shape. */
static void
add_past(struct ui_data *data)
{
	struct drover_node_row node;
	int i, second;

	for (second = -80; second < 0; second++) {
		for (i = 0; i < FIXTURE_NODES; i++) {
			fixture_node(&node, i, FIXTURE_NOW_NS +
			    second * 1000000000LL);
			node.cpu_busy += floor((second + 80) / 4.0);
			trend_note(&data->trends,
			    data_node_hash(node.name), &node);
		}
	}
}

void
stage_open(struct stage *stage, int width, int height, enum glyph_mode mode)
{
	struct drover_node_row node;
	struct drover_event event;
	int i;

	memset(stage, 0, sizeof(*stage));
	data_init(&stage->data);
	view_init(&stage->ui);
	stage->ui.screen = SCREEN_NODES;
	stage->ui.width = width;
	stage->ui.height = height;
	stage->ui.glyphs = mode;
	/* Sort by name, so that the row order is predictable. */
	stage->ui.order[SCREEN_NODES].column = NODE_COLUMN_NAME;
	stage->ui.order[SCREEN_NODES].descending = false;
	for (i = 0; i < FIXTURE_NODES; i++) {
		fixture_node(&node, i, FIXTURE_NOW_NS);
		model_add(&stage->data, DROVER_TABLE_NODE, &node);
	}
	add_rows(&stage->data);
	add_shared_state(&stage->data);
	fixture_served(FIXTURE_NOW_NS, add_row, &stage->data);
	for (i = 0; i < FIXTURE_EVENTS; i++) {
		fixture_event(&event, i, FIXTURE_NOW_NS);
		data_add_event(&stage->data, &event);
	}
	add_past(&stage->data);
	stage->data.now_ns = FIXTURE_NOW_NS - 5000000000LL;
	serving_note(&stage->data.serving, &stage->data);
	count_on(&stage->data);
	stage->data.now_ns = FIXTURE_NOW_NS;
	data_note(&stage->data);
	stage->data.attached = true;
	stage->data.liveness = DROVER_WRITER_ALIVE;
	stage->data.heartbeat_ns = FIXTURE_NOW_NS;
	stage_draw(stage);
}

void
stage_close(struct stage *stage)
{
	grid_release(&stage->grid);
	ui_release(&stage->ui);
	data_release(&stage->data);
}

void
stage_draw(struct stage *stage)
{
	grid_resize(&stage->grid, stage->ui.width, stage->ui.height);
	view_settle(&stage->ui, &stage->data);
	view_draw(&stage->ui, &stage->data, &stage->grid);
	flow_mark_drawn(&stage->ui);
}

void
stage_key(struct stage *stage, uint32_t code)
{
	act_key(&stage->ui, &stage->data, code, 0, 0);
	stage_draw(stage);
}

void
stage_type(struct stage *stage, const char *typed)
{
	for (; *typed != '\0'; typed++)
		stage_key(stage, (unsigned char)*typed);
}

int
stage_row_of(struct stage *stage, const char *text)
{
	char line[4096];
	int y;

	for (y = 0; y < stage->grid.height; y++) {
		grid_line(&stage->grid, y, line, sizeof(line));
		if (strstr(line, text) != NULL)
			return y;
	}
	return -1;
}

bool
stage_shows(struct stage *stage, const char *text)
{
	return stage_row_of(stage, text) >= 0;
}

void
model_add(struct ui_data *data, enum drover_core_table table, const void *row)
{
	struct data_table *rows = &data->table[table];
	struct drover_row_header *header;

	if (data_table_reserve(rows, rows->slots + 1) != 0)
		return;
	header = (void *)(rows->rows + (size_t)rows->slots * rows->row_bytes);
	memcpy(header, row, rows->row_bytes);
	header->generation = 1;
	rows->slots++;
}
