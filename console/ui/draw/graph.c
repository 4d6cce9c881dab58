#include "draw/graph.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "store/series_traffic.h"
#include "text.h"
#include "when.h"

/* Shorter tags of models resemble a metric by chance. */
#define MISTYPED_MIN	4

/* The curves of an object that is named without a metric. */
static const struct {
	const char	*prefix;
	const char	*metrics[5];
} usual_curves[] = {
	{ "backend/", { "tokens", "probe_time" } },
	{ "disk/", { "busy" } },
	{ "filesystem/", { "used_share" } },
	{ "gpu/", { "busy", "used_share" } },
	{ "model/", { "tokens", "requests", "errors", "ttft_p95" } },
	{ "nic/", { "in", "out" } },
	{ "sensor/", { "temperature" } },
};

/* Return true if every curve was read, and none has a sample. */
static bool
is_empty(const struct graph *graph)
{
	for (int i = 0; i < graph->count; i++) {
		const struct history_curve *data = &graph->curves[i].data;

		if (graph->curves[i].error != 0 || data->count == 0)
			return false;
		for (int j = 0; j < data->count; j++)
			if (!isnan(data->columns[j].mean))
				return false;
	}
	return graph->count > 0;
}

bool
graph_curve_warning(const struct graph_curve *curve,
    char text[GRAPH_SPEC_BYTES])
{
	if (curve->partial != NULL)
		str_fmt(text, GRAPH_SPEC_BYTES,
		    "%s %s; showing what the members have recorded",
		    curve->node, curve->partial);
	else if (curve->incomplete)
		str_clip(text, GRAPH_SPEC_BYTES, "the history is incomplete: "
		    "some nodes cannot be reached");
	return curve->partial != NULL || curve->incomplete;
}

bool
graph_warning(const struct graph *graph, char text[GRAPH_SPEC_BYTES])
{
	if (graph->mode != GRAPH_PLAIN && graph->notice[0] != '\0') {
		str_clip(text, GRAPH_SPEC_BYTES, graph->notice);
		return true;
	}
	for (int i = 0; i < graph->count; i++)
		if (graph->curves[i].partial != NULL)
			return graph_curve_warning(&graph->curves[i], text);
	for (int i = 0; i < graph->count; i++)
		if (graph_curve_warning(&graph->curves[i], text))
			return true;
	str_clip(text, GRAPH_SPEC_BYTES, "no data in this period");
	return is_empty(graph);
}

static int
parse_before(const char *text, int64_t *before_s)
{
	int64_t ms;

	if (when_parse_ago(text, &ms) != 0)
		return -EINVAL;
	*before_s = ms / 1000;
	return 0;
}

/*
 * Split a spec in place. Parts that are absent keep their defaults. Object
 * names contain a slash, which node names do not, and may contain colons.
 */
static void
split_spec(char *text, const char **node, const char **object,
    const char **metric)
{
	size_t length = strcspn(text, ":/");
	char *last;

	if (text[length] == ':') {
		text[length] = '\0';
		*node = text;
		text += length + 1;
	}
	last = strrchr(text, ':');
	*metric = strchr(text, '/') != NULL ? "" : text;
	if (last != NULL) {
		*last = '\0';
		*metric = last + 1;
	}
	if (*metric != text)
		*object = text;
	/* In "model/llama3:8b", the last part is the model's tag. */
	if (last != NULL && series_traffic_model(text) != NULL &&
	    strcmp(series_traffic_model(text), TRAFFIC_TOTAL) != 0 &&
	    (strlen(*metric) < MISTYPED_MIN ||
	    graph_metric_suggest(text, *metric) == NULL)) {
		*last = ':';
		*metric = "";
	}
}

/*
 * Rewrite NODE/BACKEND, as droverctl names it, to NODE:backend/BACKEND.
 * Returns 0 or -ENAMETOOLONG.
 */
static int
expand_backend_name(char text[GRAPH_SPEC_BYTES])
{
	size_t length = strcspn(text, ":/");
	char rest[GRAPH_SPEC_BYTES];

	if (text[length] != '/')
		return 0;
	for (size_t i = 0; i < ARRAY_SIZE(usual_curves); i++)
		if (str_has_prefix(text, usual_curves[i].prefix))
			return 0;
	str_set(rest, sizeof(rest), text + length);
	text[length] = '\0';
	return str_extend(text, GRAPH_SPEC_BYTES, ":backend%s", rest);
}

/* Store a curve's node and object.  Returns 0 or -ENAMETOOLONG. */
static int
name_curve(struct graph_curve *curve, const char *node, const char *object)
{
	const char *model = series_traffic_model(object);
	char name[MODEL_NAME_BYTES];

	if (model != NULL) {
		/* The history is stored under the name in the tables. */
		model_name_shorten(name, model);
		str_setf(curve->object, sizeof(curve->object), "model/%s",
		    name);
		node = TRAFFIC_NODE;
	} else if (str_copy(curve->object, sizeof(curve->object), object) != 0)
		return -ENAMETOOLONG;
	return str_copy(curve->node, sizeof(curve->node), node);
}

