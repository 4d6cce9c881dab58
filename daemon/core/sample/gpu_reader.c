#include <math.h>
#include <stdio.h>

#include <drover/rows.h>

#include "core/sample/gpu_reader.h"
#include "figure.h"
#include "text/value.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "rules/line.h"

#define ATTEMPTS	4

void
gpu_reader_close(struct gpu_reader *reader)
{
	drover_segment_detach(reader->segment);
	reader->segment = NULL;
}

static bool
is_alive(const struct gpu_reader *reader)
{
	return drover_segment_liveness(reader->segment, 0) ==
	    DROVER_WRITER_ALIVE;
}

static bool
ensure_attached(struct gpu_reader *reader)
{
	if (reader->segment != NULL && is_alive(reader))
		return true;
	gpu_reader_close(reader);
	memset(&reader->cursor, 0, sizeof(reader->cursor));
	if (drover_segment_attach(&reader->segment, reader->path) != 0)
		return false;
	if (is_alive(reader) && drover_binding_make(&reader->binding,
	    reader->segment, DROVER_TABLE_DEVICE) == 0)
		return true;
	gpu_reader_close(reader);
	return false;
}

static size_t
read_rows(const struct gpu_reader *reader,
    const struct drover_snapshot *snapshot, struct sample_device *gpus)
{
	struct drover_device_row row;
	const void *source;
	uint32_t slots = drover_rows(snapshot, reader->binding.table);
	size_t count = 0;

	for (uint32_t slot = 0; slot < slots && count < GPUS_MAX; slot++) {
		source = drover_row(snapshot, reader->binding.table, slot);
		if (source == NULL)
			continue;
		drover_binding_decode(&reader->binding, source, &row);
		sample_of_device_row(&gpus[count++], &row);
	}
	return count;
}

static void
clear_values(struct gpu_reader *reader)
{
	size_t gpu, metric;

	/* The process exits when the removal of the last GPU is accepted. */
	while (reader->count > 0 &&
	    reader->gpus[reader->count - 1].value[DEVICE_METRIC_missing] == 1)
		reader->count--;
	for (gpu = 0; gpu < reader->count; gpu++) {
		reader->gpus[gpu].processes[0] = '\0';
		for (metric = 0; metric < DEVICE_METRICS; metric++)
			if (metric != DEVICE_METRIC_memory_kind)
				reader->gpus[gpu].value[metric] = NAN;
	}
}

void
gpu_reader_sample(struct gpu_reader *reader)
{
	struct sample_device gpus[GPUS_MAX];
	struct drover_snapshot snapshot;
	size_t count;
	int attempt;

	for (attempt = 0; ensure_attached(reader) && attempt < ATTEMPTS;
	    attempt++) {
		if (drover_snapshot_begin(reader->segment, &snapshot) != 0)
			continue;
		count = read_rows(reader, &snapshot, gpus);
		if (!drover_snapshot_valid(&snapshot))
			continue;
		/* A starting gpu process has not published its GPUs yet. */
		if (count == 0)
			break;
		memcpy(reader->gpus, gpus, count * sizeof(gpus[0]));
		reader->count = count;
		return;
	}
	clear_values(reader);
}

/*
 * There is no liveness check, so that the last events of a dead gpu process
 * are read before its segment is detached.
 */
bool
gpu_reader_event(struct gpu_reader *reader, struct drover_event *event)
{
	return reader->segment != NULL && drover_event_next(reader->segment,
	    &reader->cursor, event) == 1;
}

/* A process that uses a GPU. */
struct gpu_holder {
	int	pid;
	double	bytes;			/* 0 if unknown */
	char	backend[64], model[96];	/* "" if unknown */
};

static void
find_backend(struct gpu_holder *holder, struct backends *backends)
{
	const struct backend_status *status = backends->statuses;
	struct backend_entry *entry;
	const char *model;

	for (size_t i = 0; i < backends->count; i++) {
		if (!(entry = &backends->entries[i])->shown)
			continue;
		model = work_find_model(&entry->work, &(struct work_question){
		    .models = status->models,
		    .model_count = status->model_count,
		    .now_ns = clock_ns(CLOCK_MONOTONIC) }, holder->pid);
		if (model != NULL) {
			str_copy(holder->backend, sizeof(holder->backend),
			    status->name);
			str_copy(holder->model, sizeof(holder->model), model);
		}
		status++;
	}
}

static void
describe_holder(const struct gpu_holder *holder, char *text, size_t size)
{
	char memory[FIGURE_BYTES] = "", name[64];
	size_t length = strlen(text);

	str_copy(name, sizeof(name), holder->backend);
	if (name[0] == '\0' && process_read_file(holder->pid, "comm", name,
	    sizeof(name)) == 0)
		str_copy(name, sizeof(name), "?");
	if (holder->bytes > 0)
		value_format_real(memory, sizeof(memory), holder->bytes,
		    UNIT_bytes, STYLE_ROUNDED);
	if (snprintf(text + length, size - length, "%s%.*s[%d]%s%s%s%s",
	    length > 0 ? ", " : "", (int)strcspn(name, "\n"), name, holder->pid,
	    holder->model[0] != '\0' ? " " : "", holder->model,
	    memory[0] != '\0' ? " " : "", memory) >= (int)(size - length))
		memcpy(text + size - 4, "...", 4);
	line_make(text);
}

void
gpu_holders_update(struct gpu_reader *reader, struct backends *backends)
{
	char pairs[sizeof(reader->gpus[0].processes)], *text;
	struct gpu_holder holder;
	int length;

	for (size_t gpu = 0; gpu < reader->count; gpu++) {
		text = reader->gpus[gpu].processes;
		str_copy(pairs, sizeof(pairs), text);
		memset(text, 0, sizeof(pairs));
		for (const char *pair = pairs;; pair += length) {
			holder = (struct gpu_holder){ 0 };
			if (sscanf(pair, "%d:%lf%n", &holder.pid, &holder.bytes,
			    &length) != 2)
				break;
			holder.bytes *= 0x1p20;
			find_backend(&holder, backends);
			describe_holder(&holder, text, sizeof(pairs));
		}
	}
}
