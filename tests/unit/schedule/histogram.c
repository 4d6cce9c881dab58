#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/hash.h"
#include "schedule/histogram.h"
#include "tests/unit/suite.h"

#define VALUES 2000

static struct histogram histogram;

static int
compare(const void *left, const void *right)
{
	double a = *(const double *)left, b = *(const double *)right;

	return (a > b) - (a < b);
}

static void
quantiles_are_right_to_a_few_percent(void)
{
	static const double shares[] = { 0.1, 0.5, 0.9, 0.99 };
	static double values[VALUES];
	uint64_t state = 1;
	double exact, found;
	int i, k;

	memset(&histogram, 0, sizeof(histogram));
	for (i = 0; i < VALUES; i++) {
		/* Log-uniform between 1 ms and 100 s. */
		values[i] = pow(10, 5 * (double)(random_draw(&state) >> 11) /
		    9007199254740992.0);
		histogram_add(&histogram, values[i], 5);
	}
	qsort(values, VALUES, sizeof(values[0]), compare);
	for (k = 0; k < 4; k++) {
		exact = values[(int)ceil(shares[k] * VALUES) - 1];
		found = histogram_quantile(&histogram, shares[k], 5);
		CU_ASSERT_TRUE(fabs(found - exact) <= 0.07 * exact + 0.1);
	}
}

static void
samples_older_than_two_minutes_forgotten(void)
{
	memset(&histogram, 0, sizeof(histogram));
	CU_ASSERT_TRUE(isnan(histogram_quantile(&histogram, 0.5, 0)));
	histogram_add(&histogram, 100, 0);
	histogram_add(&histogram, 10, 70000);
	CU_ASSERT_DOUBLE_EQUAL(histogram_quantile(&histogram, 0.9, 70000),
	    100, 7);
	CU_ASSERT_DOUBLE_EQUAL(histogram_quantile(&histogram, 0.9, 135000),
	    10, 1);
	CU_ASSERT_TRUE(isnan(histogram_quantile(&histogram, 0.9, 190000)));
}

static void
any_value_fits_in_histogram(void)
{
	memset(&histogram, 0, sizeof(histogram));
	histogram_add(&histogram, -5, 0);
	histogram_add(&histogram, NAN, 0);
	histogram_add(&histogram, INFINITY, 0);
	histogram_add(&histogram, 1e300, 0);
	CU_ASSERT_TRUE(histogram_quantile(&histogram, 0.1, 0) < 0.1);
	CU_ASSERT_TRUE(histogram_quantile(&histogram, 0.9, 0) > 3000000);
}

static void
buckets_cumulative_over_all_time(void)
{
	memset(&histogram, 0, sizeof(histogram));
	histogram_add(&histogram, 3, 0);
	histogram_add(&histogram, 50, 0);
	histogram_add(&histogram, 51, 1000000);
	histogram_add(&histogram, 3600000, 2000000);
	CU_ASSERT_EQUAL(histogram.within[HISTOGRAM_LE_5], 1);
	CU_ASSERT_EQUAL(histogram.within[HISTOGRAM_LE_20], 1);
	CU_ASSERT_EQUAL(histogram.within[HISTOGRAM_LE_50], 2);
	CU_ASSERT_EQUAL(histogram.within[HISTOGRAM_LE_100], 3);
	CU_ASSERT_EQUAL(histogram.within[HISTOGRAM_LE_60000], 3);
	CU_ASSERT_EQUAL(histogram.all, 4);
	CU_ASSERT_DOUBLE_EQUAL(histogram.sum_ms, 3600104, 0.01);
}

/* At 10,000 requests per second, 2% of them wait. */
static void
quantiles_are_right_at_high_rates(void)
{
	memset(&histogram, 0, sizeof(histogram));
	for (int i = 0; i < 590000; i++)
		histogram_add(&histogram, i % 50 == 0 ? 100 : 0, i / 10);
	CU_ASSERT_TRUE(histogram_quantile(&histogram, 0.9, 59000) < 0.1);
	CU_ASSERT_DOUBLE_EQUAL(histogram_quantile(&histogram, 0.99, 59000),
	    100, 7);
}

static const struct suite_test tests[] = {
	{ "quantiles are right to a few percent",
	    quantiles_are_right_to_a_few_percent },
	{ "samples older than two minutes are forgotten",
	    samples_older_than_two_minutes_forgotten },
	{ "any value fits in the histogram", any_value_fits_in_histogram },
	{ "buckets are cumulative over all time",
	    buckets_cumulative_over_all_time },
	{ "quantiles are right at high rates",
	    quantiles_are_right_at_high_rates },
};

SUITE_MAIN("schedule histogram", tests)
