#include <math.h>

#include "core/publish/summary.h"
#include "lib/util.h"

/* A desktop does not occupy this much GPU memory. */
#define MODEL_BYTES	0x1p33

/* Sums and maxima ignore NaN values, and are NaN until a value is known. */
static void
add_to_sum(double *sum, double value)
{
	if (isnan(value))
		return;
	*sum = isnan(*sum) ? value : *sum + value;
}

bool
summary_has_compute_gpu(const struct sample_device *gpus, size_t count)
{
	while (count > 0 && gpus[count - 1].value[DEVICE_METRIC_memory_kind] ==
	    GPU_MEMORY_BORROWED)
		count--;
	return count > 0;
}

bool
summary_gpu_is_spare(const struct sample_device *gpus, size_t count, size_t gpu)
{
	return !summary_has_compute_gpu(&gpus[gpu], 1) &&
	    !(gpus[gpu].value[DEVICE_METRIC_used] >= MODEL_BYTES) &&
	    summary_has_compute_gpu(gpus, count);
}

void
summary_of_gpus(struct sample *sample, const struct sample_device *gpus,
    size_t count)
{
	double busy, hottest, total, used;
	const double *value;
	size_t answering, loads, i;

	busy = hottest = total = used = NAN;
	answering = loads = 0;
	for (i = 0; i < count; i++) {
		value = gpus[i].value;
		answering += !isnan(value[DEVICE_METRIC_busy]) ||
		    !isnan(value[DEVICE_METRIC_temperature]);
		if (summary_gpu_is_spare(gpus, count, i))
			continue;
		loads += !isnan(value[DEVICE_METRIC_busy]);
		add_to_sum(&busy, value[DEVICE_METRIC_busy]);
		add_to_sum(&used, value[DEVICE_METRIC_used]);
		add_to_sum(&total, value[DEVICE_METRIC_size]);
		hottest = fmax(hottest, value[DEVICE_METRIC_temperature]);
	}
	sample->node[NODE_METRIC_gpus] = count == 0 ? NAN : (double)answering;
	sample->node[NODE_METRIC_gpu_busy] = busy / (double)loads;
	sample->node[NODE_METRIC_gpu_memory_used] = used * 100.0 / total;
	sample->node[NODE_METRIC_gpu_temperature_max] = hottest;
}

/* Unlike the other sums, this one is NaN if any backend's value is NaN. */
static double
sum_in_flight(const struct backend_status *statuses, size_t count)
{
	double sum = 0;
	size_t i;

	for (i = 0; i < count; i++)
		sum += statuses[i].value[BACKEND_METRIC_in_flight];
	return sum;
}

static void
add_backend(double *node, const double *value)
{
	add_to_sum(&node[NODE_METRIC_slots_busy],
	    value[BACKEND_METRIC_slots_busy]);
	add_to_sum(&node[NODE_METRIC_slots_total],
	    value[BACKEND_METRIC_slots_total]);
	add_to_sum(&node[NODE_METRIC_requests_deferred],
	    value[BACKEND_METRIC_requests_deferred]);
	add_to_sum(&node[NODE_METRIC_requests], value[BACKEND_METRIC_requests]);
	add_to_sum(&node[NODE_METRIC_tokens], value[BACKEND_METRIC_tokens]);
	node[NODE_METRIC_ttft] = fmax(node[NODE_METRIC_ttft],
	    value[BACKEND_METRIC_ttft]);
	node[NODE_METRIC_kv_used] = fmax(node[NODE_METRIC_kv_used],
	    value[BACKEND_METRIC_kv_used]);
}

void
summary_of_backends(struct sample *sample,
    const struct backend_status *statuses, size_t count)
{
	static const enum node_metric summed[] = {
		NODE_METRIC_slots_busy, NODE_METRIC_slots_total,
		NODE_METRIC_requests_deferred, NODE_METRIC_requests,
		NODE_METRIC_tokens, NODE_METRIC_ttft, NODE_METRIC_kv_used,
	};
	double *node = sample->node;
	size_t i, up;

	for (i = 0; i < ARRAY_SIZE(summed); i++)
		node[summed[i]] = NAN;
	for (i = up = 0; i < count; i++) {
		if (statuses[i].state != DROVER_BACKEND_STATE_UP)
			continue;
		up++;
		add_backend(node, statuses[i].value);
	}
	node[NODE_METRIC_backends] = (double)count;
	node[NODE_METRIC_backends_up] = (double)up;
	node[NODE_METRIC_in_flight] = sum_in_flight(statuses, count);
}

static const char *
loaded_model(const struct backend_status *status)
{
	size_t i;

	for (i = 0; i < status->model_count; i++)
		if (status->models[i].state == DROVER_MODEL_STATE_LOADED)
			return status->models[i].name;
	return NULL;
}

const char *
summary_model(const struct backend_status *statuses, size_t count)
{
	const char *busiest, *model;
	double most, tokens;
	size_t i;

	busiest = NULL;
	most = -1;
	for (i = 0; i < count; i++) {
		model = loaded_model(&statuses[i]);
		tokens = statuses[i].value[BACKEND_METRIC_tokens];
		if (isnan(tokens))
			tokens = 0;
		if (model != NULL && tokens > most) {
			busiest = model;
			most = tokens;
		}
	}
	return busiest;
}
