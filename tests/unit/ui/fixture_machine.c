#include "fixture_machine.h"

#include <math.h>
#include <string.h>

#include "fixture.h"
#include "lib/str.h"
#include "lib/util.h"

#define GIB		(1024.0 * 1024 * 1024)
#define AGO(seconds)	(FIXTURE_NOW_NS - (int64_t)((seconds) * 1e9))
#define QWEN		"qwen3:14b"
#define GEMMA		"gemma3:latest"
#define LLAMA		"llama3.1:8b"
#define WEBUI		"172.17.0.3"
#define LOCAL		"127.0.0.1"
#define ORIGIN		"direct request"
#define LOAD_ERROR	"n_seq_max must be <= 256"
#define FILLERS		40
#define COPY(to, text)	str_set(to, sizeof(to), text)
#define ADD(TABLE, table, ...)	model_add(data, DROVER_TABLE_##TABLE,	\
	&(struct drover_##table##_row){__VA_ARGS__})
#define HERE		.node = "n1", .backend = "ollama"

/* Return the tokens per second some time ago.  Responses come in bursts. */
static double
get_speed(enum machine_scene scene, int age_s)
{
	if (age_s < 20)
		return scene == MACHINE_BUSY ? 62 : 0;
	return age_s % 130 > 85 ? 55 + age_s / 10 % 9 : 0;
}

static void
make_node(struct drover_node_row *node, enum machine_scene scene, int age_s)
{
	double speed = get_speed(scene, age_s);

	fixture_node(node, 0, AGO(age_s));
	COPY(node->name, "n1");
	COPY(node->address, "192.168.1.20");
	COPY(node->model, QWEN);
	COPY(node->launchers, "ollama=ollama.service");
	if (scene == MACHINE_BROKEN)
		node->severity = DROVER_SEVERITY_MAJOR;
	node->cpus = 16;
	node->cpu_busy = speed > 0 ? 12 : 1;
	node->memory_total = 32 * GIB;
	node->memory_available = 27 * GIB;
	node->memory_used = 100 * 5.0 / 32;
	node->store_free = 620 * GIB;
	node->gpus = 1;
	node->gpu_busy = speed > 0 ? 97 : 0;
	node->gpu_memory_used = scene == MACHINE_BROKEN ? 47 : 59;
	node->tokens = speed;
	node->requests = 0;
	node->in_flight = scene == MACHINE_BUSY ? 2 : 0;
	node->ttft = node->kv_used = node->requests_deferred = NAN;
}

static void
add_devices(struct ui_data *data, const struct drover_node_row *node)
{
	struct drover_device_row device;

	fixture_device(&device, 0);
	COPY(device.node, "n1");
	COPY(device.label, "NVIDIA GeForce RTX 4090");
	device.busy = node->gpu_busy;
	device.size = 24 * GIB;
	device.used_share = node->gpu_memory_used;
	device.used = device.size * device.used_share / 100;
	device.free = device.size - device.used;
	device.temperature = device.busy > 0 ? 68 : 41;
	device.power = device.busy > 0 ? 310 : 22;
	device.power_limit = 450;
	device.clock = device.busy > 0 ? 2520 : 210;
	device.clock_max = 3105;
	device.clock_reasons = 0;
	model_add(data, DROVER_TABLE_DEVICE, &device);
	fixture_device(&device, 3);
	COPY(device.node, "n1");
	model_add(data, DROVER_TABLE_DEVICE, &device);
	ADD(GPU_PROCESS, gpu_process, .gpu = "gpu/0", .node = "n1", .pid = 977,
	    .program = "ComfyUI", .memory = 2.4 * GIB, .busy = NAN);
}

static void
add_machine(struct ui_data *data, enum machine_scene scene)
{
	struct drover_node_row node;
	struct drover_backend_row backend;
	struct drover_member_row member;

	make_node(&node, scene, 0);
	model_add(data, DROVER_TABLE_NODE, &node);
	add_devices(data, &node);
	fixture_backend(&backend, 0);
	COPY(backend.node, "n1");
	COPY(backend.version, "0.33.0");
	backend.repair = DROVER_REPAIR_UNIT;
	backend.owner_state = DROVER_OWNER_STATE_RUNNING;
	backend.marked = true;
	backend.models_loaded = scene == MACHINE_BROKEN ? 1 : 2;
	backend.models_stored = 3;
	backend.slots_busy = backend.slots_total = NAN;
	backend.memory = backend.memory_gpu = 11.7 * GIB;
	backend.in_flight = backend.connections = node.in_flight;
	backend.tokens = node.tokens;
	backend.requests = 0;
	model_add(data, DROVER_TABLE_BACKEND, &backend);
	fixture_member(&member);
	COPY(member.name, "n1");
	COPY(member.leader, "n1");
	model_add(data, DROVER_TABLE_MEMBER, &member);
	ADD(WORKER, worker, .name = "0", .node = "n1");
	ADD(BYPASS, bypass, HERE, .clients = WEBUI " " LOCAL,
	    .since = AGO(7200), .last_seen = AGO(20), .log_requests = 214,
	    .log_errors = 3, .interceptable = true,
	    .coverage = DROVER_COVERAGE_FULL);
}

/* The router has a route for each model, although no client uses it. */
static void
add_model(struct ui_data *data, const char *name, double size, double context,
    double speed, double used_s)
{
	bool is_loaded = context > 0;
	struct drover_model_row model = {HERE, .quantization = "Q4_K_M",
		.state = is_loaded ? DROVER_MODEL_STATE_LOADED :
		    DROVER_MODEL_STATE_STORED, .size = 0.94 * size,
		.memory = is_loaded ? size : NAN, .context = context,
		.expires = is_loaded ? AGO(used_s - 300) : 0};
	struct drover_offload_row offload = {HERE, .speed = speed,
		.gpu_share = is_loaded ? 100 : NAN, .gpu_share_last = 100,
		.last_used = AGO(used_s), .memory_last = size};
	struct drover_route_row route = {HERE, .limit = 4, .slots = 1,
		.health = DROVER_HEALTH_OK, .ttft_p50 = NAN, .ttft_p90 = NAN,
		.tpot_p50 = NAN, .tpot_p90 = NAN};
	struct drover_gpu_process_row runner = {HERE, .gpu = "gpu/0",
		.pid = 4100 + data->table[DROVER_TABLE_MODEL].slots,
		.memory = size, .busy = NAN};

	model.memory_gpu = model.memory;
	COPY(model.name, name);
	COPY(offload.model, name);
	COPY(route.model, name);
	COPY(runner.model, name);
	model_add(data, DROVER_TABLE_MODEL, &model);
	model_add(data, DROVER_TABLE_OFFLOAD, &offload);
	model_add(data, DROVER_TABLE_ROUTE, &route);
	if (is_loaded)
		model_add(data, DROVER_TABLE_GPU_PROCESS, &runner);
}

static void
add_counters(struct ui_data *data, const char *name, double requests,
    double errors, double token_rate)
{
	struct drover_traffic_row traffic = {.node = "n1", .source = "direct",
		.since = AGO(7200), .updated = AGO(40), .requests = requests,
		.errors = errors, .tokens = 440 * requests};
	struct drover_queue_row queue = {.node = "n1", .wait_p90 = NAN,
		.token_rate = token_rate, .ttft_min = NAN, .ttft_p50 = NAN,
		.ttft_p75 = NAN, .ttft_p95 = NAN, .ttft_max = NAN};

	if (errors > 0)
		queue.request_rate = queue.error_rate = 0.1;
	COPY(traffic.model, name);
	COPY(queue.model, name);
	model_add(data, DROVER_TABLE_TRAFFIC, &traffic);
	model_add(data, DROVER_TABLE_QUEUE, &queue);
}

static void
add_request(struct ui_data *data, struct drover_request_row row)
{
	str_fmt(row.id, sizeof(row.id), "n1-d6b00e0a1%04x",
	    data->table[DROVER_TABLE_REQUEST].slots);
	COPY(row.node, "n1");
	COPY(row.backend_node, "n1");
	COPY(row.backend, "ollama");
	if (row.state != DROVER_REQUEST_STATE_RUNNING)
		COPY(row.endpoint, "/api/chat");
	if (row.status >= 400) {
		row.outcome = DROVER_REQUEST_OUTCOME_BACKEND_ERROR;
		row.prompt_tokens = row.tokens = row.ttft = NAN;
	}
	if (row.wait == 0)
		row.wait = NAN;
	row.attempts = row.ahead = NAN;
	row.given = row.started;
	row.early = !isnan(row.ttft);
	model_add(data, DROVER_TABLE_REQUEST, &row);
}

#define REQUEST(STATE, age_s, ...)					\
	add_request(data, (struct drover_request_row){			\
	    .state = DROVER_REQUEST_STATE_##STATE, .started = AGO(age_s), \
	    __VA_ARGS__})

static void
add_running(struct ui_data *data)
{
	REQUEST(RUNNING, 19, .model = QWEN, .key = "(direct)", .ttft = 1160,
	    .duration = 19000, .prompt_tokens = 18350, .tokens = 1106,
	    .why = "writing 62.0 tok/s; context 19456 of 32768 "
	    "tokens (59%)");
	ADD(REQUEST_PROGRESS, request_progress, .id = "n1-d6b00e0a10000",
	    .node = "n1", .advanced = AGO(1), .cached_tokens = 17832,
	    .prompt_read = 100, .speed = 62, .context_used = 19456,
	    .context = 32768);
	REQUEST(RUNNING, 4, .model = GEMMA, .key = "(direct)", .ttft = NAN,
	    .duration = 4000, .prompt_tokens = 6100, .tokens = NAN,
	    .why = "read at least 48% of the prompt; 32 tokens "
	    "cached; context 6100 of 8192 tokens (74%)");
	ADD(REQUEST_PROGRESS, request_progress, .id = "n1-d6b00e0a10001",
	    .node = "n1", .advanced = AGO(1), .cached_tokens = 32,
	    .prompt_read = 48, .speed = NAN, .context_used = 6100,
	    .context = 8192);
}

static void
add_finished(struct ui_data *data)
{
	REQUEST(DONE, 95, .model = QWEN, .key = WEBUI, .status = 200,
	    .prompt_tokens = 17420, .tokens = 412, .ttft = 400,
	    .duration = 6900, .why = ORIGIN " from a container or VM");
	REQUEST(REFUSED, 130, .model = GEMMA, .key = WEBUI, .status = 400,
	    .duration = 35, .why = "the prompt has 20111 tokens, but the "
	    "context holds only 8192");
	REQUEST(DONE, 230, .model = QWEN, .key = LOCAL, .status = 200,
	    .prompt_tokens = 43, .tokens = 10, .wait = 4900, .ttft = 5800,
	    .duration = 5960, .cause = DROVER_DELAY_QUEUE, .cause_time = 4900,
	    .why = ORIGIN);
	REQUEST(CANCELLED, 380, .model = QWEN, .key = WEBUI, .status = 200,
	    .prompt_tokens = 2023, .tokens = 1105, .ttft = 900,
	    .duration = 18700,
	    .why = "the client left before the response was complete");
	REQUEST(DONE, 510, .model = GEMMA, .key = LOCAL, .status = 200,
	    .prompt_tokens = 310, .tokens = 96, .ttft = 3400, .duration = 4200,
	    .cause = DROVER_DELAY_LOAD, .cause_time = 3210,
	    .why = "loading the model took 3.21 s");
	for (int i = 0; i < FILLERS; i++)
		REQUEST(DONE, 640 + 155 * i, .model = QWEN, .key = WEBUI,
		    .status = 200, .prompt_tokens = 16000 - 370 * i,
		    .tokens = 120 + i * 137 % 800, .ttft = 300 + i * 53 % 400,
		    .duration = 500 + 16.3 * (120 + i * 137 % 800),
		    .why = ORIGIN " from a container or VM");
}

static void
add_fault(struct ui_data *data)
{
	struct drover_fault_row fault = {.id = 11, .incident = 11, .plan = 12,
		.class = "model.failing", .target = "n1/ollama", .node = "n1",
		.device = GEMMA, .state = DROVER_FAULT_STATE_OPEN,
		.severity = DROVER_SEVERITY_MAJOR, .confidence = 90,
		.since = AGO(70), .impact = 100, .priority = 84, .typed = true,
		.page = "drover-model-failing", .diagnosis = "setting",
		.text = "4 requests in a row have failed",
		.explanation = "the server logs \"" LOAD_ERROR "\" after "
		"OLLAMA_NUM_PARALLEL changed from 1 to 300",
		.server = "ollama", .quotation = LOAD_ERROR,
		.change = "OLLAMA_NUM_PARALLEL changed from 1 to 300",
		.summary = "the model cannot load since OLLAMA_NUM_PARALLEL "
		"changed from 1 to 300",
		.advice = "restore the setting, and restart the server"};

	model_add(data, DROVER_TABLE_FAULT, &fault);
	ADD(PLAN, plan, .id = 12, .fault = 11, .strategy = "settings.restore",
	    .class = "model.failing", .target = "n1/ollama", .node = "n1",
	    .device = GEMMA, .state = DROVER_PLAN_STATE_PROPOSED,
	    .mode = DROVER_PLAN_MODE_MANUAL, .risk = 12, .approvals_needed = 1,
	    .proposed = AGO(30), .decide_by = AGO(-870), .slots_before = -1,
	    .slots_while = -1, .hash = "75fb", .policy = "default",
	    .guards = "all pass", .undoable = DROVER_SUPPORT_YES,
	    .reason = "restart the server with its last working settings");
	ADD(STEP, step, .plan = 12, .operation = "settings.restore",
	    .node = "n1", .target = "n1/ollama");
	for (int i = 0; i < 4; i++)
		REQUEST(FAILED, 8 + 20 * i, .model = GEMMA, .key = WEBUI,
		    .status = 500, .duration = 1400, .why = LOAD_ERROR);
}

static void
add_past(struct ui_data *data, enum machine_scene scene)
{
	struct drover_event event = {.time_ns = AGO(507), .node = "n1",
		.kind = "model.loaded", .object = "model/" GEMMA,
		.text = "loaded, 2.9 GiB"};
	struct drover_node_row node;

	data_add_event(data, &event);
	for (int age_s = TREND_STEPS * TREND_STEP_S; age_s > 0; age_s--) {
		make_node(&node, scene, age_s);
		trend_note(&data->trends, data_node_hash(node.name), &node);
	}
	data_note(data);
	for (int i = 0; i < RECENT_STEPS - 1; i++) {
		double speed = get_speed(scene,
		    (RECENT_STEPS - 1 - i) * RECENT_STEP_S);

		data->recent.value[TRAFFIC_tokens][i] = speed;
		data->recent.value[TRAFFIC_requests][i] = speed > 0 ? 0.1 : 0;
		data->recent.value[TRAFFIC_errors][i] = 0;
	}
}

void
machine_open(struct stage *stage, enum machine_scene scene, int width,
    int height, enum glyph_mode mode)
{
	struct ui_data *data = &stage->data;
	bool is_broken = scene == MACHINE_BROKEN;

	memset(stage, 0, sizeof(*stage));
	data_init(data);
	view_init(&stage->ui);
	stage->ui.width = width;
	stage->ui.height = height;
	stage->ui.glyphs = mode;
	stage->ui.no_acts = NULL;
	data->attached = true;
	data->liveness = DROVER_WRITER_ALIVE;
	data->now_ns = data->heartbeat_ns = FIXTURE_NOW_NS;
	add_machine(data, scene);
	add_model(data, QWEN, 8.8 * GIB, 32768, 63, 88);
	add_model(data, GEMMA, 2.9 * GIB, is_broken ? NAN : 8192, 120, 130);
	add_model(data, LLAMA, 5.2 * GIB, NAN, 94, 3 * 86400);
	add_counters(data, QWEN, 188, 0, get_speed(scene, 0));
	add_counters(data, GEMMA, 26, is_broken ? 4 : 0, 0);
	if (scene == MACHINE_BUSY)
		add_running(data);
	if (is_broken)
		add_fault(data);
	add_finished(data);
	add_past(data, scene);
	stage_draw(stage);
}

void
machine_remove_gpu(struct stage *stage)
{
	struct ui_data *data = &stage->data;
	struct drover_device_row *gpu = (void *)data_row(data,
	    DROVER_TABLE_DEVICE, 0);
	struct drover_node_row *node = (void *)data_node(data, "n1");

	((struct drover_row_header *)gpu)->generation = 0;
	data->table[DROVER_TABLE_GPU_PROCESS].slots = 0;
	node->gpus = 0;
	node->gpu_busy = node->gpu_memory_used = NAN;
	ROW_EACH(row, data, offload) {
		struct drover_offload_row *offload = (void *)row;

		offload->gpu_share *= 0;
		offload->cpu_reason = DROVER_CPU_REASON_NO_GPU;
	}
	ROW_EACH(row, data, model)
		((struct drover_model_row *)row)->memory_gpu *= 0;
	data_note(data);
	stage_draw(stage);
}
