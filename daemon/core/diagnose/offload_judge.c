/* Finds the reason why a model is wholly or partly on the CPU. */
#include "core/diagnose/offload_judge.h"

#include <math.h>

#include "config/backend_kind.h"
#include "core/publish/row_text.h"
#include "lib/str.h"

/* A model that has lost this much of its best share has fallen back. */
#define FELL_SHARE	0.2
/* The driver and the compute buffers need this much on each GPU. */
#define RESERVE_BYTES	0x1p30
/* Less memory than this is not worth naming its holder. */
#define HOLDER_BYTES	0x1p30
/* Servers leave this much free on each GPU when they fill it. */
#define MARGIN_BYTES	(2 * 0x1p30)

#define EXPLAIN(verdict, ...)						\
	str_add((verdict)->diagnosis.explanation,			\
	    sizeof((verdict)->diagnosis.explanation), __VA_ARGS__)
/* Without this, the explanation is short enough to serve as the summary. */
#define SUMMARIZE(verdict, ...)						\
	str_fmt((verdict)->diagnosis.summary,				\
	    sizeof((verdict)->diagnosis.summary), __VA_ARGS__)
#define ADVISE(verdict, ...)						\
	str_add((verdict)->diagnosis.advice,				\
	    sizeof((verdict)->diagnosis.advice), __VA_ARGS__)

static bool
decide(struct offload_verdict *verdict, enum drover_cpu_reason reason,
    enum diagnosis_cause cause)
{
	verdict->reason = reason;
	verdict->diagnosis.cause = cause;
	verdict->diagnosis.weight = verdict->holder != 0 ? CLUE_CERTAIN :
	    CLUE_STRONG;
	verdict->diagnosis.restart_is_useless = true;
	return true;
}

static bool
has_fallen(const struct offload_case *facts, double share)
{
	return share <= facts->past->best_share - FELL_SHARE ||
	    (share == 0 && facts->past->best_share > 0);
}

static double
get_capacity(const struct gpu_census *census)
{
	return census->size - RESERVE_BYTES * (double)census->usable;
}

/* Return the size of the part that is on the CPU, or 0 if it is unknown. */
static double
get_missing_bytes(const struct offload_case *facts, double share)
{
	const struct backend_model *model = facts->model;

	return (1 - share) * (model->memory_bytes > 0 ? model->memory_bytes :
	    fmax(model->size_bytes, 0));
}

/* A llama-server that has found a GPU holds memory there, if only a little. */
static bool
found_no_gpu(const struct offload_case *facts, double share)
{
	const struct gpu_survey *survey = facts->survey;

	if (share > 0)
		return false;
	return survey->presence == GPU_PRESENCE_NONE || survey->lacks_devices ||
	    facts->model->memory_gpu_bytes > 0 ||
	    (facts->census->listed > 0 && facts->census->usable == 0) ||
	    (survey->presence == GPU_PRESENCE_UNKNOWN &&
	    isnan(facts->model->memory_gpu_bytes) && facts->census->own == 0 &&
	    facts->census->programs + facts->census->backends < HOLDER_BYTES);
}

static bool
has_error(const struct offload_case *facts, double share)
{
	return facts->survey->problem == GPU_PROBLEM_ERROR &&
	    (share == 0 || has_fallen(facts, share));
}

/* A request for a part of the model is not met if none of it is on the GPU. */
static bool
judge_request(const struct offload_case *facts, double share,
    struct offload_verdict *verdict)
{
	char option[GPU_SURVEY_OPTION_BYTES];
	enum gpu_request request = offload_find_request(facts, option);

	if (request < GPU_REQUEST_LAYERS ||
	    (request != GPU_REQUEST_CPU && share == 0))
		return false;
	/* Without a log, a number such as -ngl 40 may well cover all layers. */
	if (request == GPU_REQUEST_LAYERS && isnan(share))
		return false;
	EXPLAIN(verdict, "%s keeps %s on the CPU", option,
	    request == GPU_REQUEST_CPU ? "the model" : "a part of the model");
	return decide(verdict, DROVER_CPU_REASON_REQUESTED, DIAGNOSIS_GPU);
}

/* Decide whether the hardware leaves no choice. */
static bool
judge_hardware(const struct offload_case *facts, double share,
    struct offload_verdict *verdict)
{
	const struct gpu_census *census = facts->census;
	bool has_lost_gpu = has_fallen(facts, share) &&
	    (has_error(facts, share) || found_no_gpu(facts, share));
	/* Some integrated GPUs are meant for models, as their use shows. */
	bool is_used = share > 0 || facts->had_gpu ||
	    facts->survey->presence == GPU_PRESENCE_FOUND;

