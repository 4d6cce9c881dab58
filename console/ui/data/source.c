#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "data/source.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/str.h"
#include "shm/place.h"
#include "who_may.h"

#define SNAPSHOT_TRIES	8
#define EVENTS_AT_ONCE	65536

void
source_prepare(struct ui_source *source)
{
	int i;

	memset(source, 0, sizeof(*source));
	for (i = 0; i < DROVER_TABLES; i++)
		source->staging[i].row_bytes = model_row_bytes[i];
}

void
source_open(struct ui_source *source, const char *directory)
{
	source_prepare(source);
	source->directory = directory;
}

void
source_bind(struct ui_source *source)
{
	int i;

	for (i = 0; i < DROVER_TABLES; i++)
		source->bound[i] = drover_binding_make(&source->binding[i],
		    source->segment, (enum drover_core_table)i) == 0;
}

int
source_open_bytes(struct ui_source *source, void *bytes, size_t length,
    const char *path)
{
	int error;

	source_prepare(source);
	source->image = true;
	source->bytes = bytes;
	error = str_copy(source->path, sizeof(source->path), path);
	if (error == 0)
		error = drover_segment_attach_image(&source->segment, bytes,
		    length);
	if (error == 0)
		source_bind(source);
	else
		source_close(source);
	return error;
}

int
source_open_image(struct ui_source *source, const char *path)
{
	int file = open(path, O_RDONLY | O_CLOEXEC);
	void *bytes = NULL;
	ssize_t length = file < 0 ? -errno : file_load(file, SSIZE_MAX, &bytes);

	close(file);
	if (length >= 0)
		return source_open_bytes(source, bytes, (size_t)length, path);
	free(bytes);
	return (int)length;
}

void
source_close(struct ui_source *source)
{
	int i;

	drover_segment_detach(source->segment);
	free(source->bytes);
	async_client_close(source->async_client);
	for (i = 0; i < DROVER_TABLES; i++)
		free(source->staging[i].rows);
	memset(source, 0, sizeof(*source));
}

static void
set_problem(struct ui_data *data, int error)
{
	char who[WHO_MAY_BYTES];
	const char *why;

	switch (error) {
	case -ENOENT:
		why = "no segment found; droverd is not running";
		break;
	case -EPROTONOSUPPORT:
		why = "unsupported segment version; upgrade drover";
		break;
	case -EBADMSG:
		why = "the segment is damaged";
		break;
	case -EACCES:
		why = who_may(data->path, who);
		break;
	default:
		why = strerror(-error);
	}
	str_clip(data->problem, sizeof(data->problem), why);
}

static int
attach_segment(struct ui_source *source, struct ui_data *data)
{
	struct stat status;
	int error;

	error = segment_place(source->directory, "core", source->path,
	    sizeof(source->path));
	str_set(data->path, sizeof(data->path), source->path);
	if (error == 0 && stat(source->path, &status) != 0)
		error = -errno;
	if (error == 0)
		error = drover_segment_attach(&source->segment, source->path);
	if (error != 0) {
		set_problem(data, error);
		return error;
	}
	source->inode = status.st_ino;
	source->device = status.st_dev;
	source_bind(source);
	memset(&source->cursor, 0, sizeof(source->cursor));
	return 0;
}

/* Return true if the path now refers to a different file. */
static bool
is_replaced(const struct ui_source *source)
{
	struct stat status;

	return stat(source->path, &status) == 0 &&
	    (status.st_ino != source->inode ||
	    status.st_dev != source->device);
}

/* Attach a new segment if necessary. Returns true if one was attached. */
static bool
follow_writer(struct ui_source *source, struct ui_data *data)
{
	struct drover_segment *previous = source->segment;

	if (source->image)
		return false;
	if (source->segment != NULL && (drover_segment_liveness(
	    source->segment, 0) == DROVER_WRITER_ALIVE ||
	    !is_replaced(source)))
		return false;
	source->segment = NULL;
	if (attach_segment(source, data) != 0) {
		/* Keep showing the old segment. */
		source->segment = previous;
		return false;
	}
	drover_segment_detach(previous);
	return true;
}

