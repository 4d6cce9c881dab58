#include "tests/unit/detect/usual_node.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

void
made_begin(struct made_node *node, size_t count, uint64_t seed)
{
	*node = (struct made_node){ .count = count, .random = { seed },
	    .time_ms = NODE_START_MS };
	for (size_t i = 0; i < count; i++) {
		snprintf(node->names[i], sizeof(node->names[i]), "m%u",
		    (uint8_t)i);
		node->metrics[i] = (struct usual_metric){ node->names[i],
		    i % MADE_KINDS == MADE_COUNTER };
	}
	if ((node->usual = usual_new(node->metrics, count)) == NULL)
		abort();
}

static double
burst(struct random *random, double minutes, double every)
{
	return random_share(random) < minutes / every ?
	    exp(2 * random_normal(random)) : 0;
}

void
made_row(struct made_node *node, int64_t step_ms)
{
	double minutes = (double)step_ms / MINUTE_MS, daily, job = 0;

	node->time_ms += step_ms;
	daily = 50 - 30 * cos(2 * M_PI * (double)(node->time_ms %
	    DAY_MS) / DAY_MS);
	/* Occasionally a job runs, which affects many metrics at once. */
	if (node->idle)
		job = burst(&node->random, minutes, 180);
	for (size_t i = 0; i < node->count; i++) {
		double noise = 2 * random_share(&node->random) - 1;
		double *state = &node->state[i], *value = &node->row[i];

		switch (i % MADE_KINDS) {
		case MADE_DAILY:
			*value = daily + 3 * noise + 10 * job;
			break;
		case MADE_COUNTER:
			*value = *state += (daily + 3 * noise + 10 * job) *
			    minutes * 60;
			break;
		case MADE_FLAT:
			*value = 100 + 5 * noise;
			break;
		case MADE_CONSTANT:
			*value = 5;
			break;
		case MADE_SPIKY:
			*value = node->idle ? job + burst(&node->random,
			    minutes, 10.0 * (double)i) : 0;
			break;
		case MADE_WANDERING:
			*state += node->idle ? 3e6 * noise * sqrt(minutes) : 0;
			*value = 1e9 + *state;
			break;
		default:
			*value = 0;
		}
		*value += node->added[i];
	}
}

bool
made_feed(struct made_node *node)
{
	if (!usual_step(node->usual, node->time_ms + node->wrong_ms, node->row,
	    &node->verdict))
		return false;
	node->verdicts++;
	if (!node->verdict.learning)
		node->worst = fmax(node->worst, node->verdict.score);
	if (node->verdict.alarm == USUAL_RAISED)
		node->raised = node->verdict;
	return node->verdict.alarm == USUAL_RAISED;
}

size_t
made_run(struct made_node *node, int64_t span_ms, int64_t step_ms)
{
	size_t alarms = 0;

	for (; span_ms > 0; span_ms -= step_ms) {
		made_row(node, step_ms);
		alarms += made_feed(node);
	}
	return alarms;
}
