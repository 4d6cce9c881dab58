#include "gpu/publish.h"

#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <drover/rows.h>

#include "lib/clock.h"
#include "lib/str.h"
#include "process/log.h"

#define PROCESS_SLOT	0

enum event_index {
#define EVENT(NAME, kind, severity, page, help)	EVENT_##NAME,
#include <drover/tables/events.def>
#undef EVENT
	EVENTS
};

static const struct {
	const char		*kind;
	enum drover_severity	 severity;
} event_entries[EVENTS] = {
#define EVENT(NAME, kind, severity, page, help)				\
	{ kind, DROVER_SEVERITY_##severity },
#include <drover/tables/events.def>
#undef EVENT
};

static void __attribute__((format(printf, 4, 5)))
raise_event(struct gpu_publisher *publisher, enum event_index index,
    const char *object, const char *format, ...)
{
	struct drover_event event;
	va_list list;

	memset(&event, 0, sizeof(event));
	event.time_ns = clock_ns(CLOCK_REALTIME);
	event.severity = event_entries[index].severity;
	memcpy(event.node, publisher->node, sizeof(event.node));
	str_copy(event.kind, sizeof(event.kind), event_entries[index].kind);
	str_copy(event.object, sizeof(event.object), object);
	va_start(list, format);
	vsnprintf(event.text, sizeof(event.text), format, list);
	va_end(list);
	segment_event(publisher->writer, &event);
	if (event.severity == DROVER_SEVERITY_INFO)
		log_info("%s: %s", object, event.text);
	else
		log_warnx("%s: %s", object, event.text);
}

static void
row_of_device(struct drover_device_row *row,
    const struct sample_device *device, const char *node)
{
	memset(row, 0, sizeof(*row));
	memcpy(row->name, device->name, sizeof(row->name));
	memcpy(row->node, node, sizeof(row->node));
	memcpy(row->label, device->label, sizeof(row->label));
	row->kind = (uint8_t)device->kind;
#define METRIC(name, unit, semantics, key, title, help)			\
	row->name = device->value[DEVICE_METRIC_##name];
#include <drover/tables/metrics_device.def>
#undef METRIC
}

static int
put_process(struct gpu_publisher *publisher, enum drover_process_state state,
    const char *message)
{
	struct drover_process_row row;

	memset(&row, 0, sizeof(row));
	str_copy(row.name, sizeof(row.name), "gpu");
	memcpy(row.node, publisher->node, sizeof(row.node));
	str_copy(row.message, sizeof(row.message), message);
	row.state = (uint8_t)state;
	row.pid = getpid();
	row.started = publisher->started_ns;
	/* The core gets these values from the parent and from /proc. */
	row.restarts = row.cpu = row.memory = NAN;
	return segment_put(publisher->writer, DROVER_TABLE_PROCESS,
	    PROCESS_SLOT, &row);
}

static int
put_devices(struct gpu_publisher *publisher, const struct worker_report *report)
{
	struct drover_device_row row;
	uint32_t slot;
	int error = 0;

	for (slot = 0; error == 0 && slot < report->count; slot++) {
		row_of_device(&row, &report->devices[slot], publisher->node);
		error = segment_put(publisher->writer, DROVER_TABLE_DEVICE,
		    slot, &row);
	}
	for (; error == 0 && slot < publisher->shown.count; slot++)
		error = segment_remove(publisher->writer,
		    DROVER_TABLE_DEVICE, slot);
	return error;
}

static int
publish_report(struct gpu_publisher *publisher,
    const struct worker_report *report,
    enum drover_process_state state, const char *message)
{
	int error = put_devices(publisher, report);

	if (error == 0)
		error = put_process(publisher, state, message);
	if (error == 0)
		error = segment_publish(publisher->writer);
	if (error != 0)
		segment_abandon(publisher->writer);
	else
		publisher->shown = *report;
	return error;
}

int
gpu_publisher_open(struct gpu_publisher *publisher, const char *path,
    const char *node)
{
	struct segment_options options = { 0 };
	uint32_t rows[DROVER_TABLES] = { 0 };

	memset(publisher, 0, sizeof(*publisher));
	str_copy(publisher->node, sizeof(publisher->node), node);
	publisher->started_ns = clock_ns(CLOCK_REALTIME);
	rows[DROVER_TABLE_DEVICE] = SAMPLER_GPUS_MAX;
	rows[DROVER_TABLE_PROCESS] = 1;
	options.pool_bytes = segment_pool_bytes(&segment_core_schema, rows);
	return segment_create(&publisher->writer, path,
	    &segment_core_schema, &options);
}

void
gpu_publisher_close(struct gpu_publisher *publisher)
{
	if (publisher->writer != NULL)
		segment_close(publisher->writer);
	publisher->writer = NULL;
}

static double
xids_of(const struct worker_report *report, size_t gpu)
{
	double count;

	if (gpu >= report->count)
		return 0;
	count = report->devices[gpu].value[DEVICE_METRIC_xid_errors];
	return isnan(count) ? 0 : count;
}

static void
raise_gpu_events(struct gpu_publisher *publisher,
    const struct worker_report *report, size_t gpu)
{
	const struct sample_device *device;
	bool lost, was_lost, was_there;
	double xids;

	device = &report->devices[gpu];
	was_there = gpu < publisher->shown.count;
	lost = device->value[DEVICE_METRIC_lost] == 1;
	was_lost = was_there &&
	    publisher->shown.devices[gpu].value[DEVICE_METRIC_lost] == 1;
	if (!was_there)
		raise_event(publisher, EVENT_DEVICE_NEW, device->name, "%s",
		    device->label);
	xids = xids_of(report, gpu) - xids_of(&publisher->shown, gpu);
	if (xids > 0)
		raise_event(publisher, EVENT_GPU_XID, device->name,
		    "Xid %.0f%s", device->value[DEVICE_METRIC_xid_last],
		    xids > 1 ? " (latest of several)" : "");
	if (lost && !was_lost)
		raise_event(publisher, EVENT_GPU_LOST, device->name,
		    "GPU is lost: it fell off the bus or is not accessible");
	else if (was_lost && !lost)
		raise_event(publisher, EVENT_DEVICE_NEW, device->name,
		    "%s is available again", device->label);
}

int
gpu_publisher_show(struct gpu_publisher *publisher,
    const struct worker_report *report)
{
	size_t gpu;

	for (gpu = 0; gpu < report->count; gpu++)
		raise_gpu_events(publisher, report, gpu);
	return publish_report(publisher, report, DROVER_PROCESS_STATE_UP, "");
}

int
gpu_publisher_hung(struct gpu_publisher *publisher, const char *message)
{
	struct worker_report report;
	size_t gpu, metric;

	report = publisher->shown;
	for (gpu = 0; gpu < report.count; gpu++)
		for (metric = 0; metric < DEVICE_METRICS; metric++)
			report.devices[gpu].value[metric] = NAN;
	raise_event(publisher, EVENT_PROCESS_HUNG, "process/gpu", "%s",
	    message);
	return publish_report(publisher, &report, DROVER_PROCESS_STATE_HUNG,
	    message);
}
