/*
 * Support for tests that replace the surroundings of the code under test, and
 * compare the list of its calls and log lines with the expected one.
 */
#ifndef DROVER_TESTS_EFFECTOR_TRACE_H
#define DROVER_TESTS_EFFECTOR_TRACE_H

#include <setjmp.h>

#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/vary.h"

/* Start the definition of a replacement; see CMakeLists.txt. */
#define MOCK(type, name, ...)						\
	extern __typeof__(name) __wrap_##name, __real_##name;		\
	type __wrap_##name(__VA_ARGS__)
#define UNUSED	__attribute__((unused))
#define FORMATS(n)	__attribute__((format(printf, n, (n) + 1)))

/* The name of the call that should fail, or "". */
extern const char *trace_failing;
extern jmp_buf trace_exit;

/* Append "<TEXT>" to the trace. */
void	trace_note(const char *format, ...)
	    __attribute__((format(printf, 1, 2)));
/* Append a command line. */
void	trace_words(char *const *words);
/* Return -EIO and set errno if this is the failing call, or else 0. */
int	trace_error(const char *call);
/* Return the trace and start a new one.  Valid until the next call. */
const char *trace_take(void);
/* Return to CATCH(), in place of an exit. */
void	trace_leave(void) __attribute__((noreturn));

#define CATCH(statement)						\
	do {								\
		if (setjmp(trace_exit) == 0)				\
			statement;					\
	} while (0)
/* Check the calls since the previous check. */
#define TRACED(expected)	CHECK_TEXT(expected, trace_take())

#endif
