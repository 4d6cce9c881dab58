/*
 * Measures the share of a model in GPU memory.  The sources are, in this order,
 * the server's API, its log, its options and the GPUs' lists of processes.
 */
#include "core/diagnose/offload_judge.h"

#include <math.h>

#include "config/backend_kind.h"
#include "lib/str.h"

/* A program that merely opens a GPU gets a context of up to this size. */
#define CONTEXT_BYTES		(0.6 * 0x1p30)
/* The driver and a simple desktop use this much without a process to show. */
#define IDLE_BYTES		(0.75 * 0x1p30)
/* llama.cpp leaves 1 GiB free on each GPU if it has to leave layers out. */
#define FULL_FREE_BYTES		(1.5 * 0x1p30)
/*
 * The input embeddings always stay in main memory.  They are at most this part
 * of an ordinary model, and a third of some small ones.
 */
#define EMBEDDING_SHARE		0.15
#define EMBEDDING_SHARE_MAX	(1.0 / 3)
#define PARTIAL_SHARE_MAX	0.98

enum gpu_request
offload_find_request(const struct offload_case *facts,
    char option[GPU_SETUP_OPTION_BYTES])
{
	const struct gpu_setup *setup = facts->setup;
	int64_t layers = facts->requested_layers >= 0 ?
	    facts->requested_layers : (int64_t)facts->model->gpu_layers - 1;
	enum gpu_request request = gpu_setup_classify_layers(layers,
	    setup->layers);

	if (request <= setup->request) {
		str_clip(option, GPU_SETUP_OPTION_BYTES, setup->option);
		return setup->request;
	}
	str_fmt(option, GPU_SETUP_OPTION_BYTES, "num_gpu %d", (int)layers);
	return request;
}

double
offload_measure_bytes(const struct offload_case *facts)
{
	const struct gpu_usage *usage = facts->usage;

	if (usage->own_is_unknown)
		return NAN;
	if (facts->is_alone)
		return usage->own > 0 ? usage->own : NAN;
	return usage->own_model > 0 ? usage->own_model : NAN;
}

/*
 * Return true if the model cannot be in GPU memory.  The lists omit some
 * processes, so the memory that they do not account for must be too small.
 */
static bool
is_absent(const struct offload_case *facts)
{
	const struct gpu_usage *usage = facts->usage;
	double half = facts->model->size_bytes / 2;

	if (!facts->is_identified || !facts->lists_are_current ||
	    usage->own_is_unknown || usage->own_unnamed > 0 ||
	    (facts->is_alone && usage->own > 0))
		return false;
	if (usage->listed == 0)
		return facts->lacks_gpu_device;
	if (usage->working == 0)
		return facts->lacks_gpu_device &&
		    facts->setup->presence != GPU_PRESENCE_FOUND;
	/* The lists of other makes lack the processes of other users. */
	return usage->unexplained < (usage->vendors == GPU_VENDOR_NVIDIA ?
	    fmax(half, IDLE_BYTES) : half);
}

/*
 * The size of a mapped buffer is the span of the file in which its tensors lie,
 * so the size of the file is the better total.
 */
static double
divide_weights(const struct offload_case *facts)
{
	double gpu = (double)facts->setup->gpu_bytes;

	return gpu / fmin(gpu + (double)facts->setup->cpu_bytes,
	    facts->model->size_bytes);
}

static double
measure_by_log(const struct offload_case *facts, enum gpu_request request)
{
	const struct gpu_setup *setup = facts->setup;
	bool has_sizes = setup->gpu_bytes + setup->cpu_bytes > 0;
	bool is_split = setup->overflows || request == GPU_REQUEST_TENSORS;
	double share = has_sizes ? divide_weights(facts) : NAN;

	/* Old versions claim to have offloaded the layers in any case. */
	if (has_sizes && setup->gpu_bytes == 0)
		return 0;
	if (setup->layers == 0)
		return share >= 1 - EMBEDDING_SHARE_MAX && !is_split ? 1 :
		    share;
	if (setup->gpu_layers < setup->layers && !(is_split && has_sizes))
		return (double)setup->gpu_layers / (double)setup->layers;
	if (!is_split)
		return 1;
	return has_sizes ? fmin(share, PARTIAL_SHARE_MAX) : NAN;
}

/* A process also holds its context, so this is an upper bound. */
static double
measure_by_process(const struct offload_case *facts, double held,
    enum gpu_request request)
{
	const struct gpu_usage *usage = facts->usage;
	double share = held / facts->model->size_bytes;
	bool is_full = !facts->setup->forces_layers &&
	    usage->free < FULL_FREE_BYTES * (double)usage->usable;
	bool is_split = request == GPU_REQUEST_LAYERS ||
	    request == GPU_REQUEST_TENSORS;

	/* The other servers fail instead of leaving layers out. */
	if (!backend_traits(facts->kind)->gguf &&
	    !backend_traits(facts->kind)->swaps_models)
		return is_split ? NAN : 1;
	/* Without the size of the weights, this may be a bare context. */
	if (isnan(share) && held < CONTEXT_BYTES)
		return NAN;
	if (share >= 1 - EMBEDDING_SHARE || isnan(share))
		return is_split || is_full ? NAN : 1;
	/* The process may have grown since, or have helpers elsewhere. */
	if (!facts->is_identified || !facts->lists_are_current)
		return NAN;
	if (held < CONTEXT_BYTES && share < EMBEDDING_SHARE)
		return 0;
	return is_split || is_full || share < 1 - EMBEDDING_SHARE_MAX ? share :
	    1;
}

/* A server also has its context and compute buffers on the GPU. */
static bool
may_hold_weights(const struct offload_case *facts, double held)
{
	return held > fmax(CONTEXT_BYTES, facts->model->size_bytes / 2);
}

/*
 * Old versions of Ollama report their plan, whatever the runner then does.  Two
 * other signs must agree that it has not used the GPU.
 */
static bool
is_refuted(const struct offload_case *facts, double held)
{
	const struct gpu_setup *setup = facts->setup;

	return setup->gpu_bytes == 0 && !may_hold_weights(facts, held) &&
	    (setup->problem == GPU_PROBLEM_ERROR) + (setup->cpu_bytes > 0) +
	    is_absent(facts) >= 2;
}

double
offload_measure_share(const struct offload_case *facts)
{
	const struct backend_model *model = facts->model;
	const struct gpu_setup *setup = facts->setup;
	double held = offload_measure_bytes(facts), share;
	char option[GPU_SETUP_OPTION_BYTES];
	enum gpu_request request = offload_find_request(facts, option);

	if (model->memory_bytes > 0 && model->memory_gpu_bytes >= 0)
		return is_refuted(facts, held) ? 0 :
		    fmin(model->memory_gpu_bytes / model->memory_bytes, 1);
	share = measure_by_log(facts, request);
	/* A log without times may end with the lines of an earlier run. */
	if (share > 0 ? !is_absent(facts) :
	    share == 0 && !may_hold_weights(facts, held))
		return share;
	if (request == GPU_REQUEST_CPU)
		return 0;
	if (held > 0)
		return measure_by_process(facts, held, request);
	return is_absent(facts) || (setup->presence == GPU_PRESENCE_NONE &&
	    !facts->usage->own_is_unknown) ? 0 : NAN;
}
