#include "router/report/reloads.h"

#include <string.h>

#include "config/backend_kind.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"
#include "router/report/own_checks.h"

/* A model that was idle for longer is loaded in an ordinary switch. */
#define IDLE_MS		120000
/* A series ends after this long without a reload. */
#define QUIET_MS	policy_time(600000)
/* A finding needs this many reloads, which take this share of the time. */
#define RELOADS_MIN	8
#define LOST_SHARE	0.05
/* A model can seem unloaded for this long after its load. */
#define LAG_MS		3000

static bool
is_current(const struct reload_series *series, int64_t now_ms)
{
	return now_ms < series->until_ms;
}

/* Return the backend's series, or start one in place of the oldest. */
static struct reload_series *
get_series(struct reloads *reloads, const struct drover_request_row *row,
    int64_t now_ms)
{
	struct reload_series *series = reloads->servers, *oldest = series;

	for (; series < reloads->servers + RELOAD_SERVERS; series++) {
		if (is_current(series, now_ms) &&
		    strcmp(series->node, row->backend_node) == 0 &&
		    strcmp(series->backend, row->backend) == 0)
			return series;
		if (series->last_ms < oldest->last_ms)
			oldest = series;
	}
	*oldest = (struct reload_series){ .first_ms = now_ms };
	str_set(oldest->node, sizeof(oldest->node), row->backend_node);
	str_set(oldest->backend, sizeof(oldest->backend), row->backend);
	return oldest;
}

void
reloads_record(struct reloads *reloads, const struct journal_entry *entry,
    const struct reload_facts *facts, int64_t now_ms)
{
	struct reload_series *series;

	if (facts->idle_ms < 0 || facts->idle_ms >= IDLE_MS ||
	    backend_traits(entry->server)->hides_states)
		return;
	if (facts->rival == NULL && !backend_traits(entry->server)->ollama_api)
		return;
	series = get_series(reloads, &entry->row, now_ms);
	/* Rare reloads in the past must not dilute frequent ones. */
	if (!series->reported && series->distinct == RELOADS_MIN) {
		series->count = series->distinct = 0;
		series->lost_ms = 0;
		series->first_ms = now_ms;
	}
	/* Reloads that have become rare must not keep the finding open. */
	series->until_ms = !series->reported ? now_ms + QUIET_MS :
	    MIN(now_ms + QUIET_MS,
	    series->until_ms + (int64_t)(facts->load_ms / LOST_SHARE));
	series->count++;
	if (now_ms - series->distinct_ms >= LAG_MS) {
		series->distinct++;
		series->distinct_ms = now_ms;
	}
	series->lost_ms += facts->load_ms;
	series->last_ms = now_ms;
	series->kind = entry->server;
	series->context = facts->changed_context ? entry->facts.reload :
	    (struct delay_reload){ 0 };
	str_clip(series->label, sizeof(series->label), entry->row.model);
	str_clip(series->rival, sizeof(series->rival), facts->rival);
	series->reported |= series->distinct == RELOADS_MIN &&
	    series->lost_ms >= LOST_SHARE * (double)(now_ms - series->first_ms);
}

static void
report_series(const struct reload_series *series, struct finding_list *list)
{
	char target[sizeof(series->node) + sizeof(series->backend)];
	struct finding_row *row;

	str_setf(target, sizeof(target), "%s/%s", series->node,
	    series->backend);
	row = finding_list_add(list, FAULT_MODEL_RELOADING, target,
	    "%u reloads have cost %.0f s within %d min", series->count,
	    series->lost_ms / 1000,
	    (int)((series->last_ms - series->first_ms) / 60000) + 1);
	if (row == NULL)
		return;
	row->server = series->kind;
	row->count = series->count;
	row->context_from = series->context.from;
	row->context_to = series->context.to;
	str_set(row->node, sizeof(row->node), series->node);
	str_set(row->backend, sizeof(row->backend), series->backend);
	str_set(row->model, sizeof(row->model), series->label);
	str_set(row->rival, sizeof(row->rival), series->rival);
}

void
reloads_report(const struct reloads *reloads, struct finding_list *list,
    int64_t now_ms)
{
	const struct reload_series *series = reloads->servers;

	for (; series < reloads->servers + RELOAD_SERVERS; series++)
		if (series->reported && is_current(series, now_ms))
			report_series(series, list);
}
