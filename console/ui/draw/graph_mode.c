/* Switch a graph between its own curves, a split of them and a heat map. */
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "draw/graph.h"
#include "lib/str.h"
#include "lib/words.h"
#include "store/series_traffic.h"

#define ALL_MODELS	"model/" TRAFFIC_TOTAL

const char *const graph_split_names[GRAPH_SPLITS] = { "model", "node", "key" };

const char *
graph_split_name(const struct graph *graph)
{
	return graph->mode >= GRAPH_BY_MODEL && graph->mode <= GRAPH_BY_KEY ?
	    graph_split_names[graph->mode - GRAPH_BY_MODEL] : NULL;
}

const char *
graph_usage_counter(const struct graph_curve *curve)
{
	static const char *const same[] = { "requests", "abandoned" };

	if (!graph_is_model(curve))
		return NULL;
	if (strcmp(curve->metric, "tokens") == 0)
		return "output_tokens";
	if (strcmp(curve->metric, "errors") == 0)
		return "server_errors";
	return WORDS_HAVE(same, curve->metric) ? curve->metric : NULL;
}

bool
graph_is_from_usage(const struct graph *graph)
{
	return graph->mode == GRAPH_BY_KEY ||
	    (graph->mode == GRAPH_BY_NODE && graph_is_model(&graph->subject));
}

static void
select_all_models(struct graph_curve *curve)
{
	str_set(curve->node, sizeof(curve->node), TRAFFIC_NODE);
	str_set(curve->object, sizeof(curve->object), ALL_MODELS);
}

/* Change a curve into the subject of a mode.  Returns false if it has none. */
static bool
find_subject(struct graph_curve *curve, enum graph_mode mode)
{
	bool model = graph_is_model(curve);

	if (mode == GRAPH_BY_NODE)
		return !model || graph_usage_counter(curve) != NULL;
	if (mode == GRAPH_HEAT_MAP) {
		if (!model)
			select_all_models(curve);
		if (graph_percentile(curve) == NULL)
			str_set(curve->metric, sizeof(curve->metric),
			    "ttft_p95");
		return true;
	}
	/* The requests and tokens of a node lead to those of the cluster. */
	if (!model && strcmp(curve->object, "node") != 0 &&
	    !str_has_prefix(curve->object, "backend/"))
		return false;
	if (!model || mode == GRAPH_BY_MODEL)
		select_all_models(curve);
	return mode == GRAPH_BY_KEY ? graph_usage_counter(curve) != NULL :
	    graph_metric_find(curve->object, curve->metric) != NULL;
}

void
graph_show_subject(struct graph *graph, int error)
{
	for (int i = 0; i < graph->count; i++)
		graph_curve_free(&graph->curves[i]);
	graph->curves[0] = graph->subject;
	graph->curves[0].error = error;
	graph->count = 1;
	graph->notice[0] = '\0';
}

/* Return the first plain curve, with the metric that a split shows now. */
static struct graph_curve
get_origin(const struct graph *graph)
{
	const struct graph_curve *first = graph->mode == GRAPH_PLAIN ?
	    &graph->curves[0] : &graph->plain[0];
	const char *metric = graph_split_name(graph) == NULL ? first->metric :
	    graph->subject.metric;
	struct graph_curve origin = { .before_s = first->before_s };

	if (graph_split_name(graph) != NULL &&
	    !graph_metric_applies(first->object, metric))
		first = &graph->subject;
	memcpy(origin.node, first->node, sizeof(origin.node));
	memcpy(origin.object, first->object, sizeof(origin.object));
	str_set(origin.metric, sizeof(origin.metric), metric);
	return origin;
}

bool
graph_set_mode(struct graph *graph, enum graph_mode mode)
{
	struct graph_curve subject = get_origin(graph);

	if (mode == GRAPH_PLAIN && graph->mode == GRAPH_PLAIN)
		return true;
	if (graph->count == 0 ||
	    (mode != GRAPH_PLAIN && !find_subject(&subject, mode)))
		return false;
	graph->subject = subject;
	for (int i = 0; i < graph->count; i++)
		graph_curve_free(&graph->curves[i]);
	if (graph->mode == GRAPH_PLAIN) {
		memcpy(graph->plain, graph->curves, sizeof(graph->plain));
		graph->plain_count = graph->count;
	}
	graph_show_subject(graph, -EINPROGRESS);
	if (mode == GRAPH_PLAIN) {
		memcpy(graph->curves, graph->plain, sizeof(graph->curves));
		graph->count = graph->plain_count;
	}
	graph->mode = mode;
	graph->stale = true;
	return true;
}

