#include <math.h>
#include <stdio.h>
#include <string.h>

#include "data/foreseen.h"
#include "detect/fault.h"
#include "detect/features.h"
#include "detect/metric.h"
#include "detect/threshold.h"
#include "draw/graph.h"
#include "lib/str.h"
#include "store/series_traffic.h"

bool
fault_class_is_unusual(const char *class)
{
	return strcmp(class, "unusual") == 0 ||
	    strcmp(class, "backend.unusual") == 0;
}

/* Return the first metric that is named in a text, or NULL. */
static const char *
find_metric_in_text(const char *text, bool backend)
{
	const struct graph_metric *metric = NULL;
	char word[32];
	size_t length;

	while (metric == NULL && *text != '\0') {
		length = strspn(text, "abcdefghijklmnopqrstuvwxyz_0123456789");
		snprintf(word, sizeof(word), "%.*s", (int)length, text);
		metric = graph_metric_find(backend ? "backend/" : "node", word);
		text += length == 0 ? 1 : length;
	}
	return metric == NULL ? NULL : metric->name;
}

/* Returns NULL if no single metric triggers this kind of fault. */
static const char *
metric_name(const struct fault_kind *kind)
{
	const struct threshold_rule *threshold;
	size_t i;

	for (i = 0; i < PREDICTORS; i++)
		if (predictor_rule(i)->number == kind->number)
			return features_metric(i)->name;
	for (i = 0; (threshold = threshold_rule_at(i)) != NULL; i++)
		if (threshold->number == kind->number)
			return detect_metric(threshold->scope,
			    threshold->limit.metric)->name;
	return NULL;
}

void
fault_metric(const char *class, const char *target, const char *device,
    const char *text, char *spec, size_t size)
{
	const struct fault_kind *kind = fault_kind_by_name(class);
	const char *name = kind == NULL ? NULL : metric_name(kind);
	const char *backend = strchr(target, '/');

	spec[0] = '\0';
	if (kind == NULL)
		return;
	if (fault_class_is_unusual(class))
		name = find_metric_in_text(text, backend != NULL);
	if (name == NULL)
		name = "";
	if (kind->scope == DROVER_METRIC_SCOPE_MODEL)
		snprintf(spec, size, "model/%s", *device != '\0' ? device :
		    TRAFFIC_TOTAL);
	else if (kind->scope == DROVER_METRIC_SCOPE_BACKEND && backend != NULL)
		snprintf(spec, size, "backend/%s:%s", backend + 1, name);
	else if (kind->scope == DROVER_METRIC_SCOPE_DEVICE && *device != '\0')
		snprintf(spec, size, "%s:%s", device, name);
	else
		str_copy(spec, size, name);
}

double
fault_metric_limit(const char *class)
{
	const struct fault_kind *kind = fault_kind_by_name(class);
	size_t i;

	for (i = 0; kind != NULL && i < PREDICTORS; i++)
		if (predictor_rule(i)->number == kind->number &&
		    predictor_rule(i)->limit > 0)
			return predictor_rule(i)->limit;
	return NAN;
}
