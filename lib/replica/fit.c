#include "replica/fit.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "replica/model_name.h"
#include "text/value.h"

/* By default, Ollama keeps this many models loaded for each GPU. */
#define MODELS_PER_GPU		3
/* The scales and the larger tensors add this to a quantized weight. */
#define OVERHEAD_BITS		0.8

#define EACH(row, query, TABLE)						\
	for (size_t cursor = 0; ((row) = (query)->next_row((query)->tables, \
	    DROVER_TABLE_##TABLE, &cursor)) != NULL;)
#define BYTES(amount)							\
	value_format_real((char[32]){ "" }, 32, amount, UNIT_bytes, STYLE_LONG)
#define ADD_TEXT(fit, ...)						\
	str_add((fit)->text, sizeof((fit)->text), __VA_ARGS__)

/* What is known about the model and the machine.  Unknown amounts are NaN. */
struct fit_facts {
	double		 file_bytes, disk_free, main_free;
	double		 margin;	/* free, but perhaps not for models */
	double		 held;		/* on GPUs, by the server's processes */
	double		 last;		/* used at its last load here, or 0 */
	const char	*basis;		/* of the estimate */
	bool		 is_stored;
	bool		 has_fitted;	/* on the GPU, at its last load here */
	size_t		 gpus;		/* with memory of their own */
	size_t		 loaded;	/* models of the backend */
};

const char *
fit_verdict_word(enum fit_verdict verdict)
{
	static const char *const words[] = { "unknown", "fits", "evicts",
		"evicts", "unknown", "partly", "no_memory", "no_disk" };

	return words[verdict];
}

static bool
is_here(const struct fit_query *query, const char *node, const char *backend)
{
	return strcmp(node, query->backend->node) == 0 &&
	    strcmp(backend, query->backend->name) == 0;
}

static bool
is_resident(const struct fit_query *query, const struct drover_model_row *row)
{
	return row->state == DROVER_MODEL_STATE_LOADED && !row->alias &&
	    !row->cloud && is_here(query, row->node, row->backend);
}

/* Derive the size of the files from a tag such as "70b" or "8b-q8_0". */
static double
guess_file_bytes(const char *model)
{
	const char *tag = strrchr(model, ':'), *quantization;
	double parameters, bits = 4 + OVERHEAD_BITS;
	char *end;

	if (tag == NULL || !isdigit((unsigned char)tag[1]) ||
	    strstr(tag, "cloud") != NULL)
		return NAN;
	parameters = strtod(tag + 1, &end);
	if ((*end != 'b' && *end != 'm') || (end[1] != '\0' && end[1] != '-'))
		return NAN;
	quantization = strstr(end, "-q");
	if (quantization != NULL && isdigit((unsigned char)quantization[2]))
		bits = quantization[2] - '0' + OVERHEAD_BITS;
	else if (strstr(end, "fp16") != NULL || strstr(end, "bf16") != NULL)
		bits = 16;
	return parameters * (*end == 'b' ? 1e9 : 1e6) * bits / 8;
}

/*
 * Prefer the card's estimate, which follows the settings and is corrected by a
 * comparable load.  Otherwise use a past load, preferably of this backend.
 */
static void
measure_model(struct model_fit *fit, struct fit_facts *facts,
    const struct fit_query *query)
{
	const struct drover_offload_row *past;
	const struct drover_model_row *row;
	double computed = NAN;

	EACH(row, query, MODEL) {
		facts->loaded += is_resident(query, row);
		if (facts->is_stored ||
		    !model_name_same(row->name, query->model))
			continue;
		facts->is_stored = is_here(query, row->node, row->backend);
		if (row->size > 0 && !row->cloud)
			facts->file_bytes = row->size;
		if (facts->is_stored)
			computed = row->memory_needed;
	}
	facts->basis = "judging only by its files";
	if (isnan(facts->file_bytes)) {
		facts->file_bytes = guess_file_bytes(query->model);
		facts->basis = "judging only by its name";
	}
	fit->needed = FIT_MEMORY_FACTOR * facts->file_bytes;
	EACH(past, query, OFFLOAD) {
		if (!(past->memory_last > 0) ||
		    !model_name_same(past->model, query->model))
			continue;
		fit->needed = past->memory_last;
		facts->basis = "if the settings of its last load still apply";
		if (is_here(query, past->node, past->backend)) {
			facts->last = past->memory_last;
			facts->has_fitted = past->gpu_share_last >= 100;
			break;
		}
	}
	if (computed > 0) {
		fit->needed = computed;
		facts->basis = "judging by its metadata and current settings";
	}
}

static void
measure_machine(struct model_fit *fit, struct fit_facts *facts,
    const struct fit_query *query)
{
	const struct drover_backend_row *backend = query->backend;
	const struct drover_gpu_process_row *process;
	const struct drover_device_row *gpu;
	const struct drover_node_row *node;
	double gpu_free = 0, gpu_size = 0;

	/* The node's figures say nothing about a server on another machine. */
	if (isnan(backend->connections) &&
	    (backend->owner_state == DROVER_OWNER_STATE_UNKNOWN ||
	    backend->owner_state == DROVER_OWNER_STATE_SEARCHING))
		return;
	EACH(node, query, NODE)
		if (strcmp(node->name, backend->node) == 0) {
			facts->main_free = node->memory_available;
			facts->disk_free = node->store_free;
		}
	EACH(gpu, query, DEVICE)
		if (gpu->kind == DROVER_DEVICE_KIND_GPU && gpu->size > 0 &&
		    !(gpu->memory_kind > 0) && !(gpu->lost > 0) &&
		    strcmp(gpu->node, backend->node) == 0) {
			facts->gpus++;
			gpu_free += gpu->size - gpu->used;
			gpu_size += gpu->size;
		}
	EACH(process, query, GPU_PROCESS)
		if (query->evicts && facts->gpus > 0 &&
		    is_here(query, process->node, process->backend))
			facts->held += fmax(process->memory, 0);
	fit->free = facts->gpus > 0 ? gpu_free : facts->main_free;
	facts->margin = (double)facts->gpus * FIT_GPU_MARGIN;
	/* If the model has fitted, the margin is at most what it left free. */
	if (facts->has_fitted)
		facts->margin = fmin(facts->margin,
		    fmax(gpu_size - facts->last, 0));
}

static bool
is_evicted(const struct model_fit *fit, const struct drover_model_row *row)
{
	for (size_t i = 0; i < fit->evicted_count; i++)
		if (fit->evicted[i] == row)
			return true;
	return false;
}

/* Return the remaining model that would expire first, or NULL. */
static const struct drover_model_row *
find_victim(const struct model_fit *fit, const struct fit_query *query)
{
	const struct drover_model_row *row, *victim = NULL;

	EACH(row, query, MODEL)
		if (is_resident(query, row) && !is_evicted(fit, row) &&
		    (victim == NULL || victim->expires == 0 ||
		    (row->expires != 0 && row->expires < victim->expires)))
			victim = row;
	return victim;
}

/* List the models that must go, and return the memory that is then free. */
static double
evict_models(struct model_fit *fit, const struct fit_facts *facts,
    const struct fit_query *query)
{
	bool is_crowded = facts->loaded ==
	    MODELS_PER_GPU * (facts->gpus > 0 ? facts->gpus : 1);
	const struct drover_model_row *victim;
	double available = fit->free;

	while (query->evicts &&
	    (is_crowded || available - facts->margin < fit->needed) &&
	    fit->evicted_count < FIT_EVICTIONS_MAX &&
	    (victim = find_victim(fit, query)) != NULL) {
		fit->evicted[fit->evicted_count++] = victim;
		available += fmax(facts->gpus > 0 ? victim->memory_gpu :
		    victim->memory, 0);
		is_crowded = false;
	}
	return available;
}

static void
judge_memory(struct model_fit *fit, const struct fit_facts *facts,
    const struct fit_query *query)
{
	double freed = evict_models(fit, facts, query);
	/* A runner holds more than Ollama reports, and may not be listed. */
	double most = fmax(freed, fit->free + facts->held);
	bool has_space = fit->needed <= fit->free - facts->margin;

	if (fit->needed <= freed - facts->margin) {
		fit->verdict = fit->evicted_count == 0 ? FIT_YES :
		    has_space ? FIT_CROWDED : FIT_EVICTS;
		ADD_TEXT(fit, "The model is likely to fit");
	} else if (fit->needed <= most) {
		fit->verdict = FIT_TIGHT;
		ADD_TEXT(fit, "The model may or may not fit on the GPU");
	} else if (facts->gpus > 0 &&
	    !(fit->needed > most + facts->main_free)) {
		fit->verdict = FIT_PARTLY;
		ADD_TEXT(fit, "The model is unlikely to fit on the GPU, so "
		    "about %.0f%% or more would run on the CPU",
		    ceil(100 - 100 * most / fit->needed));
	} else {
		fit->verdict = FIT_NO;
		ADD_TEXT(fit, "The model is unlikely to fit");
	}
	ADD_TEXT(fit, ": it needs about %s, %s", BYTES(fit->needed),
	    facts->basis);
	/* A client may ask for that load's longer context again. */
	if (facts->last > 1.1 * fit->needed)
		ADD_TEXT(fit, " (its last load took %s)", BYTES(facts->last));
	ADD_TEXT(fit, ", and %s has %s of %s memory free", query->backend->node,
	    BYTES(fit->free), facts->gpus > 0 ? "GPU" : "main");
	if ((fit->verdict == FIT_TIGHT && fit->needed <= freed) ||
	    (!has_space && fit->needed <= fit->free))
		ADD_TEXT(fit, ", but a server may leave up to %s unused",
		    BYTES(facts->margin));
	ADD_TEXT(fit, ". Loading it would probably evict ");
	for (size_t i = 0; i < fit->evicted_count; i++)
		ADD_TEXT(fit, "%s%s", i == 0 ? "" :
		    i + 1 < fit->evicted_count ? ", " : " and ",
		    fit->evicted[i]->name);
	if (fit->evicted_count == 0 && query->evicts && facts->loaded > 0)
		ADD_TEXT(fit, "nothing, unless OLLAMA_MAX_LOADED_MODELS is %zu",
		    facts->loaded);
	else if (fit->evicted_count == 0)
		ADD_TEXT(fit, "nothing");
	else if (has_space)
		ADD_TEXT(fit, ", because the server keeps at most %zu models "
		    "loaded by default", facts->loaded);
	ADD_TEXT(fit, ".");
}

void
fit_estimate(struct model_fit *fit, const struct fit_query *query)
{
	struct fit_facts facts = { .file_bytes = NAN, .disk_free = NAN,
		.main_free = NAN };

	*fit = (struct model_fit){ .verdict = FIT_UNKNOWN, .free = NAN };
	measure_model(fit, &facts, query);
	measure_machine(fit, &facts, query);
	if (isnan(fit->free)) {
		ADD_TEXT(fit, "It is unknown whether the model fits, because "
		    "drover cannot measure this server's free memory.");
	} else if (!isfinite(fit->needed)) {
		ADD_TEXT(fit, "The model's size is unknown. %s has %s of %s "
		    "memory free, which is enough for files of about %s.",
		    query->backend->node, BYTES(fit->free),
		    facts.gpus > 0 ? "GPU" : "main",
		    BYTES(fmax(fit->free - facts.margin, 0) /
		    FIT_MEMORY_FACTOR));
	} else if (!facts.is_stored && facts.file_bytes > facts.disk_free) {
		fit->verdict = FIT_NO_DISK;
		ADD_TEXT(fit, "The model is unlikely to fit on the disk: its "
		    "files need about %s, and %s has %s free.",
		    BYTES(facts.file_bytes), query->backend->node,
		    BYTES(facts.disk_free));
	} else {
		judge_memory(fit, &facts, query);
	}
}