	if (census->only_display && !facts->has_driverless_card &&
	    (census->size <= 2 * RESERVE_BYTES || !is_used)) {
		EXPLAIN(verdict, "the only GPU is a display adapter");
		if (facts->survey->problem == GPU_PROBLEM_UNSUPPORTED)
			EXPLAIN(verdict, "; to use it anyway, %s",
			    facts->survey->advice);
		return decide(verdict, DROVER_CPU_REASON_DISPLAY,
		    DIAGNOSIS_GPU);
	}
	/* The size excuses a split, but not the loss of the GPU's part too. */
	if (has_lost_gpu || !(facts->model->size_bytes > get_capacity(census)))
		return false;
	EXPLAIN(verdict, "the weights of %s do not fit the %s of GPU memory",
	    GPU_SIZE(facts->model->size_bytes), GPU_SIZE(census->size));
	return decide(verdict, DROVER_CPU_REASON_TOO_LARGE, DIAGNOSIS_MEMORY);
}

static void
explain_container(const struct offload_case *facts,
    struct offload_verdict *verdict)
{
	bool is_nvidia = (facts->census->vendors & GPU_VENDOR_NVIDIA) != 0;

	EXPLAIN(verdict, "the server's container has no GPU device");
	ADVISE(verdict, "create the container again with %s", is_nvidia ?
	    "--gpus all or --device nvidia.com/gpu=all" :
	    "--device /dev/kfd --device /dev/dri");
}

/* Without any other evidence, the server has probably started too early. */
static void
explain_start(const struct offload_case *facts, struct offload_verdict *verdict)
{
	bool is_early = facts->survey->started_before_driver;

	EXPLAIN(verdict, "the server found no GPU at its start%s",
	    is_early ? ", which was before the driver was loaded" :
	    facts->had_gpu ? ", although it had one before; this happens if it "
	    "starts before the driver" : "");
	SUMMARIZE(verdict, "the server %s", is_early ?
	    "started before the GPU's driver" : "found no GPU at its start");
	verdict->diagnosis.restart_is_useless = !is_early && !facts->had_gpu;
	if (is_early || facts->had_gpu)
		ADVISE(verdict, "restart the server, which looks for GPUs only "
		    "at its start; at boot, start it after the driver%s",
		    (facts->census->vendors & GPU_VENDOR_NVIDIA) == 0 ? "" :
		    ", for example after nvidia-persistenced.service");
	else if (backend_traits(facts->kind)->ollama_api)
		ADVISE(verdict, "install Ollama again with its GPU libraries, "
		    "and check that it supports this GPU; OLLAMA_DEBUG=1 logs "
		    "its search");
	else
		ADVISE(verdict, "install or compile a build with support for "
		    "this GPU, such as CUDA, ROCm or Vulkan");
}

/* Explain why the server does not use the GPU, and return the minor reason. */
static enum drover_cpu_reason
explain_absence(const struct offload_case *facts,
    struct offload_verdict *verdict)
{
	const struct gpu_census *census = facts->census;
	const struct gpu_survey *survey = facts->survey;
	bool is_broken = census->listed > 0 && census->working == 0;
	bool has_other_cause = is_broken || facts->had_gpu ||
	    survey->started_before_driver;

