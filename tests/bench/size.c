/*
 * Measure how the work per second scales.  Doubling the models, backends or
 * nodes should cost at most 2.2 times as much.  The parts are the core
 * merging, publishing and forwarding the rows of all nodes, the router loading
 * them, and the choice of backends for a model list.  The ratio is relative to
 * half the size.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <drover/rows.h>

#include "core/publish/publish.h"
#include "core/publish/report.h"
#include "lib/clock.h"
#include "router/catalog/catalog.h"

#define SIZES	3
#define ROUNDS	15

struct size {
	unsigned int	nodes;
	unsigned int	backends;	/* per node */
	unsigned int	models;		/* per backend */
};

static struct size size;
static struct table_image tables[DROVER_TABLES];
static struct report *reports;		/* one per node */
static struct report view;
static struct publisher publisher;
static char path[64];

static struct drover_backend_row *backends;
static struct drover_model_row *models;
static struct drover_node_row *nodes;
static struct schedule_backend *placed;
static struct schedule_model *offered;
static struct schedule *schedule;
static struct catalog catalog;

static void
require(int condition)
{
	if (!condition)
		abort();
}

static double
now_ms(void)
{
	return (double)clock_ns(CLOCK_PROCESS_CPUTIME_ID) / 1e6;
}

static void
make_model(struct drover_model_row *row, unsigned int node,
    unsigned int backend, unsigned int model)
{
	memset(row, 0, sizeof(*row));
	/* Half of the models exist on every backend. */
	snprintf(row->name, sizeof(row->name), "model%u-%u:8b",
	    model % 2 == 0 ? 0 : node * size.backends + backend, model);
	snprintf(row->backend, sizeof(row->backend), "ollama%u", backend);
	snprintf(row->node, sizeof(row->node), "node%u", node);
	snprintf(row->digest, sizeof(row->digest), "%012x%08x", model, node);
	row->state = DROVER_MODEL_STATE_STORED;
	row->size = 4661224676;
	row->memory = row->memory_gpu = row->context = NAN;
}

/* Set the node's row, whose sampled values change every second. */
static void
name_node(unsigned int node, double cpu)
{
	struct drover_node_row row = { .state = DROVER_NODE_STATE_UP,
		.cpu_busy = cpu };

	snprintf(row.name, sizeof(row.name), "node%u", node);
	table_image_begin(&tables[DROVER_TABLE_NODE]);
	require(table_image_name(&tables[DROVER_TABLE_NODE], row.name,
	    &row) == 0);
	table_image_end(&tables[DROVER_TABLE_NODE], NULL, NULL);
}

static void
name_rows(unsigned int node)
{
	struct drover_backend_row backend = {
		.state = DROVER_BACKEND_STATE_UP,
		.kind = DROVER_BACKEND_KIND_OLLAMA };
	struct drover_model_row row;
	char key[TABLE_IMAGE_KEY_BYTES];
	unsigned int i, j;

	name_node(node, 0);
	table_image_begin(&tables[DROVER_TABLE_BACKEND]);
	table_image_begin(&tables[DROVER_TABLE_MODEL]);
	snprintf(backend.node, sizeof(backend.node), "node%u", node);
	for (i = 0; i < size.backends; i++) {
		snprintf(backend.name, sizeof(backend.name), "ollama%u", i);
		require(table_image_name(&tables[DROVER_TABLE_BACKEND],
		    backend.name, &backend) == 0);
		for (j = 0; j < size.models; j++) {
			make_model(&row, node, i, j);
			snprintf(key, sizeof(key), "%u/%u", i, j);
			require(table_image_name(&tables[DROVER_TABLE_MODEL],
			    key, &row) == 0);
		}
	}
	table_image_end(&tables[DROVER_TABLE_BACKEND], NULL, NULL);
	table_image_end(&tables[DROVER_TABLE_MODEL], NULL, NULL);
}

static void
begin_core(void)
{
	unsigned int i;

	reports = calloc(size.nodes, sizeof(*reports));
	require(reports != NULL && report_init(&view) == 0);
	for (i = 0; i < DROVER_TABLES; i++)
		table_image_init(&tables[i], i,
		    &segment_core_schema.tables[i]);
	for (i = 0; i < size.nodes; i++) {
		name_rows(i);
		require(report_init(&reports[i]) == 0 &&
		    report_capture(&reports[i], tables, 1) == 0);
	}
	snprintf(path, sizeof(path), "/tmp/bench-size-%d.seg", (int)getpid());
	require(publisher_open(&publisher, path, "node0") == 0);
}

static void
end_core(void)
{
	unsigned int i;

	publisher_close(&publisher);
	unlink(path);
	report_free(&view);
	for (i = 0; i < size.nodes; i++)
		report_free(&reports[i]);
	free(reports);
	for (i = 0; i < DROVER_TABLES; i++)
		table_image_free(&tables[i]);
}

/* Do one second's work of a member's core. */
static void
show_all(void)
{
	static double cpu;
	char name[32];
	unsigned int i;

	cpu++;
	merge_begin(&publisher);
	for (i = 0; i < size.nodes; i++) {
		((struct drover_node_row *)(void *)flight_row(&reports[i].
		    now.tables[DROVER_TABLE_NODE], 0))->cpu_busy = cpu;
		snprintf(name, sizeof(name), "node%u", i);
		require(merge_add(&publisher, name, &reports[i].now, NULL,
		    NULL) == 0);
	}
	merge_end(&publisher);
	require(publisher_commit(&publisher) == 0);
	require(report_capture(&view, publisher.tables, 1) == 0);
	free(report_step(&view));
}

