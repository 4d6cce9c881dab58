#include "tests/bench/llmsim.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COLUMNS_MAX	128
#define MEGA		1e6

_Static_assert((int)DETECT_NODE_METRICS >= (int)DETECT_DEVICE_METRICS &&
    (int)DETECT_NODE_METRICS >= (int)DETECT_BACKEND_METRICS, "too short");

enum reading {
	READ_GAUGE,
	READ_REST,	/* 100% minus the value */
	READ_RATE	/* per second; drover uses a counter */
};

#define NODE(metric)	LLMSIM_NODE, DETECT_NODE_##metric
#define GPU(metric)	LLMSIM_GPU, DETECT_DEVICE_##metric
#define FILES(metric)	LLMSIM_FILESYSTEM, DETECT_DEVICE_##metric
#define NIC(metric)	LLMSIM_NIC, DETECT_DEVICE_##metric
#define BACKEND(metric)	LLMSIM_BACKEND, DETECT_BACKEND_##metric

static const struct {
	const char		*column;
	enum llmsim_part	 part;
	size_t			 metric;
	enum reading		 reading;
	double			 factor;
} mapped[] = {
	{ "cpu_util", NODE(cpu_busy), READ_GAUGE, 1 },
	{ "load1", NODE(load1), READ_GAUGE, 1 },
	{ "ctx_rate", NODE(context_switches), READ_RATE, 1 },
	{ "mem_used_pct", NODE(memory_used), READ_GAUGE, 1 },
	{ "majflt_rate", NODE(major_faults), READ_RATE, 1 },
	{ "psi_mem", NODE(psi_memory_some), READ_GAUGE, 1 },
	{ "disk_rd_mb", NODE(disk_read), READ_GAUGE, MEGA },
	{ "disk_wr_mb", NODE(disk_write), READ_GAUGE, MEGA },
	{ "net_rx_mb", NODE(net_receive), READ_GAUGE, MEGA },
	{ "net_tx_mb", NODE(net_transmit), READ_GAUGE, MEGA },
	{ "tcp_retrans", NODE(tcp_retransmits), READ_RATE, 1 },
	{ "disk_used_pct", FILES(used_share), READ_GAUGE, 1 },
	{ "inode_pct", FILES(inodes_free), READ_REST, 1 },
	{ "net_rx_mb", NIC(in), READ_GAUGE, MEGA },
	{ "net_tx_mb", NIC(out), READ_GAUGE, MEGA },
	{ "net_err_rate", NIC(in_errors), READ_RATE, 1 },
	{ "net_drop_rate", NIC(in_drops), READ_RATE, 1 },
	/* A flap is two carrier changes. */
	{ "link_flaps", NIC(carrier_changes), READ_GAUGE, 2 },
	{ "gpu_util", GPU(busy), READ_GAUGE, 1 },
	{ "gpu_mem_pct", GPU(used_share), READ_GAUGE, 1 },
	{ "gpu_temp_c", GPU(temperature), READ_GAUGE, 1 },
	{ "gpu_power_w", GPU(power), READ_GAUGE, 1 },
	{ "gpu_clock_mhz", GPU(clock), READ_GAUGE, 1 },
	{ "req_rate", BACKEND(requests), READ_GAUGE, 1 },
	{ "queue_len", BACKEND(requests_deferred), READ_GAUGE, 1 },
	{ "tokens_s", BACKEND(tokens), READ_GAUGE, 1 },
	{ "tokens_s", BACKEND(tokens_total), READ_RATE, 1 },
	{ "ttft_p50_ms", BACKEND(ttft), READ_GAUGE, 1 },
	{ "tpot_ms", BACKEND(tpot), READ_GAUGE, 1 },
	{ "err_rate", BACKEND(failing), READ_GAUGE, 100 },
	{ "active_seqs", BACKEND(in_flight), READ_GAUGE, 1 },
	{ "kv_pct", BACKEND(kv_used), READ_GAUGE, 1 },
};
#define MAPPED	(sizeof(mapped) / sizeof(mapped[0]))

struct llmsim {
	FILE			*in;
	char			*line;
	size_t			 room;
	/* Column indexes in the file, or COLUMNS_MAX if missing. */
	size_t			 column[MAPPED];
	size_t			 missed;
	bool			 ollama;
	double			 sum[MAPPED];
	struct llmsim_row	 row;
};