	if (!is_broken && census->listed > 0 && census->usable == 0 &&
	    survey->visible[0] != '\0') {
		EXPLAIN(verdict, "CUDA_VISIBLE_DEVICES=%s selects none of the "
		    "GPUs", survey->visible);
		ADVISE(verdict, "correct the variable with the output of "
		    "nvidia-smi -L, or remove it, and restart the server");
		return DROVER_CPU_REASON_NO_ACCESS;
	}
	if (!is_broken && survey->lacks_devices && !facts->had_gpu_in_run &&
	    !(facts->had_gpu && survey->restart_may_help)) {
		explain_container(facts, verdict);
		return DROVER_CPU_REASON_NO_ACCESS;
	}
	if (survey->problem != GPU_PROBLEM_NONE &&
	    !(survey->is_routine && has_other_cause) &&
	    !(is_broken && survey->restart_may_help)) {
		EXPLAIN(verdict, "%s", survey->text);
		SUMMARIZE(verdict, "%s", survey->summary);
		COPY(verdict->diagnosis.known_error, survey->known_error);
		COPY(verdict->diagnosis.quotation, survey->quotation);
		ADVISE(verdict, "%s", survey->advice);
		verdict->diagnosis.restart_is_useless =
		    !survey->restart_may_help ||
		    !(facts->had_gpu || survey->started_before_driver);
		return survey->problem == GPU_PROBLEM_ACCESS ?
		    DROVER_CPU_REASON_NO_ACCESS : DROVER_CPU_REASON_UNSUPPORTED;
	}
	if (is_broken && census->lost > 0) {
		EXPLAIN(verdict, "the GPU has failed");
		ADVISE(verdict, "recover the GPU, as its own fault describes, "
		    "and restart the server");
		return DROVER_CPU_REASON_UNDETECTED;
	}
	if (is_broken || facts->has_driverless_card) {
		EXPLAIN(verdict, "%s", facts->has_driverless_card ? "the "
		    "machine has an NVIDIA card, but NVIDIA's driver is not "
		    "loaded" :
		    "the GPU is missing, or its driver does not work");
		SUMMARIZE(verdict, "%s",
		    facts->has_driverless_card ?
		    "NVIDIA's driver is not loaded" :
		    "the GPU or its driver does not work");
		ADVISE(verdict, "repair the driver until nvidia-smi or the "
		    "vendor's tool lists the GPU, and restart the server; "
		    "after a kernel upgrade, check DKMS and Secure Boot");
		return DROVER_CPU_REASON_UNDETECTED;
	}
	if (facts->model->memory_gpu_bytes > 0) {
		EXPLAIN(verdict, "the server reports that it uses the GPU, but "
		    "its runner has loaded the model on the CPU");
		SUMMARIZE(verdict, "the server's runner cannot use the GPU");
		ADVISE(verdict, "install the server again with its GPU "
		    "libraries");
		return DROVER_CPU_REASON_UNSUPPORTED;
	}
	explain_start(facts, verdict);
	return DROVER_CPU_REASON_UNDETECTED;
}

/* CUDA cannot even start on a full GPU, so a restart would change nothing. */
static void
blame_full_gpu(const struct gpu_census *census, struct offload_verdict *verdict)
{
	char text[DIAGNOSIS_EXPLANATION_BYTES];

	if (verdict->diagnosis.restart_is_useless ||
	    census->program.bytes < HOLDER_BYTES ||
	    !(census->free < RESERVE_BYTES * (double)census->usable))
		return;
	gpu_census_describe(text, sizeof(text), census, &census->program);
	SUMMARIZE(verdict, "%s", text);
	verdict->diagnosis.weight = CLUE_CERTAIN;
	str_add(text, sizeof(text), "; %s", verdict->diagnosis.explanation);
	str_clip(verdict->diagnosis.explanation,
	    sizeof(verdict->diagnosis.explanation), text);
	str_clip(verdict->diagnosis.advice, sizeof(verdict->diagnosis.advice),
	    "stop that program or have it release the memory, and restart the "
	    "server");
	verdict->diagnosis.restart_is_useless = true;
}

/* Decide whether the server has failed to use the GPU at all. */
static bool
judge_absence(const struct offload_case *facts, double share,
    struct offload_verdict *verdict)
{
	bool is_error = has_error(facts, share);
	enum drover_cpu_reason minor;

	if (!is_error && !found_no_gpu(facts, share) && !(share == 0 &&
	    (facts->survey->problem != GPU_PROBLEM_NONE ||
	    facts->has_driverless_card)))
		return false;
	(void)decide(verdict, DROVER_CPU_REASON_GPU_ERROR, DIAGNOSIS_GPU);
	minor = explain_absence(facts, verdict);
	blame_full_gpu(facts->census, verdict);
	if (!is_error)
		verdict->reason = facts->had_gpu ? DROVER_CPU_REASON_GPU_GONE :
		    minor;
	return true;
}

