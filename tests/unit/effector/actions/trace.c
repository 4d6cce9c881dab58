#include "tests/unit/effector/actions/trace.h"

#include <errno.h>
#include <stdarg.h>

#include "process/log.h"

#define TRACE_BYTES	8192

const char *trace_failing = "";
jmp_buf trace_exit;
static char trace[TRACE_BYTES];

static void __attribute__((format(printf, 2, 0)))
add_entry(const char *prefix, const char *format, va_list list)
{
	char text[1024];

	str_vfmt(text, sizeof(text), format, list);
	str_add(trace, sizeof(trace), "<%s%s>", prefix, text);
}

#define ADD_ENTRY(prefix, format)					\
	do {								\
		va_list list;						\
									\
		va_start(list, format);					\
		add_entry(prefix, format, list);			\
		va_end(list);						\
	} while (0)

void
trace_note(const char *format, ...)
{
	ADD_ENTRY("", format);
}

void
trace_words(char *const *words)
{
	char text[1024] = "run";

	for (; *words != NULL; words++)
		str_add(text, sizeof(text), " %s", *words);
	trace_note("%s", text);
}

int
trace_error(const char *call)
{
	if (strcmp(call, trace_failing) != 0)
		return 0;
	errno = EIO;
	return -EIO;
}

const char *
trace_take(void)
{
	static char taken[TRACE_BYTES];

	memcpy(taken, trace, sizeof(taken));
	trace[0] = '\0';
	return taken;
}

void
trace_leave(void)
{
	longjmp(trace_exit, 1);
}

MOCK(void FORMATS(1), log_info, const char *format, ...)
{
	ADD_ENTRY("info ", format);
}

MOCK(void FORMATS(1), log_warn, const char *format, ...)
{
	ADD_ENTRY("warn ", format);
}

MOCK(void FORMATS(1), log_warnx, const char *format, ...)
{
	ADD_ENTRY("warn ", format);
}

MOCK(void FORMATS(2), fatal, int status, const char *format, ...)
{
	ADD_ENTRY("fatal ", format);
	trace_note("exit %d", status);
	trace_leave();
}
