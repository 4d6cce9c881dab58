/* Detect whether a node's network interfaces had problems when last heard. */
#include <math.h>
#include <string.h>

#include "cluster/suspicion_parts.h"

/* Time constants of the recent and the baseline sums. */
#define RECENT_S	120.0
#define USUAL_S		3600.0
/*
 * Factor by which errors must exceed the baseline.  Healthy interfaces also
 * drop packets and flap.
 */
#define TIMES_USUAL	4.0

static const struct {
	double		 least;
	const char	*text;
} signs[SUSPICION_SIGNS] = {
	/* One flap counts as two carrier changes. */
	[SUSPICION_FLAPS] = { 1, "went down and up" },
	[SUSPICION_ERRORS] = { 10, "had errors" },
	[SUSPICION_DROPS] = { 100, "dropped packets" },
};

static void
add_decayed(struct faded_sum *sum, double amount, double passed_s)
{
	sum->recent = (float)(sum->recent * exp(-passed_s / RECENT_S) + amount);
	sum->usual = (float)(sum->usual * exp(-passed_s / USUAL_S) + amount);
}

void
link_signs_add(struct link_signs *link,
    const struct suspicion_counters *counters, int64_t now_ms)
{
	double passed_s = (double)(now_ms - link->at_ms) / 1000;
	bool comparable = link->interfaces != 0 &&
	    link->interfaces == counters->interfaces;
	double grown;
	int i;

	if (link->interfaces == 0)
		passed_s = 0;
	add_decayed(&link->seconds, passed_s, passed_s);
	for (i = 0; i < SUSPICION_SIGNS; i++) {
		grown = counters->count[i] - link->count[i];
		/* After a long gap, we cannot tell when the counter grew. */
		if (!comparable || !(grown > 0) || passed_s > RECENT_S)
			grown = 0;
		add_decayed(&link->grown[i], grown, passed_s);
		link->count[i] = counters->count[i];
	}
	link->interfaces = counters->interfaces;
	link->at_ms = now_ms;
}

/* The baseline is the difference of the sums, which excludes recent events. */
static bool
exceeds_baseline(const struct faded_sum *grown, const struct faded_sum *seconds)
{
	double before_s = (double)seconds->usual - seconds->recent;
	double before = (double)grown->usual - grown->recent;

	return grown->recent * before_s >=
	    TIMES_USUAL * before * seconds->recent;
}

const char *
link_signs_trouble(const struct link_signs *link)
{
	int i;

	for (i = 0; i < SUSPICION_SIGNS; i++)
		if (link->grown[i].recent >= signs[i].least &&
		    exceeds_baseline(&link->grown[i], &link->seconds))
			return signs[i].text;
	return NULL;
}

void
suspicion_count_device(struct suspicion_counters *counters,
    const struct drover_device_row *row)
{
	const double counts[SUSPICION_SIGNS] = {
		[SUSPICION_FLAPS] = row->carrier_changes,
		[SUSPICION_ERRORS] = fmax(row->in_errors, 0) +
		    fmax(row->out_errors, 0),
		[SUSPICION_DROPS] = fmax(row->in_drops, 0) +
		    fmax(row->out_drops, 0)
	};
	uint32_t hash = 1;
	size_t i;

	/* Skip bridges, whose carrier drops when their last container stops. */
	if (row->kind != DROVER_DEVICE_KIND_NIC ||
	    strncmp(row->label, "bridge", sizeof(row->label)) == 0)
		return;
	for (i = 0; i < sizeof(row->name) && row->name[i] != '\0'; i++)
		hash = hash * 31 + (unsigned char)row->name[i];
	for (i = 0; i < SUSPICION_SIGNS; i++) {
		counters->count[i] += fmax(counts[i], 0);
		hash = hash * 2 + (counts[i] >= 0);
	}
	counters->interfaces += hash;
}
