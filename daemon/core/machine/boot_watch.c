#include "core/machine/boot_watch.h"

#include <fcntl.h>
#include <limits.h>
#include <math.h>
#include <string.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/log.h"
#include "store/flight_reader.h"
#include "text/utc.h"

#define BOOT_ID		"/proc/sys/kernel/random/boot_id"
#define RECORD_BYTES	4096
#define OUTAGES_MAX	8
/* If droverd starts later than this after a boot, it was not part of it. */
#define BOOTING_S	600
/* Stop reporting an outage that the cluster does not record in this time. */
#define GIVE_UP_MS	3600000

static const char *
get_path(const struct boot_watch *watch, const char *name, char path[PATH_MAX])
{
	str_setf(path, PATH_MAX, "%s/%s", watch->core->options->state_directory,
	    name);
	return path;
}

/*
 * Overwrite the file in place, which needs no free space.  Otherwise a reboot
 * with a full disk would look like a crash.
 */
static void
save_record(const struct boot_watch *watch, bool must_sync)
{
	char path[PATH_MAX], text[RECORD_BYTES];
	int file;

	memset(text, ' ', sizeof(text));
	if (json_dumpb(watch->record, text, sizeof(text), 0) > sizeof(text))
		return;
	file = open(get_path(watch, "boot.json", path),
	    O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0640);
	if (file == -1 || file_write_all(file, text, sizeof(text)) != 0 ||
	    (must_sync && fdatasync(file) != 0))
		log_warn("cannot write %s", path);
	if (file != -1)
		close(file);
}

static void
add_reading(char text[FINDINGS_TEXT_BYTES], const char *label, double value,
    const char *unit)
{
	if (isfinite(value))
		str_add(text, FINDINGS_TEXT_BYTES, "%s%s %.0f%s",
		    text[0] == '\0' ? "; last known: " : ", ", label, value,
		    unit);
}

static void
describe_readings(const struct flight_image *image, const char *name,
    char text[FINDINGS_TEXT_BYTES])
{
	const struct flight_table *nodes = flight_table_get(image, "node",
	    FLIGHT_ROW_THROUGH(struct drover_node_row, gpu_temperature_max));
	const struct flight_table *devices = flight_table_get(image, "device",
	    FLIGHT_ROW_THROUGH(struct drover_device_row, power));
	const struct drover_device_row *device;
	const struct drover_node_row *node;
	double watts = NAN;

	FLIGHT_EACH(device, devices)
		if (device->kind == DROVER_DEVICE_KIND_GPU &&
		    strcmp(device->node, name) == 0 && !isnan(device->power))
			watts = fmax(watts, 0) + device->power;
	FLIGHT_EACH(node, nodes) {
		if (strcmp(node->name, name) != 0)
			continue;
		add_reading(text, "system", node->temperature_max, " C");
		add_reading(text, "GPU", node->gpu_temperature_max, " C");
		add_reading(text, "GPU power", watts, " W");
		add_reading(text, "memory", node->memory_used, "% used");
	}
}

/*
 * Return the UNIX time of the last record in the flight log, and describe it.
 * If nothing was recorded after start_s, return that time instead.
 */
static int64_t
find_last_sample(const struct boot_watch *watch, int64_t start_s,
    char readings[FINDINGS_TEXT_BYTES])
{
	const struct flight_image *image;
	struct flight_reader *reader;
	int64_t last_s = start_s;
	char path[PATH_MAX];

	if (flight_reader_open(&reader, get_path(watch, "flight", path)) != 0)
		return last_s;
	image = flight_reader_image(reader);
	if (flight_reader_seek(reader, INT64_MAX) == 0 &&
	    image->moment.wall_ns / NS_PER_S >= start_s) {
		last_s = image->moment.wall_ns / NS_PER_S;
		describe_readings(image, watch->core->name, readings);
	}
	flight_reader_close(reader);
	return last_s;
}

/* Return the length of the outage, or 0 if the clock has been set back. */
static int64_t
measure_outage(int64_t start_s)
{
	int64_t length_s = clock_ms(CLOCK_REALTIME) / MS_PER_S + 1 - start_s;
	int64_t uptime_s = clock_ms(CLOCK_BOOTTIME) / MS_PER_S;

	/* A container can have its own boot ID, but the uptime of its host. */
	if (uptime_s > BOOTING_S && uptime_s < length_s)
		return length_s - uptime_s;
	return MAX(length_s, 0);
}

static void
describe_length(char *text, size_t size, int64_t length_s)
{
	long long minutes = (length_s + 59) / 60;

	if (length_s == 0)
		str_clip(text, size, "an unknown time");
	else if (length_s < 120)
		str_fmt(text, size, "up to %lld s", (long long)length_s);
	else if (minutes < 120)
		str_fmt(text, size, "up to %lld min", minutes);
	else
		str_fmt(text, size, "up to %lld h %lld min", minutes / 60,
		    minutes % 60);
}

