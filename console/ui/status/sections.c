#include <math.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/sections.h"
#include "status/status.h"
#include "text.h"

#define FIELD(table, title, name, unit, width, type)			\
	{title, offsetof(struct drover_##table##_row, name), UNIT_##unit, \
	    width, FIELD_##type, NULL}
#define DEVICE(...)	FIELD(device, __VA_ARGS__, F64)
#define BACKEND(...)	FIELD(backend, __VA_ARGS__, F64)

static const struct section_field fault_fields[] = {
	FIELD(fault, "for", since, seconds, 6, SINCE),
};

static const struct section_field hold_fields[] = {
	FIELD(hold, "number", id, code, 6, I64),
	FIELD(hold, "ends in", until, seconds, 7, UNTIL),
};

static const struct section_field drain_fields[] = {
	FIELD(node, "for", drain_since, seconds, 6, SINCE),
	FIELD(node, "ends in", drain_deadline, seconds, 7, UNTIL),
	FIELD(node, "in flight", in_flight, count, 9, F64),
};

static const struct section_field note_fields[] = {
	FIELD(note, "number", id, code, 6, I64),
	FIELD(note, "age", time, seconds, 6, SINCE),
};

/* The most useful fields come first, because a narrow screen drops the rest. */
static const struct section_field member_fields[] = {
	{"lag", 0, UNIT_none, 5, FIELD_F64, member_lag},
	{"chain", 0, UNIT_none, 7, FIELD_F64, member_chain},
	{"link", 0, UNIT_none, 6, FIELD_F64, member_link},
	{"valid", 0, UNIT_none, 6, FIELD_F64, member_certificate},
	FIELD(member, "term", term, code, 5, I64),
	FIELD(member, "applied", applied_index, code, 9, I64),
	FIELD(member, "commit", commit_index, code, 9, I64),
	FIELD(member, "write", append_mean, ms, 6, F64),
	FIELD(member, "longest", append_longest, ms, 7, F64),
	FIELD(member, "log", log_size, bytes, 6, F64),
	FIELD(member, "state", state_size, bytes, 6, F64),
	FIELD(member, "open", outstanding, count, 5, F64),
};

static const struct section_field backend_fields[] = {
	BACKEND("probe", probe_time, ms, 7),
	BACKEND("loaded", models_loaded, count, 6),
	BACKEND("busy", slots_busy, count, 4),
	BACKEND("slots", slots_total, count, 5),
	BACKEND("wait", requests_deferred, count, 4),
	BACKEND("REQ/S", requests, per_s, 5),
	BACKEND("TOK/S", tokens, per_s, 5),
	BACKEND("first token", ttft, ms, 11),
	BACKEND("cache", kv_used, percent, 5),
	BACKEND("memory", memory, bytes, 6),
	BACKEND("VRAM", memory_gpu, bytes, 6),
	BACKEND("silent", silent_time, seconds, 6),
	BACKEND("failures", probe_failures, count, 8),
};

static struct gpu_use
get_gpu_use(const struct ui_data *data, const struct drover_model_row *row)
{
	return serving_gpu_use(data, row->name, row->node, row->backend);
}

static void
model_gpu_share(const struct ui_data *data, const void *row,
    char text[FORMAT_BYTES], enum role *role)
{
	struct gpu_use use = get_gpu_use(data, row);

	format_short(text, use.share, UNIT_percent);
	if (use.is_unwanted)
		*role = ROLE_WARNING;
}

static const struct section_field model_fields[] = {
	FIELD(model, "size", size, bytes, 6, F64),
	FIELD(model, "memory", memory, bytes, 6, F64),
	{"GPU%", 0, UNIT_none, 6, FIELD_F64, model_gpu_share},
	FIELD(model, "context", context, tokens, 7, F64),
	FIELD(model, "unload in", expires, seconds, 9, UNTIL),
	FIELD(model, "VRAM", memory_gpu, bytes, 6, F64),
};

static void
format_throttle(const struct ui_data *data, const void *row,
    char text[FORMAT_BYTES], enum role *role)
{
	const struct gpu_throttle *throttle = gpu_find_throttle(row);

	(void)data;
	if (throttle == NULL)
		return;
	str_clip(text, FORMAT_BYTES, throttle->word);
	*role = throttle->role;
}

static const struct section_field gpu_fields[] = {
	DEVICE("busy", busy, percent, 5),
	DEVICE("used%", used_share, percent, 5),
	DEVICE("used", used, bytes, 6),
	DEVICE("size", size, bytes, 6),
	DEVICE("temp", temperature, celsius, 5),
	DEVICE("power", power, watts, 5),
	DEVICE("cap", power_limit, watts, 5),
	DEVICE("MHz", clock, mhz, 5),
	{"slowed by", 0, UNIT_none, 11, FIELD_F64, format_throttle},
	DEVICE("ECC", ecc_uncorrected, count, 4),
	DEVICE("Xid", xid_errors, count, 4),
};

static const struct section_field disk_fields[] = {
	DEVICE("busy", busy, percent, 5),
	DEVICE("read/s", in, bytes_per_s, 6),
	DEVICE("write/s", out, bytes_per_s, 7),
	DEVICE("reads", in_operations, per_s, 6),
	DEVICE("writes", out_operations, per_s, 6),
	DEVICE("flight", in_flight, count, 6),
	DEVICE("wait", wait, ms, 7),
	DEVICE("size", size, bytes, 6),
};

static const struct section_field filesystem_fields[] = {
	DEVICE("used%", used_share, percent, 5),
	DEVICE("used", used, bytes, 6),
	DEVICE("free", free, bytes, 6),
	DEVICE("size", size, bytes, 6),
	DEVICE("inodes free", inodes_free, percent, 11),
};

static const struct section_field nic_fields[] = {
	DEVICE("in/s", in, bytes_per_s, 6),
	DEVICE("out/s", out, bytes_per_s, 6),
	DEVICE("link", carrier, flag, 4),
	DEVICE("speed", speed, bits_per_s, 6),
	DEVICE("errors", in_errors, count, 6),
	DEVICE("drops", in_drops, count, 6),
	DEVICE("changes", carrier_changes, count, 7),
};

static const struct section_field sensor_fields[] = {
	DEVICE("temp", temperature, celsius, 5),
};

static const struct section_field process_fields[] = {
	FIELD(process, "pid", pid, code, 7, I64),
	FIELD(process, "CPU", cpu, percent, 5, F64),
	FIELD(process, "memory", memory, bytes, 6, F64),
	FIELD(process, "for", started, seconds, 6, SINCE),
	FIELD(process, "restarts", restarts, count, 8, F64),
};

static struct sign
backend_sign(const struct ui_data *data, const void *row)
{
	(void)data;
	return sign_of(SIGN_BACKEND_STATE,
	    ((const struct drover_backend_row *)row)->state);
}

static struct sign
fault_sign(const struct ui_data *data, const void *row)
{
	(void)data;
	return sign_severity(((const struct drover_fault_row *)row)->severity);
}

static struct sign
model_sign(const struct ui_data *data, const void *row)
{
	if (get_gpu_use(data, row).is_unwanted)
		return SIGN_ON_CPU;
	return sign_of(SIGN_MODEL_STATE,
	    ((const struct drover_model_row *)row)->state);
}

static struct sign
sign_of_member(const struct ui_data *data, const void *row)
{
	return member_sign(data, row);
}

static struct sign
drain_sign(const struct ui_data *data, const void *row)
{
	(void)data;
	return sign_of(SIGN_NODE_DRAIN,
	    ((const struct drover_node_row *)row)->drain);
}

static struct sign
hold_sign(const struct ui_data *data, const void *row)
{
	(void)data;
	return sign_of(SIGN_HOLD_KIND,
	    ((const struct drover_hold_row *)row)->kind);
}

static struct sign
process_sign(const struct ui_data *data, const void *row)
{
	(void)data;
	return sign_of(SIGN_PROCESS_STATE,
	    ((const struct drover_process_row *)row)->state);
}

#define OBJECTS(title, TABLE, table, name, sign, fields, note)		\
	{title, DROVER_TABLE_##TABLE, 0, 0, 0, sign, fields,		\
	    (int)ARRAY_SIZE(fields), note,				\
	    offsetof(struct drover_##table##_row, name)}
#define DEVICES(title, KIND, fields, note)				\
	{title, DROVER_TABLE_DEVICE, DROVER_DEVICE_KIND_##KIND, 0, 0,	\
	    NULL, fields, (int)ARRAY_SIZE(fields), note,		\
	    offsetof(struct drover_device_row, name)}
/* A section with the node metrics from "first" up to, but excluding, "end". */
#define METRICS(title, first, end)					\
	{title, DROVER_TABLE_NODE, 0, NODE_METRIC_##first, end, NULL,	\
	    NULL, 0, "", 0}
#define TO(name)	NODE_METRIC_##name

/*
 * Problems come first, then operator actions, then model serving, and drover's
 * own processes last.
 */
const struct section sections[SECTIONS] = {
	OBJECTS("faults", FAULT, fault, class, fault_sign, fault_fields,
	    "what"),
	OBJECTS("holds", HOLD, hold, scope, hold_sign, hold_fields, "why"),
	OBJECTS("notes", NOTE, note, who, NULL, note_fields, ""),
	OBJECTS("backends", BACKEND, backend, name, backend_sign,
	    backend_fields, ""),
	OBJECTS("models", MODEL, model, name, model_sign, model_fields,
	    ""),
	DEVICES("GPUs", GPU, gpu_fields, "model"),
	{"server notes", DROVER_TABLE_SERVER_NOTE, 0, 0, 0, NULL, note_fields,
	    0, "", offsetof(struct drover_server_note_row, backend)},
	METRICS("processor", cpu_busy, TO(psi_cpu_some)),
	METRICS("pressure", psi_cpu_some, TO(memory_total)),
	METRICS("memory", memory_total, TO(cgroup_memory)),
	METRICS("control group and reclaim", cgroup_memory,
	    TO(temperature_max)),
	METRICS("heat", temperature_max, TO(disk_read)),
	METRICS("storage", disk_read, TO(net_receive)),
	METRICS("network", net_receive, TO(uptime)),
	METRICS("machine", uptime, TO(backends)),
	METRICS("serving", backends, NODE_METRICS),
	DEVICES("disks", DISK, disk_fields, "model"),
	DEVICES("file systems", FILESYSTEM, filesystem_fields,
	    "mounted at"),
	DEVICES("links", NIC, nic_fields, ""),
	DEVICES("sensors", SENSOR, sensor_fields, "label"),
	OBJECTS("drover processes", PROCESS, process, name, process_sign,
	    process_fields, "last message"),
};

const struct section consensus_sections[CONSENSUS_SECTIONS] = {
	OBJECTS("members", MEMBER, member, name, sign_of_member, member_fields,
	    "problem"),
	OBJECTS("drains", NODE, node, name, drain_sign, drain_fields, "why"),
	OBJECTS("holds", HOLD, hold, scope, hold_sign, hold_fields, "why"),
	OBJECTS("notes", NOTE, note, object, NULL, note_fields, ""),
};

uint64_t
section_key(bool consensus, const char *title)
{
	return text_hash(text_hash(TEXT_HASH_START, consensus ? "consensus" :
	    "node"), title);
}

uint32_t
section_rows(const struct section *section, const struct ui_data *data)
{
	return section->fields == NULL ? section->end :
	    data->table[section->table].slots;
}

bool
section_shows(const struct section *section, const struct ui_data *data,
    uint32_t i)
{
	const void *row = data_row(data, section->table, i);

	if (row == NULL || section->table != DROVER_TABLE_NODE)
		return row != NULL;
	return ((const struct drover_node_row *)row)->drain !=
	    DROVER_NODE_DRAIN_NONE;
}

static const char *
row_node(const struct section *section, const void *row)
{
	switch (section->table) {
	case DROVER_TABLE_BACKEND:
		return ((const struct drover_backend_row *)row)->node;
	case DROVER_TABLE_MODEL:
		return ((const struct drover_model_row *)row)->node;
	case DROVER_TABLE_PROCESS:
		return ((const struct drover_process_row *)row)->node;
	case DROVER_TABLE_FAULT:
		return ((const struct drover_fault_row *)row)->node;
	case DROVER_TABLE_NOTE:
		return ((const struct drover_note_row *)row)->object;
	case DROVER_TABLE_SERVER_NOTE:
		return ((const struct drover_server_note_row *)row)->node;
	default:
		return ((const struct drover_device_row *)row)->node;
	}
}

bool
section_has(const struct section *section, const struct ui_data *data,
    const struct drover_node_row *node, uint32_t i)
{
	const void *row;

	/* For a node that is not up, hide the unknown metrics. */
	if (section->fields == NULL)
		return node_health_is_up(node) ||
		    !isnan(metric_value(&node_metrics[i], node));
	row = data_row(data, section->table, i);
	if (row != NULL && section->table == DROVER_TABLE_HOLD)
		return hold_concerns(row, node->name);
	if (row == NULL || strcmp(row_node(section, row), node->name) != 0)
		return false;
	if (section->table == DROVER_TABLE_FAULT)
		return !fault_is_over(row);
	return section->table != DROVER_TABLE_DEVICE ||
	    ((const struct drover_device_row *)row)->kind == section->device;
}

const char *
section_row_name(const struct section *section, const struct ui_data *data,
    uint32_t i)
{
	const char *name, *slash = NULL;

	if (section->fields == NULL)
		return node_metrics[i].title;
	name = (const char *)data_row(data, section->table, i) +
	    section->name_offset;
	/*
	 * Drop the prefix of "disk/sda", since the section title gives the
	 * kind.
	 */
	if (section->table == DROVER_TABLE_DEVICE)
		slash = strchr(name, '/');
	return slash != NULL ? slash + 1 : name;
}

uint64_t
section_row_key(const struct section *section, const struct ui_data *data,
    uint32_t i, uint64_t base)
{
	uint64_t key = text_hash(base, section_row_name(section, data, i));
	const void *row = data_row(data, section->table, i);

	/* Names are not unique, so add the backend or the ID. */
	if (section->table == DROVER_TABLE_MODEL)
		key = text_hash(key, ((const struct drover_model_row *)
		    row)->backend);
	else if (section->table == DROVER_TABLE_HOLD)
		key ^= (uint64_t)((const struct drover_hold_row *)row)->id;
	else if (section->table == DROVER_TABLE_NOTE)
		key ^= (uint64_t)((const struct drover_note_row *)row)->id;
	else if (section->table == DROVER_TABLE_FAULT)
		key ^= (uint64_t)((const struct drover_fault_row *)row)->id;
	else if (section->table == DROVER_TABLE_SERVER_NOTE)
		key ^= (uint64_t)((const struct drover_server_note_row *)
		    row)->position;
	return key;
}

static const char *
row_note(const struct section *section, const void *row)
{
	const struct drover_backend_row *backend = row;

	switch (section->table) {
	case DROVER_TABLE_BACKEND:
		return backend->message[0] != '\0' ? backend->message :
		    backend->url;
	case DROVER_TABLE_PROCESS:
		return ((const struct drover_process_row *)row)->message;
	case DROVER_TABLE_NOTE:
		return ((const struct drover_note_row *)row)->text;
	case DROVER_TABLE_MEMBER:
		return ((const struct drover_member_row *)row)->problem;
	default:
		return ((const struct drover_device_row *)row)->label;
	}
}

/* More fields would push the GPU's name and processes off most screens. */
static void
describe_gpu(const struct drover_device_row *gpu, char *note)
{
	const struct {
		const char	*title, *unit;
		double		 value;
	} readings[] = {
		{ "memory busy", "%", gpu->memory_busy },
		{ "max clock", " MHz", gpu->clock_max },
		{ "fan", "%", gpu->fan }, { "fan", " rpm", gpu->fan_rpm }
	};
	const char *separator = "; ";

	str_fmt(note, SECTION_NOTE_BYTES, "%s%s%s", gpu->label,
	    gpu->processes[0] != '\0' ? ": " : "", gpu->processes);
	for (size_t i = 0; i < ARRAY_SIZE(readings); i++) {
		if (isnan(readings[i].value))
			continue;
		str_add(note, SECTION_NOTE_BYTES, "%s%s %.0f%s", separator,
		    readings[i].title, readings[i].value, readings[i].unit);
		separator = ", ";
	}
}

void
section_row_note(const struct section *section, const struct ui_data *data,
    uint32_t i, char note[SECTION_NOTE_BYTES])
{
	const struct drover_fault_row *fault;
	const struct drover_hold_row *hold;
	const struct drover_model_row *replica;
	const struct drover_node_row *node;
	const struct drover_server_note_row *remark;

	if (section->fields == NULL) {
		str_clip(note, SECTION_NOTE_BYTES, node_metrics[i].help);
	} else if (section->table == DROVER_TABLE_HOLD) {
		hold = data_row(data, section->table, i);
		str_fmt(note, SECTION_NOTE_BYTES, "%s: %s", hold->who,
		    hold->reason);
	} else if (section->table == DROVER_TABLE_FAULT) {
		fault = data_row(data, section->table, i);
		str_fmt(note, SECTION_NOTE_BYTES, "%s%s%s: %s",
		    fault->target, fault->device[0] != '\0' ? " " : "",
		    fault->device, FAULT_SUMMARY(fault));
	} else if (section->table == DROVER_TABLE_NODE) {
		node = data_row(data, section->table, i);
		str_fmt(note, SECTION_NOTE_BYTES, "%s: %s",
		    node->drain_who, node->drain_reason);
	} else if (section->table == DROVER_TABLE_SERVER_NOTE) {
		remark = data_row(data, section->table, i);
		str_fmt(note, SECTION_NOTE_BYTES, "%s%s%s", remark->text,
		    remark->advice[0] != '\0' ? "; " : "", remark->advice);
	} else if (section->device == DROVER_DEVICE_KIND_GPU) {
		describe_gpu(data_row(data, section->table, i), note);
	} else if (section->table == DROVER_TABLE_MODEL) {
		replica = data_row(data, section->table, i);
		str_fmt(note, SECTION_NOTE_BYTES, "on %s  %s",
		    replica->backend, replica->quantization);
	} else {
		str_clip(note, SECTION_NOTE_BYTES, row_note(section,
		    data_row(data, section->table, i)));
	}
}

static double
field_value(const struct section_field *field, const void *row, int64_t now_ns)
{
	const char *place = (const char *)row + field->offset;
	double value;
	int64_t number;

	if (field->type == FIELD_F64) {
		memcpy(&value, place, sizeof(value));
		return value;
	}
	memcpy(&number, place, sizeof(number));
	if (number == 0)
		return NAN;
	if (field->type == FIELD_SINCE)
		return (double)(now_ns - number) / (double)NS_PER_S;
	if (field->type == FIELD_UNTIL)
		return (double)(number - now_ns) / (double)NS_PER_S;
	return (double)number;
}

/* Draw the sections of the Node and Consensus screens. */

#define NOTE_LEAST	8	/* minimum useful width of a note */
#define REASON_TITLE	"why CPU"

/* Leave room for a symbol, a space, the longest word and another space. */
static int
sign_width(const struct section *section)
{
	if (section->sign == NULL)
		return 0;
	if (section->table == DROVER_TABLE_HOLD)
		return 14;
	return section->table == DROVER_TABLE_MEMBER ? 18 : 11;
}

/* Keep the headings two spaces apart. */
static int
field_width(const struct section *section, int i)
{
	const struct section_field *field = &section->fields[i];

	return field->width + ((int)strlen(field->title) >= field->width);
}

void
section_draw_title(const struct section *section, bool folded,
    int reason_width, struct grid *grid, int y)
{
	int i, x;

	grid_glyph(grid, y, 1, ROLE_RULE, folded ? GLYPH_CLOSED : GLYPH_OPEN);
	grid_rest(grid, y, 3, ROLE_HEAD, section->title);
	if (section->fields == NULL || folded)
		return;
	x = 3 + SECTION_NAME_WIDTH + sign_width(section);
	for (i = 0; i < section->field_count &&
	    x + field_width(section, i) <= grid->width - reason_width; i++) {
		grid_right(grid, y, x, field_width(section, i),
		    ROLE_DIM, section->fields[i].title);
		x += field_width(section, i) + 1;
	}
	if (reason_width > 0)
		grid_rest(grid, y, x + 1, ROLE_DIM, REASON_TITLE);
	else if (i == section->field_count)
		grid_rest(grid, y, x + 1, ROLE_DIM, section->note_title);
}

static int
draw_field(const struct section_field *field, const struct ui_data *data,
    const void *row, int width, struct grid *grid, int y, int x)
{
	char text[FORMAT_BYTES] = "-";
	enum role role = ROLE_TEXT;

	if (field->text != NULL)
		field->text(data, row, text, &role);
	else
		format_short(text, field_value(field, row, data->now_ns),
		    field->unit);
	grid_right(grid, y, x, width, strcmp(text, "-") == 0 ?
	    ROLE_DIM : role, text);
	return width + 1;
}

static const char *
get_cpu_reason(const struct section *section, const struct ui_data *data,
    uint32_t i)
{
	struct gpu_use use;

	if (section->table != DROVER_TABLE_MODEL)
		return "";
	use = get_gpu_use(data, data_row(data, section->table, i));
	return gpu_use_label(&use);
}

int
section_reason_width(const struct section *section, const struct ui_data *data,
    uint32_t i)
{
	size_t length = strlen(get_cpu_reason(section, data, i));

	return length == 0 ? 0 : 2 + (int)MAX(length, strlen(REASON_TITLE));
}

void
section_draw_row(const struct section *section, const struct ui_data *data,
    uint32_t i, int reason_width, struct grid *grid, int y)
{
	const void *row = data_row(data, section->table, i);
	char note[SECTION_NOTE_BYTES];
	int field, x = 3;
	int end = grid->width - reason_width;
	bool is_notable = section->table == DROVER_TABLE_SERVER_NOTE &&
	    ((const struct drover_server_note_row *)row)->notable;

	section_row_note(section, data, i, note);
	grid_text(grid, y, x, SECTION_NAME_WIDTH - 1, ROLE_NAME,
	    section_row_name(section, data, i));
	x += SECTION_NAME_WIDTH;
	if (section->sign != NULL)
		sign_draw(section->sign(data, row), grid, y, x,
		    sign_width(section) - 1);
	x += sign_width(section);
	for (field = 0; field < section->field_count &&
	    x + field_width(section, field) <= end; field++)
		x += draw_field(&section->fields[field], data, row,
		    field_width(section, field), grid, y, x);
	if (reason_width > 0)
		grid_rest(grid, y, x + 1, ROLE_TEXT,
		    get_cpu_reason(section, data, i));
	x += reason_width;
	if (grid->width - x >= NOTE_LEAST)
		grid_rest(grid, y, x + 1, is_notable ? ROLE_WARNING : ROLE_DIM,
		    note);
}
