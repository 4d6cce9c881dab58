#include "core/servers/server_exits.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"
#include "core/faults/faults_parts.h"
#include "core/faults/server_kills.h"
#include "core/servers/acting_plan.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "text/value.h"

/* A runner gets this long to exit after its server. */
#define GRACE_MS	60000
/* The interval between searches while there are orphans. */
#define SEARCH_MS	10000
/* A kill is attributed to a shortage that was seen this long before it. */
#define SHORTAGE_MS	30000
#define FULL_PERCENT	90

struct tracked_server {
	char			name[64];
	int			pid;	/* 0 if down or in a container */
	struct server_kills	kills;
};

/* Returns NULL if out of memory. */
static struct tracked_server *
get_server(struct server_exits *watch, const char *name)
{
	struct tracked_server *server;

	for (size_t i = 0; i < watch->count; i++)
		if (strcmp(watch->servers[i].name, name) == 0)
			return &watch->servers[i];
	server = vec_append(&watch->servers, &watch->count, &watch->capacity);
	if (server != NULL)
		str_set(server->name, sizeof(server->name), name);
	return server;
}

static void
report_kills(struct faults *faults, const char *backend, const char *text)
{
	char object[TARGET_BYTES];

	faults_confirm(faults, FAULT_BACKEND_OOM, backend, "", text);
	/* The severity in faults.def is fixed, because replicas apply it. */
	target_of_backend(object, faults->node, backend);
	findings_set_major(&faults->findings, findings_find(&faults->findings,
	    FAULT_BACKEND_OOM, object, ""), true);
}

static void
report_orphans(struct faults *faults, const struct orphaned_runners *orphans)
{
	char text[FINDINGS_TEXT_BYTES], size[32];

	str_fmt(text, sizeof(text), "Ollama has left %u runner%s behind, "
	    "holding %s of RAM and possibly GPU memory; run kill%s",
	    orphans->count, orphans->count == 1 ? "" : "s",
	    value_format_real(size, sizeof(size), orphans->resident_bytes,
	    UNIT_bytes, STYLE_LONG), orphans->pids);
	faults_confirm(faults, FAULT_RUNNER_ORPHANED, NULL, "", text);
}

static void
watch_deaths(const struct core_services *core, struct backend_entry *entry,
    const struct server_kills *kills, const struct kills_sample *sample)
{
	char object[TARGET_BYTES], text[FINDINGS_TEXT_BYTES];
	const struct backend_status *status = sample->status;
	struct finding_standing *finding;

	target_of_backend(object, core->name, status->name);
	deaths_step(&entry->deaths, &(struct deaths_sample){ .status = status,
	    .log = &entry->log, .exit = &kills->exit,
	    .engines = entry->report.engine_count,
	    .restarts = entry->owner.restarts,
	    .has_plan = kills->exit.exited_ms == sample->now_ms &&
		is_plan_acting(core, object),
	    .killed_ms = kills->history.killed_ms,
	    .now_ms = sample->now_ms, .now_ns = core->sample->wall_ns });
	if (!entry->deaths.is_fault)
		return;
	deaths_describe(&entry->deaths, text, sizeof(text));
	faults_confirm(core->faults, FAULT_BACKEND_UNSTABLE, status->name, "",
	    text);
	/* Backdate the finding, since its diagnosis ignores earlier exits. */
	finding = findings_find(&core->faults->findings, FAULT_BACKEND_UNSTABLE,
	    object, "");
	if (finding != NULL)
		finding->since_ms = MIN(finding->since_ms,
		    entry->deaths.victim.exited_ms);
}

static void
watch_server(struct server_exits *watch, struct backend_entry *entry,
    const struct kills_sample *sample)
{
	const struct backend_status *status = sample->status;
	struct tracked_server *server = get_server(watch, status->name);
	const char *text;

	if (server == NULL)
		return;
	/*
	 * The search for orphans reads every process, so repeat it only after a
	 * server with runners has exited.
	 */
	if (server->pid != 0 && server->pid != status->server &&
	    backend_traits(status->kind)->has_engines)
		watch->search_ms = MIN(watch->search_ms,
		    sample->now_ms + GRACE_MS);
	server->pid = status->server;
	if ((text = server_kills_step(&server->kills, sample)) != NULL)
		report_kills(watch->core->faults, status->name, text);
	watch_deaths(watch->core, entry, &server->kills, sample);
}

static void
watch_servers(struct server_exits *watch, const double *node, int64_t now_ms)
{
	const struct backends *backends = watch->core->backends;
	struct kills_sample sample = { .root = "", .now_ms = now_ms,
		.total_bytes = node[NODE_METRIC_memory_total] };
	struct consumers consumers;

	if (node[NODE_METRIC_alloc_stalls] > watch->stalls)
		watch->stalled_until_ms = now_ms + SHORTAGE_MS;
	if (node[NODE_METRIC_memory_used] >= FULL_PERCENT)
		watch->full_until_ms = now_ms + SHORTAGE_MS;
	if (node[NODE_METRIC_oom_kills] > watch->oom_kills) {
		consumers_of_host(&consumers, backends->statuses,
		    backends->published);
		sample.consumers = &consumers;
	}
	watch->stalls = node[NODE_METRIC_alloc_stalls];
	watch->oom_kills = node[NODE_METRIC_oom_kills];
	sample.has_stalled = now_ms < watch->stalled_until_ms;
	sample.was_full = now_ms < watch->full_until_ms;
	for (size_t i = 0; i < backends->published; i++) {
		struct backend_entry *entry = backends_get_entry(backends, i);

		sample.status = &backends->statuses[i];
		sample.work = &entry->work;
		watch_server(watch, entry, &sample);
	}
}

static void
server_exits_detect(void *state)
{
	struct server_exits *watch = state;
	const struct core_services *core = watch->core;
	int64_t now_ms = core->sample->boottime_ns / NS_PER_MS;

	if (watch->search_ms == 0) {
		watch->search_ms = now_ms + GRACE_MS;
		watch->oom_kills = watch->stalls = NAN;
	}
	watch_servers(watch, core->sample->node, now_ms);
	if (now_ms >= watch->search_ms) {
		watch->orphans = orphaned_runners_find();
		watch->search_ms = watch->orphans.count > 0 ?
		    now_ms + SEARCH_MS : INT64_MAX;
	}
	if (watch->orphans.count > 0)
		report_orphans(core->faults, &watch->orphans);
	faults_sweep(core->faults, FAULT_BACKEND_OOM);
	faults_sweep(core->faults, FAULT_BACKEND_UNSTABLE);
	faults_sweep(core->faults, FAULT_RUNNER_ORPHANED);
}

static void
server_exits_free(void *state)
{
	struct server_exits *watch = state;

	free(watch->servers);
}

const struct core_module server_exits_module = {
	.detect = server_exits_detect,
	.free = server_exits_free,
};