/* Split the next line at commas.  Returns the field count, or 0 at the end. */
static size_t
read_fields(struct llmsim *sim, char *field[COLUMNS_MAX])
{
	size_t count = 0;
	char *rest;

	do {
		if (getline(&sim->line, &sim->room, sim->in) < 0)
			return 0;
		rest = sim->line;
		rest[strcspn(rest, "\r\n")] = '\0';
	} while (rest[0] == '\0');
	while (rest != NULL && count < COLUMNS_MAX)
		field[count++] = strsep(&rest, ",");
	return count;
}

static size_t
column_of(char *const field[], size_t count, const char *name)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (strcmp(field[i], name) == 0)
			return i;
	return COLUMNS_MAX;
}

int
llmsim_open(struct llmsim **sim, const char *path)
{
	struct llmsim *made = calloc(1, sizeof(*made));
	char *field[COLUMNS_MAX];
	size_t count, i;
	int error;

	if (made == NULL)
		return -ENOMEM;
	made->in = fopen(path, "r");
	if (made->in == NULL) {
		error = -errno;
		free(made);
		return error;
	}
	count = read_fields(made, field);
	if (column_of(field, count, "timestamp") != 0) {
		llmsim_close(made);
		return -EINVAL;
	}
	for (i = 0; i < MAPPED; i++)
		made->column[i] = column_of(field, count, mapped[i].column);
	made->missed = column_of(field, count, "hb_miss");
	*sim = made;
	return 0;
}

void
llmsim_limit_to_ollama(struct llmsim *sim)
{
	size_t i;

	sim->ollama = true;
	sim->missed = COLUMNS_MAX;
	for (i = 0; i < MAPPED; i++)
		if (mapped[i].part == LLMSIM_BACKEND &&
		    (mapped[i].metric == DETECT_BACKEND_kv_used ||
		    mapped[i].metric == DETECT_BACKEND_requests ||
		    mapped[i].metric == DETECT_BACKEND_requests_deferred))
			sim->column[i] = COLUMNS_MAX;
}

void
llmsim_close(struct llmsim *sim)
{
	if (sim == NULL)
		return;
	fclose(sim->in);
	free(sim->line);
	free(sim);
}

static double
number(char *const field[], size_t count, size_t i)
{
	return i < count && field[i][0] != '\0' ? strtod(field[i], NULL) : NAN;
}

static void
forget(double *value)
{
	size_t i;

	for (i = 0; i < DETECT_NODE_METRICS; i++)
		value[i] = NAN;
}

static void
derive_gpu(double *gpu, double *node)
{
	bool lost = gpu[DETECT_DEVICE_clock] == 0 &&
	    gpu[DETECT_DEVICE_power] == 0;

	if (isnan(gpu[DETECT_DEVICE_clock]))
		return;
	if (lost)
		forget(gpu);
	gpu[DETECT_DEVICE_lost] = lost;
	node[DETECT_NODE_gpus] = !lost;
	node[DETECT_NODE_gpu_busy] = gpu[DETECT_DEVICE_busy];
	node[DETECT_NODE_gpu_memory_used] = gpu[DETECT_DEVICE_used_share];
	node[DETECT_NODE_gpu_temperature_max] = gpu[DETECT_DEVICE_temperature];
}