static int
add_rows(struct data_table *rows, const struct drover_binding *binding,
    const struct drover_snapshot *snapshot, uint32_t table)
{
	uint32_t slot, slots = drover_rows(snapshot, table);

	if (data_table_reserve(rows, rows->slots + slots) != 0)
		return -ENOMEM;
	for (slot = 0; slot < slots; slot++) {
		unsigned char *row = rows->rows +
		    (size_t)(rows->slots + slot) * rows->row_bytes;
		const struct drover_row_header *from =
		    drover_row(snapshot, table, slot);
		struct drover_row_header *to = (void *)row;

		to->generation = 0;
		if (from == NULL)
			continue;
		drover_binding_decode(binding, from, row);
		to->generation = from->generation;
	}
	rows->slots += slots;
	return 0;
}

static int
read_table(struct ui_source *source, struct drover_snapshot *snapshot,
    int table)
{
	struct data_table *rows = &source->staging[table];
	const struct drover_binding *binding = &source->binding[table];
	int more = (int)binding->table, error = 0;

	rows->slots = 0;
	if (!source->bound[table])
		return 0;
	while (error == 0 && more >= 0) {
		error = add_rows(rows, binding, snapshot, (uint32_t)more);
		more = drover_table_more(source->segment, (uint32_t)more);
	}
	return error;
}

int
source_read_snapshot(struct ui_source *source, struct ui_data *data)
{
	struct drover_snapshot snapshot;
	int error = -EAGAIN, i, table;

	for (i = 0; i < SNAPSHOT_TRIES && error == -EAGAIN; i++) {
		error = drover_snapshot_begin(source->segment, &snapshot);
		for (table = 0; table < DROVER_TABLES && error == 0; table++)
			error = read_table(source, &snapshot, table);
		if (error == 0 && !drover_snapshot_valid(&snapshot))
			error = -EAGAIN;
	}
	if (error != 0)
		return error;
	/* Swap in the staged tables, now that the whole snapshot is valid. */
	for (i = 0; i < DROVER_TABLES; i++) {
		struct data_table previous = data->table[i];

		data->table[i] = source->staging[i];
		source->staging[i] = previous;
	}
	data->version = drover_snapshot_version(&snapshot);
	return 0;
}

bool
source_read_events(struct ui_source *source, struct ui_data *data)
{
	struct drover_event event;
	uint64_t before = data->event_count;
	int i;

	/* Bound the loop, because the writer may keep adding events. */
	for (i = 0; i < EVENTS_AT_ONCE && drover_event_next(source->segment,
	    &source->cursor, &event) == 1; i++)
		data_add_event(data, &event);
	return data->event_count != before;
}

bool
source_refresh(struct ui_source *source, struct ui_data *data)
{
	enum drover_liveness before = data->liveness;
	bool changed, first = !data->attached;
	struct drover_segment_info info;

	data->now_ns = source->end_ns != 0 ? source->end_ns :
	    clock_ns(CLOCK_REALTIME);
	if (source->async_client != NULL)
		return source_api_refresh(source, data);
	changed = follow_writer(source, data) || first;
	if (source->segment == NULL)
		return false;
	str_set(data->path, sizeof(data->path), source->path);
	drover_segment_info(source->segment, &info);
	if (changed || info.version != data->version) {
		int error = source_read_snapshot(source, data);

		data->lapped = error == -EAGAIN;
		if (error == 0)
			data_note(data);
		else if (error != -EAGAIN)
			set_problem(data, error);
		changed = true;
	}
	data->attached = true;
	changed |= source_read_events(source, data);
	data->liveness = drover_segment_liveness(source->segment, 0);
	data->heartbeat_ns = data->now_ns -
	    (clock_ns(CLOCK_BOOTTIME) - (int64_t)info.heartbeat_ns);
	return changed || data->liveness != before;
}
