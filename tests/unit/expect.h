/* Assertions for table-driven tests, which report the row that has failed. */
#ifndef DROVER_TESTS_EXPECT_H
#define DROVER_TESTS_EXPECT_H

#include <inttypes.h>

#include "tests/unit/suite.h"

#define EXPECT(row, actual, expected)					\
	CU_ASSERT(expect_number(row, #actual, (int64_t)(actual),	\
	    (int64_t)(expected)))
#define EXPECT_TEXT(row, actual, expected)				\
	CU_ASSERT(expect_text(row, #actual, actual, expected))

static inline int
expect_number(size_t row, const char *name, int64_t actual, int64_t expected)
{
	if (actual != expected)
		printf("\nrow %zu: %s is %" PRId64 ", expected %" PRId64 "\n",
		    row, name, actual, expected);
	return actual == expected;
}

static inline int
expect_text(size_t row, const char *name, const char *actual,
    const char *expected)
{
	if (strcmp(actual, expected) == 0)
		return 1;
	printf("\nrow %zu: %s is \"%s\", expected \"%s\"\n", row, name, actual,
	    expected);
	return 0;
}

#endif
