#include "protocol/context_growth.h"

#include <math.h>

#include <jansson.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"

/* Ollama keeps up to this much of a GPU free when it places layers. */
#define RESERVE_BYTES	0x1p30
/* It evicts other models if a load needs more of the free memory than this. */
#define EVICTION_SHARE	0.8
/* It rounds the size of the cache up to a multiple of this many tokens. */
#define PADDING		256

void
context_trend_add(struct context_trend *trend, uint32_t asked)
{
	trend->rose_before |= trend->rose;
	trend->rose = trend->asked > 0 && asked > trend->asked;
	trend->asked = asked;
}

static uint32_t
get_tokens(const json_t *object, const char *member)
{
	json_int_t tokens = json_get_integer(object, member);

	return tokens > 0 && tokens <= INT32_MAX ? (uint32_t)tokens : 0;
}

static json_t *
parse_json(struct json_part text)
{
	return text.length == 0 ? NULL :
	    json_loadb(text.at, text.length, 0, NULL);
}

/* The num_ctx of a Modelfile is only a default, which requests may exceed. */
static uint32_t
parse_limit(struct json_part show)
{
	json_t *root = parse_json(show);
	const json_t *info = json_object_get(root, "model_info");
	uint32_t limit = 0;
	char key[96];

	if (str_build(key, sizeof(key), "%s.context_length",
	    json_get_text(info, "general.architecture")) == 0)
		limit = get_tokens(info, key);
	json_decref(root);
	return limit;
}

bool
context_replica_parse(struct context_replica *replica, const char *model,
    struct json_part ps, struct json_part show)
{
	json_t *root = parse_json(ps);
	const json_t *models = json_object_get(root, "models"), *entry;
	bool valid = models != NULL;
	size_t i;

	*replica = (struct context_replica){ .limit = parse_limit(show) };
	json_array_foreach(models, i, entry) {
		double bytes = (double)json_get_integer(entry, "size");

		if (!model_name_same(json_get_text(entry, "name"), model)) {
			replica->others_bytes += bytes;
			continue;
		}
		replica->loaded = get_tokens(entry, "context_length");
		replica->bytes = bytes;
		replica->gpu_bytes =
		    (double)json_get_integer(entry, "size_vram");
		replica->is_off_gpu = replica->gpu_bytes > 0 &&
		    replica->gpu_bytes < bytes;
	}
	json_decref(root);
	return valid;
}

/*
 * Distinguish a size that a program computes from a setting that a person has
 * changed.  Each sign alone also occurs with settings, so two are required.
 */
static bool
keeps_growing(const struct context_trend *trend, uint32_t loaded)
{
	int small_step = trend->asked - loaded <= loaded / 4;
	int uneven = trend->asked % 1024 != 0 && trend->asked % 1000 != 0;

	return trend->rose && small_step + uneven + trend->rose_before >= 2;
}

/*
 * Return the largest size that certainly fits, or 0.  The weights do not grow
 * with the context, so the memory grows at most in proportion to it.
 */
static double
largest_fitting(const struct context_replica *replica,
    const struct context_memory *memory)
{
	/* The sample may be older than the latest load. */
	double free_bytes = memory->free_bytes - fmax(0, replica->bytes +
	    replica->others_bytes - memory->model_bytes);
	double spare = free_bytes - RESERVE_BYTES;

	if (isnan(free_bytes) || replica->bytes <= 0 ||
	    replica->gpu_bytes != (memory->is_gpu ? replica->bytes : 0))
		return 0;
	if (replica->others_bytes > 0)
		spare = fmin(spare, EVICTION_SHARE *
		    (free_bytes + replica->bytes) - replica->bytes);
	return fmax(0, replica->loaded * (1 + spare / replica->bytes));
}

uint32_t
context_choose(const struct context_trend *trend,
    const struct context_replica *replica, const struct context_memory *memory,
    uint32_t sent)
{
	uint32_t size;

	if (replica->is_off_gpu)
		return trend->asked;
	if (trend->asked <= replica->loaded)
		return replica->loaded;
	if (!keeps_growing(trend, replica->loaded))
		return trend->asked;
	size = (uint32_t)fmin(1.25 * trend->asked,
	    largest_fitting(replica, memory));
	size = MIN(size - size % PADDING, replica->limit);
	if (size <= trend->asked)
		return trend->asked;
	return sent >= trend->asked && sent < size ? sent : size;
}