static bool
blame_context(const struct offload_case *facts, struct offload_verdict *verdict)
{
	const struct backend_model *model = facts->model;
	const struct gpu_census *census = facts->census;

	if (!(model->context_tokens > 0))
		SUMMARIZE(verdict, "its context does not fit the GPU");
	else if (facts->survey->slots > 1)
		SUMMARIZE(verdict, "%d slots of %.0f tokens do not fit the GPU",
		    (int)facts->survey->slots, model->context_tokens);
	else
		SUMMARIZE(verdict, "a context of %.0f tokens does not fit the "
		    "GPU", model->context_tokens);
	EXPLAIN(verdict, "with ");
	if (facts->survey->slots > 1)
		EXPLAIN(verdict, "%d parallel slots that each have ",
		    (int)facts->survey->slots);
	if (model->context_tokens > 0)
		EXPLAIN(verdict, "a context of %.0f tokens",
		    model->context_tokens);
	else
		EXPLAIN(verdict, "its context");
	if (model->memory_bytes > get_capacity(census))
		EXPLAIN(verdict, ", the model needs %s, and the GPU memory is "
		    "%s", GPU_SIZE(model->memory_bytes),
		    GPU_SIZE(census->size));
	else
		EXPLAIN(verdict, ", the model does not fit the GPU memory");
	if (facts->past->best_share >= OFFLOAD_FULL_SHARE &&
	    facts->past->best_context < model->context_tokens)
		EXPLAIN(verdict, "; it did fit with %.0f tokens",
		    facts->past->best_context);
	ADVISE(verdict, "lower %s", facts->survey->slots > 1 ?
	    "OLLAMA_NUM_PARALLEL, num_ctx or OLLAMA_CONTEXT_LENGTH" :
	    backend_traits(facts->kind)->ollama_api ?
	    "num_ctx, OLLAMA_CONTEXT_LENGTH or OLLAMA_NUM_PARALLEL" :
	    "--ctx-size, or quantize the KV cache");
	return decide(verdict, DROVER_CPU_REASON_CONTEXT, DIAGNOSIS_MEMORY);
}

/* Return the GPU memory of the backend's other models. */
static double
get_sibling_bytes(const struct offload_case *facts)
{
	if (facts->is_alone)
		return 0;
	return isnan(facts->reported_bytes) ? facts->census->own -
	    facts->census->own_model - facts->census->own_unnamed :
	    facts->reported_bytes - facts->model->memory_gpu_bytes;
}

/* Blame whoever holds the most, if the others hold enough to matter. */
static bool
blame_holder(const struct offload_case *facts, double missing,
    struct offload_verdict *verdict)
{
	const struct gpu_census *census = facts->census;
	/* The server's own memory can be among that of unknown processes. */
	double unlisted = census->own > 0 ? 0 : fmax(facts->reported_bytes, 0);
	double programs = census->programs - fmax(unlisted -
	    census->unexplained, 0);
	double unknown = fmax(census->unexplained - unlisted, 0);
	double siblings = get_sibling_bytes(facts);
	double most = fmax(fmax(programs, unknown),
	    fmax(siblings, census->backends));
	char text[DIAGNOSIS_EXPLANATION_BYTES];

	if (most < HOLDER_BYTES ||
	    programs + unknown + siblings + census->backends < missing / 2)
		return false;
	if (most == siblings || most == census->backends) {
		gpu_census_describe(text, sizeof(text), census,
		    &census->backend);
		if (most == siblings)
			str_fmt(text, sizeof(text), "the server's other models "
			    "hold %s of GPU memory", GPU_SIZE(siblings));
		EXPLAIN(verdict, "%s", text);
		ADVISE(verdict, "unload another model or limit its share of "
		    "the GPU, and load this one again");
		return decide(verdict, DROVER_CPU_REASON_MODELS,
		    DIAGNOSIS_MEMORY);
	}
	gpu_census_describe(text, sizeof(text), census, &census->program);
	if (most == programs)
		verdict->holder = census->program.pid;
	else
		str_fmt(text, sizeof(text), "programs that the driver does not "
		    "list hold %s of GPU memory", GPU_SIZE(unknown));
	EXPLAIN(verdict, "%s", text);
	ADVISE(verdict, "stop that program or have it release the memory, and "
	    "load the model again");
	return decide(verdict, DROVER_CPU_REASON_PROGRAM, DIAGNOSIS_MEMORY);
}

/* Decide whether the GPU memory is too small, or is taken. */
static bool
judge_memory(const struct offload_case *facts, double share,
    struct offload_verdict *verdict)
{
	const struct backend_model *model = facts->model;
	const struct gpu_census *census = facts->census;
	double missing = get_missing_bytes(facts, share);
	bool is_full = census->free < missing + MARGIN_BYTES *
	    (double)census->usable;