void
graph_next_split(struct graph *graph)
{
	int mode = graph->mode == GRAPH_HEAT_MAP ? GRAPH_BY_MODEL :
	    (int)graph->mode + 1;

	for (; mode <= GRAPH_BY_KEY; mode++)
		if (graph_set_mode(graph, (enum graph_mode)mode))
			return;
	(void)graph_set_mode(graph, GRAPH_PLAIN);
}

void
graph_step_subject(struct graph *graph, int step)
{
	struct graph_curve next = graph->subject;
	const char *percentile;
	bool fits;

	/* The loop ends at the current metric if no other one fits. */
	do {
		str_set(next.metric, sizeof(next.metric), graph_metric_step(
		    next.object, next.metric, step)->name);
		percentile = graph_percentile(&next);
		if (graph->mode == GRAPH_HEAT_MAP)
			fits = percentile != NULL &&
			    strcmp(percentile, "p95") == 0;
		else
			fits = !graph_is_from_usage(graph) ||
			    graph_usage_counter(&next) != NULL;
	} while (!fits);
	graph->subject = next;
	graph_show_subject(graph, -EINPROGRESS);
	graph->stale = true;
}

/* Order by peak, so that the cause of a short spike is not among the rest. */
static int
compare_peaks(const void *left, const void *right)
{
	const struct graph_curve *a = left, *b = right;
	double more = graph_summary(b).max - graph_summary(a).max;

	if (more != 0)
		return more > 0 ? 1 : -1;
	return strcmp(a->part, b->part);
}

/* Add the values of a part to the rest, or keep the higher ones. */
static void
merge_part(struct graph_curve *rest, const struct graph_curve *part, bool sum)
{
	struct history_column *to;
	const struct history_column *from;

	rest->is_rest = true;
	/* The percentile of several parts is not known. */
	rest->data.whole = sum ? rest->data.whole + part->data.whole : NAN;
	for (int x = 0; x < rest->data.count && x < part->data.count; x++) {
		to = &rest->data.columns[x];
		from = &part->data.columns[x];
		if (isnan(from->mean))
			continue;
		if (isnan(to->mean)) {
			*to = *from;
		} else if (sum) {
			/* The extremes of the parts need not coincide. */
			to->mean += from->mean;
			to->min = fmin(to->min + from->min, to->mean);
			to->max = fmax(fmax(to->max, from->max), to->mean);
		} else {
			to->min = fmin(to->min, from->min);
			to->mean = fmax(to->mean, from->mean);
			to->max = fmax(to->max, from->max);
		}
	}
}

void
graph_set_parts(struct graph *graph, struct graph_curve *parts, size_t count)
{
	size_t known = 0;

	graph_show_subject(graph, -ENOENT);
	for (size_t i = 0; i < count; i++) {
		if (graph->notice[0] == '\0')
			(void)graph_curve_warning(&parts[i], graph->notice);
		if (parts[i].error == 0 && !isnan(graph_summary(&parts[i]).max))
			parts[known++] = parts[i];
		else
			graph_curve_free(&parts[i]);
	}
	if (known == 0)
		return;
	qsort(parts, known, sizeof(*parts), compare_peaks);
	/* Omit idle models, but not idle nodes, which may be the problem. */
	while (graph->mode == GRAPH_BY_MODEL && known > 1 &&
	    graph_summary(&parts[known - 1]).max == 0)
		graph_curve_free(&parts[--known]);
	graph->count = (int)MIN(known, GRAPH_CURVES);
	memcpy(graph->curves, parts, (size_t)graph->count * sizeof(*parts));
	for (size_t i = GRAPH_CURVES; i < known; i++) {
		merge_part(&graph->curves[GRAPH_CURVES - 1], &parts[i],
		    graph_is_summable(graph));
		graph_curve_free(&parts[i]);
	}
}