/* Describe the outage that followed the last boot's record, as an event too. */
static json_t *
examine_outage(const struct boot_watch *watch, const json_t *last)
{
	char readings[FINDINGS_TEXT_BYTES] = "", text[FINDINGS_TEXT_BYTES];
	char start[UTC_BYTES], length[48], object[TARGET_BYTES];
	bool crashed = !json_get_flag(last, "stopped");
	int64_t start_s = utc_read(json_get_text(last, "time")) / NS_PER_S;
	int64_t length_s;

	if (crashed)
		start_s = find_last_sample(watch, start_s, readings);
	length_s = measure_outage(start_s);
	describe_length(length, sizeof(length), length_s);
	str_fmt(text, sizeof(text), "the machine %swas down for %s%s",
	    crashed ? "lost power or crashed, and " : "", length, readings);
	str_fmt(object, sizeof(object), "node/%s", watch->core->name);
	event_emit(watch->core->sink, crashed ? EVENT_NODE_CRASH :
	    EVENT_NODE_BOOT, object, "down for %s after %s, %s a shutdown",
	    length, utc_text(start, start_s), crashed ? "without" : "with");
	return json_pack("{s:b, s:s, s:I, s:s}", "crashed", crashed,
	    "start", start, "length_ms", (json_int_t)length_s * MS_PER_S,
	    "text", text);
}

static void
stamp_record(struct boot_watch *watch, bool stopped)
{
	char now[UTC_BYTES];

	json_object_update_new(watch->record, json_pack("{s:b, s:s}",
	    "stopped", stopped,
	    "time", utc_text(now, clock_ms(CLOCK_REALTIME) / MS_PER_S)));
}

/*
 * Return the start time of systemd in clock ticks, or 0 if it is unknown.  In a
 * container, a confined service can get a new /proc with the host's boot ID, so
 * that only this time shows a boot.
 */
static json_int_t
read_init_start(void)
{
	struct process_stat init;
	char name[32];

	if (file_read_line("/proc/1/comm", name, sizeof(name)) != 0 ||
	    strcmp(name, "systemd") != 0 || !process_read(1, &init))
		return 0;
	return (json_int_t)init.start_ticks;
}

static int
boot_watch_start(void *state)
{
	struct boot_watch *watch = state;
	char path[PATH_MAX], id[40];
	json_t *last, *outages;
	json_int_t init = read_init_start(), last_init;
	bool has_booted;

	if (file_read_line(BOOT_ID, id, sizeof(id)) != 0 || id[0] == '\0')
		return 0;
	last = json_load_file(get_path(watch, "boot.json", path), 0, NULL);
	last_init = json_get_integer(last, "init_start");
	has_booted = utc_read(json_get_text(last, "time")) > 0 &&
	    (strcmp(json_get_text(last, "boot_id"), id) != 0 ||
	    (init != 0 && last_init != 0 && init != last_init));
	outages = json_array();
	json_array_extend(outages, json_object_get(last, "outages"));
	if (has_booted)
		json_array_append_new(outages, examine_outage(watch, last));
	json_decref(last);
	while (json_array_size(outages) > OUTAGES_MAX)
		json_array_remove(outages, 0);
	watch->record = json_pack("{s:s, s:I, s:o}", "boot_id", id,
	    "init_start", init, "outages", outages);
	stamp_record(watch, false);
	save_record(watch, has_booted);
	return 0;
}

static bool
is_recorded(const struct core_services *core, const struct finding *finding)
{
	const char *class = fault_kind_find(finding->number)->name;
	const struct drover_fault_row *row;

	TABLE_IMAGE_EACH(row, CORE_TABLE(core, FAULT))
		if (strcmp(row->class, class) == 0 &&
		    strcmp(row->target, finding->object) == 0 &&
		    utc_read(row->device) == utc_read(finding->device))
			return row->state != DROVER_FAULT_STATE_SUSPECTED;
	return false;
}

/* Raise a finding for each outage in turn, until the log has its fault. */
static void
boot_watch_detect(void *state)
{
	struct boot_watch *watch = state;
	const struct core_services *core = watch->core;
	json_t *outages = json_object_get(watch->record, "outages");
	const json_t *outage = json_array_get(outages, 0);
	int64_t now_ms = core->sample->boottime_ns / NS_PER_MS;
	struct finding finding;

	if (outage == NULL || core->shared->starved ||
	    (core->cluster->leader[0] == '\0' && !shared_leads(core->shared)))
		return;
	finding = (struct finding){ .edge = FINDING_RAISED,
		.number = json_get_flag(outage, "crashed") ? FAULT_NODE_CRASH :
		    FAULT_NODE_BOOT,
		.object = core->name, .device = json_get_text(outage, "start"),
		.metric = "outage", .unit = "s", .confidence_ppm = 1000000,
		.value_milli = json_get_integer(outage, "length_ms"),
		.threshold_milli = FINDING_NO_VALUE, .since_ms = now_ms,
		.at_ms = now_ms, .standing = 1 };
	str_clip(finding.text, sizeof(finding.text),
	    json_get_text(outage, "text"));
	if (watch->raised_ms == 0)
		watch->raised_ms = uv_now(core->loop);
	if (!is_recorded(core, &finding) &&
	    uv_now(core->loop) - watch->raised_ms < GIVE_UP_MS) {
		faults_add_finding(core->faults, &finding);
		return;
	}
	finding.edge = FINDING_CLEAR;
	finding.standing = 0;
	faults_add_finding(core->faults, &finding);
	json_array_remove(outages, 0);
	watch->raised_ms = 0;
	save_record(watch, false);
}

/* An orderly shutdown writes the file to disk later. */
static void
boot_watch_stop(void *state)
{
	struct boot_watch *watch = state;

	if (watch->record == NULL)
		return;
	stamp_record(watch, true);
	save_record(watch, false);
	json_decref(watch->record);
	watch->record = NULL;
}

const struct core_module boot_watch_module = {
	.start = boot_watch_start,
	.detect = boot_watch_detect,
	.stop = boot_watch_stop,
};
