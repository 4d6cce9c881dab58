#include "core/diagnose/offload_memory.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "process/log.h"

#define FILE_VERSION	1
#define CLOSE_MS	2000
/* A crash loses at most this much of the time of the last use. */
#define SAVE_NS		(600 * NS_PER_S)

struct offload_replica *
offload_memory_find(const struct offload_memory *memory, const char *backend,
    const char *url, const char *model)
{
	struct offload_replica *replica;

	for (size_t i = memory->count; i-- > 0;) {
		replica = &memory->replicas[i];
		if (strcmp(replica->backend, backend) == 0 &&
		    strcmp(replica->url, url) == 0 &&
		    model_name_identical(replica->model, model))
			return replica;
	}
	return NULL;
}

static void
remove_replica(struct offload_memory *memory, struct offload_replica *replica)
{
	memory->count--;
	memmove(replica, replica + 1, (size_t)(memory->replicas +
	    memory->count - replica) * sizeof(*replica));
}

struct offload_replica *
offload_memory_use(struct offload_memory *memory, const char *backend,
    const char *url, const char *model)
{
	struct offload_replica *replica = offload_memory_find(memory, backend,
	    url, model);
	struct offload_replica copy = { .size_bytes = NAN, .share = NAN,
		.held_bytes = NAN, .past = { NAN, NAN, NAN, false },
		.requested_layers = -1 };

	if (replica != NULL) {
		copy = *replica;
		remove_replica(memory, replica);
	} else if (str_copy(copy.backend, sizeof(copy.backend), backend) != 0 ||
	    str_copy(copy.url, sizeof(copy.url), url) != 0 ||
	    str_copy(copy.model, sizeof(copy.model), model) != 0) {
		return NULL;
	}
	for (size_t i = 0; memory->count == OFFLOAD_REPLICAS_MAX; i++) {
		if (i == memory->count)
			return NULL;
		if (memory->replicas[i].load == 0)
			remove_replica(memory, &memory->replicas[i]);
	}
	replica = vec_append(&memory->replicas, &memory->count,
	    &memory->capacity);
	if (replica != NULL)
		*replica = copy;
	return replica;
}

static double
get_amount(const json_t *object, const char *member, double limit)
{
	const json_t *value = json_object_get(object, member);
	double number = json_number_value(value);

	return json_is_number(value) && number >= 0 && number <= limit ?
	    number : NAN;
}

static void
load_replica(struct offload_memory *memory, const json_t *object)
{
	struct offload_replica *replica = offload_memory_use(memory,
	    json_get_text(object, "backend"), json_get_text(object, "url"),
	    json_get_text(object, "model"));
	double layers = get_amount(object, "num_gpu", INT32_MAX);

	if (replica == NULL)
		return;
	replica->size_bytes = get_amount(object, "size", INFINITY);
	replica->past = (struct offload_past){
		.last_share = get_amount(object, "last_share", 1),
		.best_share = get_amount(object, "best_share", 1),
		.best_context = get_amount(object, "best_context", INT32_MAX),
		.saw_gpu = json_get_flag(object, "saw_gpu") };
	replica->use.used_ns = replica->use.saved_ns =
	    MAX(json_get_integer(object, "last_used"), 0);
	replica->use.speed = fmax(get_amount(object, "speed", INFINITY), 0);
	replica->use.memory_bytes =
	    fmax(get_amount(object, "memory", INFINITY), 0);
	replica->examined_load = (uint64_t)json_get_integer(object, "load");
	replica->gpu_run = (uint64_t)json_get_integer(object, "gpu_run");
	replica->requested_layers = isnan(layers) ? -1 : (int64_t)layers;
	gpu_setup_from_json(&replica->setup, json_object_get(object,
	    "survey"));
}

static void
write_file(void *context)
{
	struct offload_memory *memory = context;
	int error = file_save(memory->path, 0600, &(struct file_piece){
	    memory->text, strlen(memory->text) }, 1);

	if (error != 0 && !memory->has_failed)
		log_warnx("cannot write %s: %s", memory->path,
		    strerror(-error));
	memory->has_failed = error != 0;
}

