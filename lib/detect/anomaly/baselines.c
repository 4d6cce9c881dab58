#include "detect/anomaly/baselines.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "detect/metric.h"
#include "lib/str.h"
#include "lib/util.h"

#define GONE_MS		86400000
/* A saved baseline is a name, a 32-bit little-endian length and its data. */
#define HEAD_BYTES	(BASELINE_NAME_BYTES + 4)

#define COUNTS_GAUGE	false
#define COUNTS_COUNTER	true
#define METRIC(name, unit, semantics, key, title, help)			\
	{ #name, COUNTS_##semantics },
static const struct usual_metric node_metrics[] = {
#include <drover/tables/metrics_node.def>
};
static const struct usual_metric backend_metrics[] = {
#include <drover/tables/metrics_backend.def>
};
#undef METRIC

const struct usual_metric *
baseline_metrics(const char *backend, size_t *count)
{
	if (backend[0] == '\0') {
		*count = DETECT_NODE_METRICS;
		return node_metrics;
	}
	*count = ARRAY_SIZE(backend_metrics);
	return backend_metrics;
}

void
baselines_free(struct baselines *baselines)
{
	while (baselines->count > 0)
		usual_free(baselines->list[--baselines->count].baseline);
}

static struct usual *
usual_of(const char *backend)
{
	size_t count;
	const struct usual_metric *metrics = baseline_metrics(backend, &count);

	return usual_new(metrics, count);
}

/* Return the index of the backend's baseline, or count if it has none. */
static size_t
find_baseline(const struct baselines *baselines, const char *backend)
{
	size_t i = 0;

	while (i < baselines->count &&
	    strcmp(baselines->list[i].backend, backend) != 0)
		i++;
	return i;
}

static void
store_baseline(struct baselines *baselines, size_t i, const char *backend,
    struct usual *usual)
{
	struct baseline *baseline = &baselines->list[i];

	if (i == baselines->count)
		baselines->count++;
	else
		usual_free(baseline->baseline);
	memset(baseline, 0, sizeof(*baseline));
	str_set(baseline->backend, sizeof(baseline->backend), backend);
	baseline->baseline = usual;
}

/* Return a free or reusable slot, or BASELINES_MAX if there is none. */
static size_t
find_free_slot(const struct baselines *baselines, int64_t time_ms)
{
	int64_t last_ms;
	size_t i;

	if (baselines->count < BASELINES_MAX)
		return baselines->count;
	for (i = 0; i < BASELINES_MAX; i++) {
		last_ms = usual_learned(baselines->list[i].baseline).last_ms;
		if (baselines->list[i].backend[0] != '\0' && last_ms != 0 &&
		    time_ms - last_ms > GONE_MS)
			break;
	}
	return i;
}

/* Ignore metrics that reflect the clock or drover's own activity. */
static void
mask_metrics(const char *backend, double *row)
{
	if (backend[0] == '\0')
		row[DETECT_NODE_uptime] = row[DETECT_NODE_sample_cost] = NAN;
	else
		row[DETECT_BACKEND_probes] = NAN;
}

bool
baselines_step(struct baselines *baselines, const char *backend,
    int64_t time_ms, const double *values, struct usual_verdict *verdict)
{
	double row[(int)DETECT_NODE_METRICS + (int)DETECT_BACKEND_METRICS];
	size_t count, i = find_baseline(baselines, backend);
	struct usual *usual;

	if (i == baselines->count) {
		i = find_free_slot(baselines, time_ms);
		usual = i == BASELINES_MAX ? NULL : usual_of(backend);
		if (usual == NULL)
			return false;
		store_baseline(baselines, i, backend, usual);
	}
	(void)baseline_metrics(backend, &count);
	memcpy(row, values, count * sizeof(*row));
	mask_metrics(backend, row);
	usual_set_bar(baselines->list[i].baseline, baselines->threshold);
	return usual_step(baselines->list[i].baseline, time_ms, row, verdict);
}

bool
baselines_know(const struct baselines *baselines)
{
	size_t i = find_baseline(baselines, "");
	struct usual_learned learned;

	if (i == baselines->count)
		return false;
	learned = usual_learned(baselines->list[i].baseline);
	return learned.periods >= USUAL_LEARN_PERIODS &&
	    learned.span_ms >= USUAL_LEARN_MS;
}

void *
baselines_save(const struct baselines *baselines, size_t *length)
{
	const struct baseline *one, *end = baselines->list + baselines->count;
	unsigned char *bytes, *at;
	size_t size, i;

	*length = 0;
	for (one = baselines->list; one < end; one++)
		*length += HEAD_BYTES + usual_save(one->baseline, NULL, 0);
	at = bytes = malloc(*length + 1);
	for (one = baselines->list; bytes != NULL && one < end; one++) {
		size = usual_save(one->baseline, NULL, 0);
		memcpy(at, one->backend, BASELINE_NAME_BYTES);
		for (i = 0; i < 4; i++)
			at[BASELINE_NAME_BYTES + i] =
			    (unsigned char)(size >> (8 * i));
		at += HEAD_BYTES + usual_save(one->baseline, at + HEAD_BYTES,
		    size);
	}
	return bytes;
}

/* Load one baseline.  Returns 1 if it was used, 0 if not, or an error. */
static int
load_baseline(struct baselines *baselines, const char *backend,
    const void *bytes,
    size_t length)
{
	size_t i = find_baseline(baselines, backend);
	struct usual *usual = i == BASELINES_MAX ? NULL : usual_of(backend);
	int matched = usual == NULL ? 0 : usual_load(usual, bytes, length);

	if (matched > 0 && (i == baselines->count ||
	    usual_learned(usual).periods >
	    usual_learned(baselines->list[i].baseline).periods)) {
		store_baseline(baselines, i, backend, usual);
		return 1;
	}
	usual_free(usual);
	return matched < 0 ? matched : 0;
}

int
baselines_adopt(struct baselines *baselines, const void *bytes, size_t length)
{
	const unsigned char *at = bytes;
	int taken = 0, result = 0;
	size_t size, i;

	while (length > 0 && result >= 0) {
		result = -EBADMSG;
		if (length < HEAD_BYTES || at[BASELINE_NAME_BYTES - 1] != '\0')
			break;
		for (size = 0, i = 0; i < 4; i++)
			size |= (size_t)at[BASELINE_NAME_BYTES + i] << (8 * i);
		if (size > length - HEAD_BYTES)
			break;
		result = load_baseline(baselines, (const char *)at,
		    at + HEAD_BYTES,
		    size);
		taken += result == 1;
		at += HEAD_BYTES + size;
		length -= HEAD_BYTES + size;
	}
	return taken == 0 && result < 0 ? result : taken;
}
