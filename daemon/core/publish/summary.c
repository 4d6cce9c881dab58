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

/* The node metrics that combine the values of the backends that are up. */
static const struct {
	enum node_metric	node;
	enum backend_metric	backend;
	bool			is_maximum;	/* otherwise a sum */
} combined[] = {
	{ NODE_METRIC_slots_busy, BACKEND_METRIC_slots_busy, false },
	{ NODE_METRIC_slots_total, BACKEND_METRIC_slots_total, false },
	{ NODE_METRIC_requests_deferred, BACKEND_METRIC_requests_deferred,
	    false },
	{ NODE_METRIC_ttft, BACKEND_METRIC_ttft, true },
	{ NODE_METRIC_kv_used, BACKEND_METRIC_kv_used, true },
};

static double
sum_rates(const struct backend_status *statuses, size_t count,
    enum backend_count which)
{
	bool has_unmeasured = false;
	double total = NAN;

	for (size_t i = 0; i < count; i++) {
		if (statuses[i].state != DROVER_BACKEND_STATE_UP &&
		    (statuses[i].state == DROVER_BACKEND_STATE_DOWN ||
		    !(statuses[i].rate[which] > 0)))
			continue;
		add_to_sum(&total, statuses[i].rate[which]);
		has_unmeasured |= isnan(statuses[i].rate[which]);
	}
	/* An idle backend must not make a busy node look idle. */
	return total == 0 && has_unmeasured ? NAN : total;
}

void
summary_of_backends(struct sample *sample,
    const struct backend_status *statuses, size_t count)
{
	double *node = sample->node, *total, value, in_flight = 0;
	bool is_partial[ARRAY_SIZE(combined)] = { false };
	size_t i, k, up = 0;

	for (k = 0; k < ARRAY_SIZE(combined); k++)
		node[combined[k].node] = NAN;
	for (i = 0; i < count; i++) {
		/* Unlike the other sums, this one is NaN if any value is. */
		in_flight += statuses[i].value[BACKEND_METRIC_in_flight];
		if (statuses[i].state != DROVER_BACKEND_STATE_UP)
			continue;
		up++;
		for (k = 0; k < ARRAY_SIZE(combined); k++) {
			total = &node[combined[k].node];
			value = statuses[i].value[combined[k].backend];
			is_partial[k] |= isnan(value) && !statuses[i].hosted;
			if (combined[k].is_maximum)
				*total = fmax(*total, value);
			else
				add_to_sum(total, value);
		}
	}
	/* A partial sum is a lower bound, so a zero or a limit is unknown. */
	for (k = 0; k < ARRAY_SIZE(combined); k++)
		if (is_partial[k] && (node[combined[k].node] == 0 ||
		    combined[k].node == NODE_METRIC_slots_total))
			node[combined[k].node] = NAN;
	node[NODE_METRIC_tokens] = sum_rates(statuses, count,
	    BACKEND_COUNT_TOKENS);
	node[NODE_METRIC_requests] = sum_rates(statuses, count,
	    BACKEND_COUNT_REQUESTS);
	node[NODE_METRIC_backends] = (double)count;
	node[NODE_METRIC_backends_up] = (double)up;
	node[NODE_METRIC_in_flight] = in_flight;
}
