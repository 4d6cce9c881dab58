#include "collect/sample.h"

#include <drover/rows.h>

#include "lib/str.h"

#define COPY(column)							\
	str_set(to->column, sizeof(to->column), from->column)
#define COPY_TEXTS()	(COPY(name), COPY(label), COPY(id), COPY(address), \
	COPY(message), COPY(processes))

void
row_of_device(struct drover_device_row *to, const struct sample_device *from,
    const char *node)
{
	memset(to, 0, sizeof(*to));
	COPY_TEXTS();
	str_set(to->node, sizeof(to->node), node);
	to->kind = (uint8_t)from->kind;
#define METRIC(name, unit, semantics, key, title, help)			\
	to->name = from->value[DEVICE_METRIC_##name];
#include <drover/tables/metrics_device.def>
#undef METRIC
}

void
sample_of_device_row(struct sample_device *to,
    const struct drover_device_row *from)
{
	memset(to, 0, sizeof(*to));
	COPY_TEXTS();
	to->kind = (enum drover_device_kind)from->kind;
#define METRIC(name, unit, semantics, key, title, help)			\
	to->value[DEVICE_METRIC_##name] = from->name;
#include <drover/tables/metrics_device.def>
#undef METRIC
}