	if (model->memory_bytes > get_capacity(census))
		return blame_context(facts, verdict);
	if (is_full && blame_holder(facts, missing, verdict))
		return true;
	if (facts->survey->request == GPU_REQUEST_RESERVE && share > 0) {
		EXPLAIN(verdict, "%s keeps GPU memory free",
		    facts->survey->option);
		return decide(verdict, DROVER_CPU_REASON_REQUESTED,
		    DIAGNOSIS_MEMORY);
	}
	return (is_full && share > 0) || (has_fallen(facts, share) &&
	    model->context_tokens > facts->past->best_context) ?
	    blame_context(facts, verdict) : false;
}

/* Old versions of llama-server use the GPU only for the layers in -ngl. */
static bool
judge_layers(const struct offload_case *facts, double share,
    struct offload_verdict *verdict)
{
	const struct gpu_survey *survey = facts->survey;

	if (!backend_traits(facts->kind)->llama_options ||
	    survey->layers == 0 || survey->gpu_layers > 0 ||
	    survey->forces_layers ||
	    survey->request != GPU_REQUEST_NONE || has_fallen(facts, share) ||
	    !(facts->census->free >= get_missing_bytes(facts, share)))
		return false;
	EXPLAIN(verdict, "the server was started without -ngl, and has put "
	    "none of the %d layers on the GPU", (int)survey->layers);
	SUMMARIZE(verdict, "the server was started without -ngl");
	ADVISE(verdict, "start the server with -ngl 99");
	return decide(verdict, DROVER_CPU_REASON_UNEXPLAINED, DIAGNOSIS_GPU);
}

/* A restart helps if the same model, with the same context, has done better. */
static void
judge_unexplained(const struct offload_case *facts, double share,
    struct offload_verdict *verdict)
{
	bool has_room = facts->census->free >= get_missing_bytes(facts, share);

	(void)decide(verdict, DROVER_CPU_REASON_UNEXPLAINED, DIAGNOSIS_GPU);
	verdict->diagnosis.weight = CLUE_LIKELY;
	SUMMARIZE(verdict, "%s", has_room ? "the model would fit the GPU "
	    "memory that is free now" : "the server has not logged a reason");
	EXPLAIN(verdict, "%s", has_room ? "the model would fit the GPU memory "
	    "that is free now, and the server has not logged a reason" :
	    "the server has not logged a reason");
	if (facts->model->context_tokens > 0)
		EXPLAIN(verdict, "; the context is %.0f tokens",
		    facts->model->context_tokens);
	verdict->diagnosis.restart_is_useless = !has_fallen(facts, share) &&
	    !(share == 0 && facts->had_gpu_in_run);
	if (verdict->diagnosis.restart_is_useless)
		ADVISE(verdict, "load the model again, with a smaller context "
		    "if necessary, and read the log with droverctl logs");
	else if (facts->is_contained && share == 0)
		ADVISE(verdict, "restart the container, which may have lost "
		    "its GPUs; see drover-containers(7)");
	else
		ADVISE(verdict, "restart the server, or load the model again");
}

/*
 * If drover sees no GPU, the server's own past is the only sign that there is
 * one.  A GPU that drover has seen stays listed until an operator removes it.
 */
static bool
judge_without_gpu(const struct offload_case *facts, double share,
    struct offload_verdict *verdict)
{
	bool expects_gpu = !(facts->is_local && facts->saw_gpu) &&
	    (has_fallen(facts, share) || (facts->had_gpu &&
	    (has_error(facts, share) || found_no_gpu(facts, share))));

	if (facts->census->listed > 0 || facts->has_driverless_card ||
	    expects_gpu)
		return false;
	if (facts->is_local && share == 0) {
		EXPLAIN(verdict, "drover has found no GPU in this machine");
		(void)decide(verdict, DROVER_CPU_REASON_NO_GPU, DIAGNOSIS_GPU);
	}
	return true;
}

void
offload_judge(const struct offload_case *facts, double share,
    struct offload_verdict *verdict)
{
	*verdict = (struct offload_verdict){ .reason = DROVER_CPU_REASON_NONE };
	if (share >= OFFLOAD_FULL_SHARE ||
	    judge_request(facts, share, verdict) || isnan(share) ||
	    judge_without_gpu(facts, share, verdict) ||
	    judge_hardware(facts, share, verdict) ||
	    judge_absence(facts, share, verdict) ||
	    judge_layers(facts, share, verdict) ||
	    judge_memory(facts, share, verdict))
		return;
	/* Without the size of the GPUs, the weights may simply be too large. */
	if (share == 0 || has_fallen(facts, share) ||
	    (facts->census->size > 0 && facts->model->size_bytes > 0))
		judge_unexplained(facts, share, verdict);
}
