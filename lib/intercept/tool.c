#include "intercept/tool.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/spawn.h"
#include "lib/str.h"

#define SEARCH_PATH	"/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:" \
			"/sbin:/bin"
#define OUTPUT_BYTES_MAX	((size_t)64 << 20)

/* The alarm survives exec(), and kills a tool that hangs. */
static int
set_alarm(const void *limit_s)
{
	alarm(*(const unsigned int *)limit_s);
	return 0;
}

/* Return the contents of a memory file as a string, or NULL. */
static char *
read_text(int file)
{
	void *text = NULL;

	if (write(file, "", 1) == 1 && lseek(file, 0, SEEK_SET) == 0 &&
	    file_load(file, OUTPUT_BYTES_MAX, &text) > 0)
		return text;
	free(text);
	return NULL;
}

static void
keep_first_line(struct tool_result *result, int file)
{
	char *text = read_text(file), *end = result->error;

	str_clip(result->error, sizeof(result->error), text);
	free(text);
	while (*end >= ' ' && *end <= '~')
		end++;
	*end = '\0';
}

struct tool_result
tool_run(const char *const *arguments, unsigned int limit_s)
{
	int output = memfd_create("output", MFD_CLOEXEC);
	int errors = memfd_create("errors", MFD_CLOEXEC);
	struct tool_result result = { .succeeded = false };
	int64_t end_ms = clock_ms(CLOCK_MONOTONIC) + (int64_t)limit_s * 1000;
	int status;
	pid_t pid;

	if (output != -1 && errors != -1 &&
	    setenv("PATH", SEARCH_PATH, 1) == 0) {
		pid = spawn_program(&(struct spawn_options){
		    .argv = (char *const *)arguments, .unblock_signals = true,
		    .prepare = set_alarm, .context = &limit_s },
		    SPAWN_NULL, output, errors);
		result.is_missing = pid == -ENOENT;
		status = spawn_wait(pid);
		result.timed_out = status == -1 &&
		    clock_ms(CLOCK_MONOTONIC) >= end_ms;
		if (status == 0)
			result.output = read_text(output);
		result.succeeded = result.output != NULL;
		keep_first_line(&result, errors);
	}
	if (result.timed_out)
		str_fmt(result.error, sizeof(result.error), "%s did not finish "
		    "within %u s; the machine may be overloaded", arguments[0],
		    limit_s);
	else if (!result.succeeded && result.error[0] == '\0')
		str_fmt(result.error, sizeof(result.error), "%s %s",
		    arguments[0], result.is_missing ? "is not installed" :
		    "has failed");
	if (output != -1)
		close(output);
	if (errors != -1)
		close(errors);
	return result;
}
