/* Test when the disk.clean strategy is offered, and when it has helped. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include <drover/rows.h>

#include "core/faults/shortfall.h"
#include "core/heal/healer.h"
#include "core/heal/refill.h"
#include "rules/fault.h"
#include "tests/unit/suite.h"

#define MODELS	"filesystem/models"
#define STATE	"filesystem/state"

static bool
is_offered(const struct drover_node_row *row, enum fault_class class,
    const char *device)
{
	const struct service_node node = { .row = row };
	struct row_fault fault = { .class = class };

	snprintf(fault.device, sizeof(fault.device), "%s", device);
	return healer_can_clean(&node, &fault);
}

static void
cleanup_offered_only_for_store_file_system(void)
{
	struct drover_node_row row = { .garbage = 4096, .cleanup = "removes" };

	CU_ASSERT_TRUE(is_offered(&row, FAULT_DISK_FULL, MODELS));
	CU_ASSERT_TRUE(is_offered(&row, FAULT_PREDICTED_DISK_FULL, MODELS));
	CU_ASSERT_FALSE(is_offered(&row, FAULT_DISK_FULL, STATE));
	CU_ASSERT_FALSE(is_offered(&row, FAULT_PREDICTED_DISK_FULL, STATE));
	row.store_shared = true;
	CU_ASSERT_TRUE(is_offered(&row, FAULT_DISK_FULL, STATE));
}

static void
cleanup_offered_only_if_files_can_be_removed(void)
{
	struct drover_node_row row = { .garbage = 0 };

	CU_ASSERT_FALSE(is_offered(&row, FAULT_DISK_FULL, MODELS));
	/* The store cannot be read, or it is not an Ollama store. */
	row.garbage = NAN;
	CU_ASSERT_FALSE(is_offered(&row, FAULT_DISK_FULL, MODELS));
	/* Empty files still use inodes. */
	row.garbage = 0;
	strcpy(row.cleanup, "removes 9 files, 0 bytes");
	CU_ASSERT_TRUE(is_offered(&row, FAULT_DISK_FULL, MODELS));
}

/* Return the warning for a disk of 100 GB that also lacks inodes. */
static const char *
warn_about(double used_gb, double freed_gb,
    const struct finding_standing *predicted)
{
	static char text[SHORTFALL_BYTES];
	const struct sample_device disk = { .value = {
		[DEVICE_METRIC_used] = used_gb * 1e9,
		[DEVICE_METRIC_free] = (100 - used_gb) * 1e9,
		[DEVICE_METRIC_used_share] = used_gb } };

	(void)shortfall_describe(text, &disk, predicted, freed_gb * 1e9);
	return text;
}

static void
a_small_cleanup_has_a_warning(void)
{
	struct finding_standing predicted = { .threshold_milli = 95000,
		.probability_ppm = 900000 };

	CU_ASSERT_STRING_EQUAL(warn_about(100, 1, NULL),
	    "frees too little: the disk stays 99 % full; "
	    "follow drover-disk-full(7); ");
	/* The fault clears only well below the threshold that raises it. */
	CU_ASSERT_STRING_NOT_EQUAL(warn_about(96, 2, NULL), "");
	CU_ASSERT_STRING_EQUAL(warn_about(100, 10, NULL), "");
	CU_ASSERT_STRING_EQUAL(warn_about(NAN, 1, NULL), "");
	CU_ASSERT_STRING_EQUAL(warn_about(75, 1, &predicted), "");
	measurements_set(&predicted.forecast, MEASUREMENT_EXPECTED, 3000000);
	CU_ASSERT_STRING_EQUAL(warn_about(75, 1, &predicted),
	    "frees too little: the space refills within 3 min; "
	    "follow drover-disk-full(7); ");
	CU_ASSERT_STRING_EQUAL(warn_about(75, 30, &predicted), "");
}

static void
a_prediction_hastens_the_scan(void)
{
	struct faults *faults = faults_new("n1");
	const struct finding finding = { .edge = FINDING_RAISED,
		.number = FAULT_PREDICTED_DISK_FULL, .object = "n1",
		.device = MODELS, .metric = "used_share", .unit = "%" };

	CU_ASSERT_PTR_NOT_NULL_FATAL(faults);
	CU_ASSERT_EQUAL(shortfall_expect_free(faults, 38), 38);
	faults_add_finding(faults, &finding);
	CU_ASSERT_EQUAL(shortfall_expect_free(faults, 38), 0);
	faults_free(faults);
}

/*
 * Watch 20 GB of freed space, into which a program writes for a while.  Returns
 * the second of the result.
 */
static int
watch_refill(double mb_per_s, int writes_s, enum refill_result expected)
{
	struct refill refill = { .started = false };
	enum refill_result result;
	double free_bytes = 20e9;
	char why[257] = "";
	int s = 0;

	/* This sample predates the cleanup. */
	result = refill_check(&refill, 1e6, 0, why);
	while (result == REFILL_PENDING && ++s < 3600) {
		if (s <= writes_s)
			free_bytes -= mb_per_s * 1e6;
		result = refill_check(&refill, free_bytes, s * 1000LL, why);
	}
	CU_ASSERT_EQUAL(result, expected);
	CU_ASSERT_EQUAL(why[0] != '\0', expected == REFILL_FULL);
	return s;
}

static void
a_refilled_disk_is_no_success(void)
{
	char why[257];

	CU_ASSERT_EQUAL(watch_refill(0, 0, REFILL_NONE), 30);
	/* Ordinary logs, and a download that leaves enough space. */
	CU_ASSERT_EQUAL(watch_refill(1, 3600, REFILL_NONE), 30);
	CU_ASSERT_EQUAL(watch_refill(100, 50, REFILL_NONE), 60);
	CU_ASSERT_EQUAL(watch_refill(200, 3600, REFILL_FULL), 91);
	CU_ASSERT_EQUAL(watch_refill(40, 3600, REFILL_FULL), 300);
	CU_ASSERT_EQUAL(refill_check(&(struct refill){ .started = false }, NAN,
	    0, why), REFILL_NONE);
}

static const struct suite_test tests[] = {
	{ "a refilled disk is no success", a_refilled_disk_is_no_success },
	{ "a prediction hastens the scan",
	    a_prediction_hastens_the_scan },
	{ "a small cleanup has a warning",
	    a_small_cleanup_has_a_warning },
	{ "cleanup is offered only for the store's file system",
	    cleanup_offered_only_for_store_file_system },
	{ "cleanup is offered only if files can be removed",
	    cleanup_offered_only_if_files_can_be_removed },
};

SUITE_MAIN("disk.clean", tests)
