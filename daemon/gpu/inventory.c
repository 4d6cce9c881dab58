/*
 * Remember the GPUs across boots, and add a row for each one that is missing.
 * Each GPU has a file that is named by its ID and contains "ADDRESS LABEL".
 */
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "collect/source.h"
#include "gpu/sampler.h"
#include "lib/file.h"
#include "lib/str.h"

static const struct gpu_driver no_driver;

static const char *
make_path(char path[PATH_MAX], const struct sampler *sampler, const char *id)
{
	str_setf(path, PATH_MAX, "%s/gpus/%s", sampler->options->state, id);
	return path;
}

bool
inventory_has(const struct sampler *sampler, const char *id)
{
	char path[PATH_MAX];

	return access(make_path(path, sampler, id), F_OK) == 0;
}

static void
set_identity(struct sampler_gpu *gpu, const char *id, const char *address,
    const char *label)
{
	str_set(gpu->id, sizeof(gpu->id), id);
	str_set(gpu->address, sizeof(gpu->address), address);
	str_clip(gpu->label, sizeof(gpu->label), label);
}

/* NVML lists GPUs by address, so keep the unopened ones in that order too. */
static void
sort_identity(struct sampler *sampler, struct sampler_gpu *gpu)
{
	struct sampler_gpu *other, saved;

	for (other = sampler->gpus; other < gpu; other++) {
		if ((!other->left && other->open_result == NVML_SUCCESS) ||
		    strcmp(other->address, gpu->address) <= 0)
			continue;
		saved = *other;
		set_identity(other, gpu->id, gpu->address, gpu->label);
		set_identity(gpu, saved.id, saved.address, saved.label);
	}
}

static void
match_record(struct sampler *sampler, const char *id)
{
	char address[16] = "", label[64] = "GPU", line[128], path[PATH_MAX];
	struct sampler_gpu *gpu, *end = sampler->gpus + sampler->count;

	if (strlen(id) >= sizeof(gpu->id))
		return;
	for (gpu = sampler->gpus; gpu < end; gpu++)
		if (strcmp(gpu->id, id) == 0)
			return;
	if (file_read_line(make_path(path, sampler, id), line,
	    sizeof(line)) == 0)
		(void)sscanf(line, "%15s %63[ -~]", address, label);
	/* A new GPU of the same model is this one moved, or its replacement. */
	for (gpu = sampler->gpus; gpu < end; gpu++)
		if (gpu->id[0] != '\0' && strcmp(gpu->label, label) == 0 &&
		    !inventory_has(sampler, gpu->id)) {
			(void)rename(path, make_path((char[PATH_MAX]){ 0 },
			    sampler, gpu->id));
			return;
		}
	/* An NVIDIA GPU that cannot be queried has no ID, but is present. */
	for (gpu = sampler->gpus; gpu < end; gpu++)
		if (gpu->id[0] == '\0' && gpu->driver == &nvidia_driver &&
		    str_has_prefix(id, "GPU-"))
			break;
	if (gpu == end && sampler->mismatch && str_has_prefix(id, "GPU-"))
		return;
	if (gpu == end && (gpu = sampler_add(sampler, &no_driver)) == NULL)
		return;
	gpu->missing = gpu == end;
	set_identity(gpu, id, address, label);
	if (!gpu->missing)
		sort_identity(sampler, gpu);
}

void
inventory_update(struct sampler *sampler)
{
	char line[128], old[128], path[PATH_MAX];
	const struct sampler_gpu *gpu;
	struct directory records;

	if (sampler->options->state == NULL)
		return;
	directory_read(&records, "%s", make_path(path, sampler, ""));
	for (size_t i = 0; i < records.count; i++)
		if (!str_has_suffix(records.entries[i]->d_name, "+new"))
			match_record(sampler, records.entries[i]->d_name);
	directory_free(&records);
	for (gpu = sampler->gpus; gpu < sampler->gpus + sampler->count; gpu++) {
		/* Whether this GPU is listed depends on collect.gpu. */
		if (gpu->id[0] == '\0' || gpu->missing || (gpu->driver ==
		    &intel_driver && gpu->memory_kind == GPU_MEMORY_BORROWED))
			continue;
		str_setf(line, sizeof(line), "%s %s\n", gpu->address[0] !=
		    '\0' ? gpu->address : "-", gpu->label);
		(void)mkdir(make_path(path, sampler, ""), 0750);
		(void)file_read_text(make_path(path, sampler, gpu->id), 0, old,
		    sizeof(old));
		if (strcmp(old, line) != 0)
			(void)file_replace(path, 0640, &(struct file_piece){
			    line, strlen(line) }, 1, FILE_UNSYNCED);
	}
}
