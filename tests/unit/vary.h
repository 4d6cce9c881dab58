/*
 * Test each condition of a decision on its own.  BASELINE() names a function
 * that builds a scene, a function that measures the decision, and the result.
 * Each VARY() then builds the scene again, changes it, and states the result:
 *
 *	BASELINE(2000, busy_cpu, hold_ms);
 *	VARY(0, ticket.class = SCHEDULE_URGENT);
 *
 * CHECK() examines the scene that the last measurement has left behind.
 */
#ifndef DROVER_TESTS_VARY_H
#define DROVER_TESTS_VARY_H

#include <math.h>
#include <stdbool.h>
#include <stdlib.h>

#include "tests/unit/suite.h"

#define CHECK(expected, actual)						\
	vary_check(__FILE__, __LINE__, (double)(expected), (double)(actual))
#define CHECK_TEXT(expected, actual)					\
	vary_check_text(__FILE__, __LINE__, expected, actual)
#define VARY(expected, ...)						\
	(vary_selected()->build(), (void)(__VA_ARGS__),			\
	    CHECK(expected, vary_selected()->measure()))
#define BASELINE(expected, build, measure)				\
	(*vary_selected() = (struct vary_baseline){ build, measure },	\
	    VARY(expected, 0))

struct vary_baseline {
	void	(*build)(void);
	double	(*measure)(void);
};

static inline struct vary_baseline *
vary_selected(void)
{
	static struct vary_baseline selected;

	return &selected;
}

/* Allow for the rounding of floats, but never for a whole unit. */
static inline void
vary_check(const char *file, int line, double expected, double actual)
{
	double tolerance = fmin(0.4, 0.001 * fmax(1, fabs(expected)));
	bool equal = isnan(expected) ? isnan(actual) :
	    fabs(actual - expected) <= tolerance;

	if (!equal)
		printf("\n%s:%d: got %.13g, expected %.13g\n", file, line,
		    actual, expected);
	CU_ASSERT(equal);
}

static inline void
vary_check_text(const char *file, int line, const char *expected,
    const char *actual)
{
	bool equal = actual != NULL && strcmp(actual, expected) == 0;

	if (!equal)
		printf("\n%s:%d: got \"%s\", expected \"%s\"\n", file, line,
		    actual != NULL ? actual : "(null)", expected);
	CU_ASSERT(equal);
}

/*
 * Run the tests of several files as one suite.  "lists" ends with NULL, and
 * each list with an empty entry.
 */
static inline int
vary_run(const char *name, const struct suite_test *const *lists, int argc,
    char **argv)
{
	struct suite_test tests[256];
	size_t count = 0;

	for (; *lists != NULL; lists++)
		for (size_t i = 0; (*lists)[i].run != NULL; i++) {
			if (count == sizeof(tests) / sizeof(tests[0]))
				abort();
			tests[count++] = (*lists)[i];
		}
	return suite_run(name, tests, count, argc, argv);
}

#endif
