/*
 * Ranks a residual against its own history, which puts all channels and
 * metrics on one scale regardless of their distribution.  Beyond the highest
 * value seen (the record), a Pareto tail is assumed, with Hill's estimator for
 * its index.
 */
#include "detect/anomaly/usual_parts.h"

/* A value is common if more than this share of past values were as large. */
#define COMMON		0.03f
#define TAIL_SHARE	0.02f
#define TAIL_MIN	6
#define INDEX_MIN	1
#define INDEX_MAX	10
#define SURPRISE_MAX	12
/* Weight below which the highest value seen is replaced by the next value. */
#define FADED		0.25f
/*
 * Shifting a float's bits right by this much leaves the exponent and the top
 * two bits of the mantissa, which gives four bins per doubling.
 */
#define BIN_SHIFT	21
#define BIN_LOG		0.1733f		/* ln(2) / 4 */

static uint32_t
bits_of(float value)
{
	uint32_t bits;

	memcpy(&bits, &value, sizeof(bits));
	return bits;
}

/* Return the bin of a residual between 0 and the record. */
static size_t
bin_of(const struct usual_rank *rank, float residual)
{
	uint32_t bin = (bits_of(rank->record) >> BIN_SHIFT) -
	    (bits_of(residual) >> BIN_SHIFT);

	return bin < RANK_BINS ? bin : RANK_BINS - 1;
}

/* Return the lower bound of a bin. */
static float
bin_floor(const struct usual_rank *rank, size_t bin)
{
	uint32_t bits = bits_of(rank->record) >> BIN_SHIFT;
	float value;

	bits = bits > bin ? (bits - (uint32_t)bin) << BIN_SHIFT : 0;
	memcpy(&value, &bits, sizeof(value));
	return value;
}

static float
tail_index(const struct usual_rank *rank)
{
	float wanted = larger(TAIL_SHARE * rank->total, TAIL_MIN);
	float above = 0, logs = 0;

	for (size_t bin = 0; bin < RANK_BINS && above < wanted; bin++) {
		logs += above * BIN_LOG;
		above += rank->bins[bin];
	}
	above = smaller(above, wanted);
	return smaller(larger(above / (logs + above * BIN_LOG / 2),
	    INDEX_MIN), INDEX_MAX);
}

static float
surprise(const struct usual_rank *rank, float residual)
{
	float above = 1, top, low;
	size_t bin;

	if (residual > rank->record)
		return smaller(log10f(rank->total) + tail_index(rank) *
		    log10f(residual / larger(rank->record, residual / 1e6f)),
		    SURPRISE_MAX);
	bin = bin_of(rank, residual);
	for (size_t i = 0; i < bin; i++)
		above += rank->bins[i];
	top = bin == 0 ? rank->record : bin_floor(rank, bin - 1);
	low = bin_floor(rank, bin);
	above += rank->bins[bin] *
	    (top > low ? smaller((top - residual) / (top - low), 1) : 1);
	return larger(log10f(rank->total / above), 0);
}

static void
set_record(struct usual_rank *rank, float record)
{
	float old = rank->record;
	size_t by;

	rank->record = record;
	if ((by = bin_of(rank, old)) == 0)
		return;
	for (size_t i = RANK_BINS - 1 - by; i < RANK_BINS - 1; i++)
		rank->bins[RANK_BINS - 1] += rank->bins[i];
	memmove(&rank->bins[by], rank->bins,
	    (RANK_BINS - 1 - by) * sizeof(rank->bins[0]));
	memset(rank->bins, 0, by * sizeof(rank->bins[0]));
}

float
usual_rank_step(struct usual_rank *rank, float residual)
{
	float found = 0;

	residual = smaller(larger(residual, 0), VALUE_MAX);
	if (residual > rank->gate && rank->total > RANK_SAMPLES_MIN)
		found = surprise(rank, residual);
	if (residual > rank->record)
		set_record(rank, residual);
	rank->bins[bin_of(rank, residual)]++;
	rank->total++;
	return found;
}

void
usual_rank_age(struct usual_rank *rank, float keep)
{
	float above = 0;
	size_t bin;

	for (bin = 0; bin < RANK_BINS; bin++)
		rank->bins[bin] = rank->bins[bin] > 1e-6f ?
		    rank->bins[bin] * keep : 0;
	rank->total *= keep;
	if (rank->bins[0] < FADED && rank->record > 0) {
		rank->record = nextafterf(bin_floor(rank, 0), 0);
		rank->bins[1] += rank->bins[0];
		memmove(rank->bins, &rank->bins[1],
		    (RANK_BINS - 2) * sizeof(rank->bins[0]));
		rank->bins[RANK_BINS - 2] = 0;
	}
	for (bin = 0; bin < RANK_BINS - 1; bin++)
		if ((above += rank->bins[bin]) > COMMON * rank->total)
			break;
	rank->gate = bin < RANK_BINS - 1 ? bin_floor(rank, bin) : 0;
}