static int
report_long_name(const char *spec, char *diagnostic, size_t size)
{
	str_fmt(diagnostic, size, "%s...: the name of the node or object is "
	    "too long", CLIP(spec, 40));
	return -EINVAL;
}

static void
report_unknown_metric(const char *object, const char *metric, char *diagnostic,
    size_t size)
{
	const char *similar = graph_metric_suggest(object, metric);

	if (similar != NULL)
		str_fmt(diagnostic, size,
		    "unknown metric %s for %s; did you mean %s?",
		    CLIP(metric, 40), CLIP(object, 40), similar);
	else
		str_fmt(diagnostic, size,
		    "unknown metric %s for %s; see drover-metrics(7)",
		    CLIP(metric, 40), CLIP(object, 40));
}

static int
add_curve(struct graph *graph, const struct graph_curve *like,
    const char *metric, char *diagnostic, size_t size)
{
	if (graph->count > 0 && graph->curves[graph->count - 1].is_extra)
		graph_curve_free(&graph->curves[--graph->count]);
	if (graph->count == GRAPH_CURVES) {
		str_fmt(diagnostic, size, "a graph has at most %d curves",
		    GRAPH_CURVES);
		return -E2BIG;
	}
	if (graph_metric_find(like->object, metric) == NULL) {
		report_unknown_metric(like->object, metric, diagnostic, size);
		return -EINVAL;
	}
	graph->curves[graph->count] = *like;
	str_set(graph->curves[graph->count++].metric, sizeof(like->metric),
	    metric);
	graph->stale = true;
	return 0;
}

/* "vram" stands for the use of GPU memory, whose name depends on the object. */
static const char *
expand_metric(const char *object, const char *metric)
{
	if (strcasecmp(metric, "vram") != 0)
		return metric;
	if (str_has_prefix(object, "gpu/"))
		return "used";
	if (str_has_prefix(object, "backend/"))
		return "memory_gpu";
	return strcmp(object, "node") == 0 ? "gpu_memory_used" : metric;
}

int
graph_add(struct graph *graph, const char *spec, const char *node,
    char *diagnostic, size_t size)
{
	const char *object = "node", *metric, *const *usual = NULL;
	struct graph_curve curve = { .before_s = 0 };
	char text[GRAPH_SPEC_BYTES], *at;
	bool alone = graph->count == 0;
	int error = 0;
	size_t i;

	if (str_copy(text, sizeof(text), spec) != 0)
		return report_long_name(spec, diagnostic, size);
	at = strrchr(text, '@');
	/* The name of a model may contain "@" too. */
	if (at != NULL && parse_before(at + 1, &curve.before_s) == 0) {
		*at = '\0';
	} else if (at != NULL && strstr(text, "model/") == NULL) {
		str_fmt(diagnostic, size, "%s: expected a duration "
		    "after @, such as 90s, 10m, 2h, 1d or 1w", CLIP(spec, 40));
		return -EINVAL;
	}
	if (expand_backend_name(text) != 0)
		return report_long_name(spec, diagnostic, size);
	split_spec(text, &node, &object, &metric);
	metric = expand_metric(object, metric);
	if (name_curve(&curve, node, object) != 0)
		return report_long_name(spec, diagnostic, size);
	for (i = 0; i < ARRAY_SIZE(usual_curves); i++)
		if (*metric == '\0' &&
		    str_has_prefix(object, usual_curves[i].prefix))
			usual = usual_curves[i].metrics;
	if (usual == NULL)
		return add_curve(graph, &curve, metric, diagnostic, size);
	for (; error == 0 && *usual != NULL; usual++)
		error = add_curve(graph, &curve, *usual, diagnostic, size);
	/* Scripts rely on the positions of the curves that follow a model. */
	curve.is_extra = true;
	if (error == 0 && alone && graph_is_model(&curve))
		error = add_curve(graph, &curve, "abandoned", diagnostic, size);
	return error;
}

void
graph_default_node(struct graph *graph, const char *node)
{
	int i;

	for (i = 0; i < graph->count; i++)
		if (graph->curves[i].node[0] == '\0') {
			str_set(graph->curves[i].node,
			    sizeof(graph->curves[i].node), node);
			graph->stale = true;
		}
}

void
graph_curve_free(struct graph_curve *curve)
{
	history_free(&curve->data);
	free(curve->buckets);
	curve->buckets = NULL;
}