static void
begin_router(void)
{
	const struct schedule_options options = { .node = "node0",
		.zone = "", .queue_ms = 30000, .breaker_failures = 10,
		.breaker_reset_ms = 30000, .breaker_trials = 3 };
	size_t count = (size_t)size.nodes * size.backends, i;
	struct drover_model_row *row;
	unsigned int j;

	nodes = calloc(size.nodes, sizeof(*nodes));
	backends = calloc(count, sizeof(*backends));
	placed = calloc(count, sizeof(*placed));
	models = calloc(count * size.models, sizeof(*models));
	offered = calloc(count * size.models, sizeof(*offered));
	require(nodes != NULL && backends != NULL && placed != NULL &&
	    models != NULL && offered != NULL &&
	    schedule_make(&schedule, &options, 1) == 0);
	for (i = 0; i < size.nodes; i++)
		snprintf(nodes[i].name, sizeof(nodes[i].name), "node%zu", i);
	for (i = 0; i < count; i++) {
		snprintf(backends[i].node, sizeof(backends[i].node),
		    "node%zu", i / size.backends);
		snprintf(backends[i].name, sizeof(backends[i].name),
		    "ollama%zu", i % size.backends);
		backends[i].kind = DROVER_BACKEND_KIND_OLLAMA;
		backends[i].state = DROVER_BACKEND_STATE_UP;
		memcpy(placed[i].node, backends[i].node,
		    sizeof(placed[i].node));
		memcpy(placed[i].name, backends[i].name,
		    sizeof(placed[i].name));
		placed[i].kind = SCHEDULE_OLLAMA;
		placed[i].in_service = true;
		placed[i].memory_free = NAN;
		placed[i].canary_ms = INT64_MIN;
		for (j = 0; j < size.models; j++) {
			row = &models[i * size.models + j];
			make_model(row, (unsigned int)(i / size.backends),
			    (unsigned int)(i % size.backends), j);
			memcpy(offered[i * size.models + j].name, row->name,
			    sizeof(row->name));
			offered[i * size.models + j].backend = (uint32_t)i;
			offered[i * size.models + j].size = row->size;
		}
	}
}

static void
end_router(void)
{
	schedule_free(schedule);
	catalog_free(&catalog);
	free(nodes);
	free(backends);
	free(placed);
	free(models);
	free(offered);
}

/* Do the router's work for a new version of core.seg. */
static void
take_table(void)
{
	static int64_t time_ms;
	size_t count = (size_t)size.nodes * size.backends;
	const struct replica_source source = {
		.nodes = { nodes, size.nodes, sizeof(*nodes) },
		.backends = { backends, count, sizeof(*backends) },
		.models = { models, count * size.models, sizeof(*models) } };
	struct replica_index index = { 0 };
	const struct catalog_rows rows = { .replicas = &index };

	time_ms += 1000;
	require(schedule_table(schedule, placed, count, offered,
	    count * size.models, time_ms) == 0);
	catalog_free(&catalog);
	require(replica_index_build(&index, &source) == 0);
	require(catalog_build(&catalog, &rows) == 0);
	replica_index_free(&index);
}

/* Choose the backends to query for a list of all models. */
static void
choose_backends(void)
{
	bool *chosen = calloc(catalog.backend_count + 1, sizeof(*chosen));

	require(chosen != NULL &&
	    catalog_cover(&catalog, SCHEDULE_ANY, chosen) > 0);
	free(chosen);
}

static const struct part {
	const char	*name;
	void		(*run)(void);
} parts[] = {
	{ "core shows all", show_all },
	{ "router takes all", take_table },
	{ "router chooses whom to ask", choose_backends },
};
#define PARTS	(sizeof(parts) / sizeof(parts[0]))

/* Return the shortest time of several rounds, after one warm-up round. */
static double
measure(void (*run)(void))
{
	double best = INFINITY, begin;
	int i;

	run();
	for (i = 0; i < ROUNDS; i++) {
		begin = now_ms();
		run();
		begin = now_ms() - begin;
		if (begin < best)
			best = begin;
	}
	return best;
}

static void
measure_size(const char *axis, unsigned int count, double former[PARTS])
{
	double cost;
	size_t i;

	begin_core();
	begin_router();
	for (i = 0; i < PARTS; i++) {
		cost = measure(parts[i].run);
		printf("{\"name\":\"%s, %u %s\",\"value\":%.3g,"
		    "\"unit\":\"ms\",\"peer\":\"half of them\","
		    "\"ratio\":", parts[i].name, count, axis, cost);
		if (former[i] > 0)
			printf("%.3g}\n", cost / former[i]);
		else
			puts("null}");
		former[i] = cost;
	}
	fflush(stdout);
	end_router();
	end_core();
}

int
main(int argc, char **argv)
{
	const bool smoke = argc > 1 && strcmp(argv[1], "--smoke") == 0;
	const struct size least = { smoke ? 5 : 50, 4, smoke ? 10 : 100 };
	const struct {
		const char	*name;
		unsigned int	*changes;
	} axes[] = {
		{ "models of each backend", &size.models },
		{ "backends of each node", &size.backends },
		{ "nodes", &size.nodes },
	};
	double former[PARTS];
	size_t i;
	int step;

	for (i = 0; i < sizeof(axes) / sizeof(axes[0]); i++) {
		memset(former, 0, sizeof(former));
		for (step = 0; step < SIZES; step++) {
			size = least;
			*axes[i].changes <<= step;
			measure_size(axes[i].name, *axes[i].changes, former);
		}
	}
	return 0;
}
