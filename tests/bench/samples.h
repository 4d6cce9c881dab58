/* Collect durations and compute their percentiles. */
#ifndef DROVER_BENCH_SAMPLES_H
#define DROVER_BENCH_SAMPLES_H

#include <stdint.h>

#define SAMPLES_MAX	20000

struct samples {
	double		us[SAMPLES_MAX];
	uint32_t	count;
};

/* Return the monotonic time in microseconds. */
double	samples_now_us(void);
/* Add a sample.  Samples beyond SAMPLES_MAX are dropped. */
void	samples_keep(struct samples *samples, double us);
double	samples_percentile(struct samples *samples, double share);

#endif