void
graph_clear(struct graph *graph)
{
	int i;

	for (i = 0; i < graph->count; i++)
		graph_curve_free(&graph->curves[i]);
	graph->count = 0;
	graph->mode = GRAPH_PLAIN;
	graph->compare = false;
	graph->stale = true;
}

void
graph_release(struct graph *graph)
{
	graph_clear(graph);
	memset(graph, 0, sizeof(*graph));
}

void
graph_spec(const struct graph_curve *curve, char text[GRAPH_SPEC_BYTES])
{
	bool whole = strcmp(curve->object, "node") == 0;
	bool model = graph_is_model(curve);
	long long seconds = curve->before_s;
	char before[24] = "", spec[GRAPH_SPEC_BYTES];

	if (curve->is_rest) {
		str_clip(text, GRAPH_SPEC_BYTES, "other");
		return;
	}
	/* No spec selects such a curve, so this one only names it. */
	if (curve->is_usage) {
		str_fmt(text, GRAPH_SPEC_BYTES, "%s:%s[%s]", curve->object,
		    curve->metric, curve->part);
		return;
	}
	if (seconds % 60 != 0)
		str_fmt(before, sizeof(before), "@%llds", seconds);
	else if (seconds % DAY_S != 0)
		str_fmt(before, sizeof(before), "@%lldm", seconds / 60);
	else if (seconds != 0)
		str_fmt(before, sizeof(before), "@%lldd", seconds / DAY_S);
	str_fmt(spec, sizeof(spec), "%s%s%s%s%s%s",
	    model ? "" : curve->node, model ? "" : ":",
	    whole ? "" : curve->object, whole ? "" : ":", curve->metric,
	    before);
	/* Servers choose the names of models, and drovergraph prints them. */
	text_clean(text, GRAPH_SPEC_BYTES, spec);
}

void
graph_label(const struct graph *graph, int curve, char text[GRAPH_SPEC_BYTES])
{
	const struct graph_curve *named = &graph->curves[curve];

	if (named->is_rest && !graph_is_summable(graph))
		str_clip(text, GRAPH_SPEC_BYTES, "highest of the others");
	else if (!named->is_rest && named->part[0] != '\0')
		text_clean(text, GRAPH_SPEC_BYTES, named->part);
	else if (graph->mode == GRAPH_HEAT_MAP)
		str_clip(text, GRAPH_SPEC_BYTES, named->object);
	else
		graph_spec(named, text);
}

void
graph_compare(struct graph *graph)
{
	int64_t window_s = graph_windows[graph->window].seconds;
	int64_t before_s = window_s <= DAY_S ? DAY_S : window_s;
	int i, count = 0;

	(void)graph_set_mode(graph, GRAPH_PLAIN);
	/* A graph that has only time-shifted curves would become empty. */
	for (i = 0; i < graph->count && graph->curves[i].before_s != 0; i++)
		;
	if (i == graph->count)
		return;
	graph->compare = !graph->compare;
	/* Remove all time-shifted curves, and make space for new ones. */
	for (i = 0; i < graph->count; i++)
		if (graph->curves[i].before_s == 0 &&
		    !graph->curves[i].is_extra)
			graph->curves[count++] = graph->curves[i];
		else
			history_free(&graph->curves[i].data);
	graph->count = count;
	for (i = 0; graph->compare && i < count &&
	    graph->count < GRAPH_CURVES; i++) {
		graph->curves[graph->count] = graph->curves[i];
		graph->curves[graph->count].before_s = before_s;
		memset(&graph->curves[graph->count].data, 0,
		    sizeof(struct history_curve));
		graph->count++;
	}
	graph->stale = true;
}

static bool
is_same_series(const struct graph_curve *a, const struct graph_curve *b)
{
	return strcmp(a->metric, b->metric) == 0 &&
	    strcmp(a->node, b->node) == 0 && strcmp(a->object, b->object) == 0;
}

/* Change the metric of the first curve and of its time-shifted copies. */
void
graph_step_metric(struct graph *graph, int step)
{
	struct graph_curve *curves = graph->curves;
	const struct graph_metric *next;
	int i, twins = 0;

	if (graph->count == 0)
		return;
	next = graph_metric_step(curves[0].object, curves[0].metric, step);
	for (i = 1; i < graph->count; i++)
		twins += curves[i].before_s == 0 && curves[0].before_s == 0 &&
		    is_same_series(&curves[i], &curves[0]);
	for (i = graph->count - 1; i >= 0; i--) {
		if (i > 0 && (curves[i].before_s == 0 ||
		    !is_same_series(&curves[i], &curves[0])))
			continue;
		/* Each other curve with the same series keeps its own copy. */
		if (i == 0 || twins-- <= 0)
			str_set(curves[i].metric, sizeof(curves[i].metric),
			    next->name);
	}
	graph->stale = true;
}
