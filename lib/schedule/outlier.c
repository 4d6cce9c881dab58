#include <assert.h>
#include <math.h>

#include "schedule/outlier.h"

#define DEVIATIONS	4
/* Ratio of the standard deviation to the MAD in a normal distribution. */
#define MAD_NORMAL	1.4826
/* Minimum MAD of the time per token, as a share of the median. */
#define TPOT_MAD_MIN	0.05
#define FAILURES_MAD_MIN 0.05

bool
outlier_is_ejected(const struct outlier *outlier, int64_t now_ms)
{
	return now_ms < outlier->until_ms;
}

void
outlier_proved(struct outlier *outlier, int64_t proved_ms)
{
	/* Keep the time of the end, on which the next ejection depends. */
	if (proved_ms > outlier->since_ms && proved_ms < outlier->until_ms)
		outlier->until_ms = proved_ms;
}

/* Sorts values in place.  Insertion sort is enough for these short lists. */
static double
median(double *values, size_t count)
{
	size_t i, k;
	double value;

	for (i = 1; i < count; i++) {
		value = values[i];
		for (k = i; k > 0 && values[k - 1] > value; k--)
			values[k] = values[k - 1];
		values[k] = value;
	}
	return count % 2 == 1 ? values[count / 2] :
	    (values[count / 2 - 1] + values[count / 2]) / 2;
}

/* Return the outlier threshold, or INFINITY if there are too few values. */
static double
highest_normal(const double *values, size_t count, double share_min,
    double mad_min)
{
	double known[OUTLIER_PEERS_MAX], middle, mad;
	size_t i, found = 0;

	for (i = 0; i < count; i++)
		if (!isnan(values[i]))
			known[found++] = values[i];
	if (found < OUTLIER_PEERS_MIN)
		return INFINITY;
	middle = median(known, found);
	for (i = 0; i < found; i++)
		known[i] = fabs(known[i] - middle);
	mad = fmax(median(known, found), fmax(share_min * middle, mad_min));
	return middle + DEVIATIONS * MAD_NORMAL * mad;
}

static void
eject_outlier(struct outlier *outlier, int64_t now_ms)
{
	int64_t eject_ms;

	/* Reset the back-off after a long enough period without ejection. */
	if (now_ms - outlier->until_ms > OUTLIER_EJECT_MAX_MS)
		outlier->times = 0;
	if (outlier->times < OUTLIER_EJECT_MAX_MS / OUTLIER_EJECT_MS)
		outlier->times++;
	eject_ms = outlier->times * (int64_t)OUTLIER_EJECT_MS;
	outlier->since_ms = now_ms;
	outlier->suspected_ms = 0;
	outlier->until_ms = now_ms + eject_ms;
}

static bool
stays_slow(struct outlier *outlier, bool slow, int64_t now_ms)
{
	if (!slow || outlier->suspected_ms == 0) {
		outlier->suspected_ms = slow ? now_ms : 0;
		outlier->later = 0;
	}
	return outlier->later >= OUTLIER_CONFIRMATIONS;
}

bool
outlier_judge(struct outlier_peer *peers, size_t count, double wanted_tpot_ms,
    int64_t now_ms)
{
	double tpot[OUTLIER_PEERS_MAX], failures[OUTLIER_PEERS_MAX];
	double slow, failing;
	size_t i, ejected = 0, ready = 0;

	assert(count <= OUTLIER_PEERS_MAX);
	for (i = 0; i < count; i++) {
		bool known = peers[i].samples >= OUTLIER_SAMPLES_MIN;

		tpot[i] = known ? peers[i].tpot_ms : NAN;
		failures[i] = known ? peers[i].failures : NAN;
		ejected += outlier_is_ejected(peers[i].outlier, now_ms);
	}
	slow = fmax(highest_normal(tpot, count, TPOT_MAD_MIN, 0),
	    wanted_tpot_ms);
	failing = highest_normal(failures, count, 0, FAILURES_MAD_MIN);
	for (i = 0; i < count; i++) {
		if ((stays_slow(peers[i].outlier, tpot[i] > slow, now_ms) ||
		    failures[i] > failing) && 2 * (ejected + 1) < count &&
		    !outlier_is_ejected(peers[i].outlier, now_ms)) {
			eject_outlier(peers[i].outlier, now_ms);
			ejected++;
		}
		ready += peers[i].ready &&
		    !outlier_is_ejected(peers[i].outlier, now_ms);
	}
	return ejected > 0 && 2 * ready < count;
}