static void
derive_backend(double *backend, double *node)
{
	double tokens = backend[DETECT_BACKEND_tokens];

	backend[DETECT_BACKEND_slots_busy] = tokens > 0 ?
	    fmax(1, tokens * backend[DETECT_BACKEND_tpot] / 1000) :
	    backend[DETECT_BACKEND_in_flight];
#define SUMMED(metric)	node[DETECT_NODE_##metric] =			\
	    backend[DETECT_BACKEND_##metric]
	SUMMED(slots_busy);
	SUMMED(requests_deferred);
	SUMMED(in_flight);
	SUMMED(requests);
	SUMMED(tokens);
	SUMMED(ttft);
	SUMMED(kv_used);
#undef SUMMED
}

static void
derive(struct llmsim_row *row)
{
	double *node = row->value[LLMSIM_NODE], *nic = row->value[LLMSIM_NIC];
	double moved = nic[DETECT_DEVICE_in] + nic[DETECT_DEVICE_out];

	derive_gpu(row->value[LLMSIM_GPU], node);
	derive_backend(row->value[LLMSIM_BACKEND], node);
	if (!isnan(moved))
		nic[DETECT_DEVICE_carrier] = moved > 0;
	node[DETECT_NODE_store_free_share] = 100 -
	    row->value[LLMSIM_FILESYSTEM][DETECT_DEVICE_used_share];
}

const struct llmsim_row *
llmsim_next(struct llmsim *sim)
{
	struct llmsim_row *row = &sim->row;
	char *field[COLUMNS_MAX];
	size_t count = read_fields(sim, field), i;
	double value, passed_s;
	int64_t at_ms;

	if (count == 0)
		return NULL;
	at_ms = llround(strtod(field[0], NULL) * 1000);
	passed_s = row->runs ? (double)(at_ms - row->at_ms) / 1000 : 0;
	row->at_ms = at_ms;
	row->runs = false;
	row->beats_missed = number(field, count, sim->missed);
	for (i = 0; i < LLMSIM_PARTS; i++)
		forget(row->value[i]);
	for (i = 0; i < MAPPED; i++) {
		value = mapped[i].factor * number(field, count, sim->column[i]);
		if (isnan(value))
			continue;
		row->runs = true;
		if (mapped[i].reading == READ_REST)
			value = 100 - value;
		if (mapped[i].reading == READ_RATE)
			value = floor(sim->sum[i] += value * passed_s);
		row->value[mapped[i].part][mapped[i].metric] = value;
	}
	if (row->runs)
		derive(row);
	else
		memset(sim->sum, 0, sizeof(sim->sum));
	if (sim->ollama)
		row->value[LLMSIM_BACKEND][DETECT_BACKEND_slots_busy] =
		    row->value[LLMSIM_NODE][DETECT_NODE_slots_busy] = NAN;
	return row;
}

const struct detect_subject *
llmsim_subject(enum llmsim_part part)
{
#define DEVICE(KIND, name)	{ .scope = DROVER_METRIC_SCOPE_DEVICE,	\
	    .kind = DROVER_DEVICE_KIND_##KIND, .object = "node",	\
	    .device = (name), .gap_ms = GAP_MS }
	/* Five intervals, as in the core. */
	enum { GAP_MS = 50000 };
	static const struct detect_subject subjects[LLMSIM_PARTS] = {
		[LLMSIM_NODE] = { .scope = DROVER_METRIC_SCOPE_NODE,
		    .object = "node", .device = "", .gap_ms = GAP_MS },
		[LLMSIM_GPU] = DEVICE(GPU, "gpu/0"),
		[LLMSIM_FILESYSTEM] = DEVICE(FILESYSTEM, "filesystem/data"),
		[LLMSIM_NIC] = DEVICE(NIC, "nic/eth0"),
		[LLMSIM_BACKEND] = { .scope = DROVER_METRIC_SCOPE_BACKEND,
		    .object = "node/backend", .device = "", .gap_ms = GAP_MS },
	};
#undef DEVICE

	return &subjects[part];
}

struct detect_row
llmsim_detect_row(const struct llmsim_row *row, enum llmsim_part part)
{
	return (struct detect_row){ .at_ms = row->at_ms,
		.value = row->value[part], .unclaimed_bytes = NAN };
}

int
llmsim_node_begin(struct llmsim_node *node)
{
	int part;

	memset(node, 0, sizeof(*node));
	for (part = 0; part < LLMSIM_PARTS; part++)
		if (detect_new(&node->detect[part],
		    llmsim_subject(part)) != 0) {
			llmsim_node_end(node);
			return -ENOMEM;
		}
	return 0;
}

static void
judge_backend(struct llmsim_node *node, const struct llmsim_row *row,
    const struct finding_sink *sink)
{
	const double *value = row->value[LLMSIM_BACKEND];
	struct judge_row judged = { .at_ms = row->at_ms, .value = value,
		.state = DROVER_BACKEND_STATE_UP,
		.work_percent = row->value[LLMSIM_GPU][DETECT_DEVICE_busy] };

	if (node->wants_canary) {
		node->canary = value[DETECT_BACKEND_tokens] > 0 ? CANARY_GOOD :
		    CANARY_FAILED;
		node->canary_ms = row->at_ms;
	}
	judged.canary = node->canary;
	judged.canary_ms = node->canary_ms;
	detect_judge(node->detect[LLMSIM_BACKEND], &judged, sink);
	node->wants_canary = detect_wants_canary(node->detect[LLMSIM_BACKEND],
	    &judged);
}

void
llmsim_node_step(struct llmsim_node *node, const struct llmsim_row *row,
    const struct finding_sink *sink)
{
	struct detect_row one;
	int part;

	if (!row->runs)
		return;
	for (part = 0; part < LLMSIM_PARTS; part++) {
		one = llmsim_detect_row(row, part);
		detect_step(node->detect[part], &one, sink);
	}
	judge_backend(node, row, sink);
}

void
llmsim_node_end(struct llmsim_node *node)
{
	int part;

	for (part = 0; part < LLMSIM_PARTS; part++)
		detect_free(node->detect[part]);
	memset(node, 0, sizeof(*node));
}