void
offload_memory_load(struct offload_memory *memory, const char *directory)
{
	json_t *root, *object;
	size_t i;

	io_thread_init(&memory->thread, write_file, memory);
	str_setf(memory->path, sizeof(memory->path), "%s/%s", directory,
	    OFFLOAD_FILE);
	if (access(memory->path, F_OK) != 0)
		return;
	root = json_load_file(memory->path, 0, NULL);
	if (json_get_integer(root, "version") != FILE_VERSION) {
		log_warnx("ignoring %s: it is unreadable, damaged or of a "
		    "later version", memory->path);
	} else {
		json_array_foreach(json_object_get(root, "replicas"), i, object)
			load_replica(memory, object);
	}
	json_decref(root);
}

/* json_real() returns NULL for NaN, and "o*" then omits the member. */
static json_t *
save_replica(const struct offload_replica *replica)
{
	const struct offload_past *past = &replica->past;

	return json_pack("{s:s, s:s, s:s, s:o*, s:o*, s:o*, s:o*, s:b, s:I, "
	    "s:I, s:I, s:I, s:f, s:f, s:o*}",
	    "backend", replica->backend, "url", replica->url,
	    "model", replica->model, "size", json_real(replica->size_bytes),
	    "last_share", json_real(past->last_share),
	    "best_share", json_real(past->best_share),
	    "best_context", json_real(past->best_context),
	    "saw_gpu", past->saw_gpu,
	    "load", (json_int_t)replica->examined_load,
	    "gpu_run", (json_int_t)replica->gpu_run,
	    "num_gpu", (json_int_t)replica->requested_layers,
	    "last_used", (json_int_t)replica->use.used_ns,
	    "speed", replica->use.speed, "memory", replica->use.memory_bytes,
	    "survey", replica->examined_load == 0 ? NULL :
	    gpu_setup_to_json(&replica->setup));
}

void
offload_memory_save(struct offload_memory *memory)
{
	json_t *root, *list;

	if (!memory->changed || !io_thread_is_idle(&memory->thread))
		return;
	list = json_array();
	for (size_t i = 0; i < memory->count; i++)
		(void)json_array_append_new(list,
		    save_replica(&memory->replicas[i]));
	root = json_pack("{s:i, s:o}", "version", FILE_VERSION, "replicas",
	    list);
	free(memory->text);
	memory->text = json_dumps(root, JSON_COMPACT);
	json_decref(root);
	memory->changed = memory->text == NULL ||
	    !io_thread_wake(&memory->thread);
}

void
offload_memory_close(struct offload_memory *memory)
{
	for (size_t i = 0; i < memory->count; i++)
		memory->changed |= memory->replicas[i].use.used_ns !=
		    memory->replicas[i].use.saved_ns;
	if (io_thread_wait(&memory->thread, CLOSE_MS))
		offload_memory_save(memory);
	if (io_thread_wait(&memory->thread, CLOSE_MS)) {
		free(memory->text);
		memory->text = NULL;
	}
	free(memory->replicas);
	memory->replicas = NULL;
	memory->count = memory->capacity = 0;
}

void
offload_memory_note_use(struct offload_memory *memory,
    struct replica_past *past, const struct replica_record *record,
    double bytes)
{
	bool is_new = past->memory_bytes == 0 && bytes > 0;

	if (bytes > 0)
		past->memory_bytes = bytes;
	if (record != NULL)
		past->used_ns = MAX(past->used_ns, record->used_ns);
	if (record != NULL && record->speed > 0) {
		is_new |= past->speed == 0;
		past->speed = record->speed;
	}
	if (!is_new && past->used_ns - past->saved_ns < SAVE_NS)
		return;
	past->saved_ns = past->used_ns;
	memory->changed = true;
}
