/*
 * A scripted server, service manager and clock for the tests of the built-in
 * operations.  The linker redirects every call that would wait, send a request
 * or touch a process, and the calls that have an effect are recorded.
 */
#ifndef DROVER_TESTS_EFFECTOR_WORLD_H
#define DROVER_TESTS_EFFECTOR_WORLD_H

#include <drover/rows.h>

#include "effector/builtin.h"
#include "effector/server/container.h"
#include "effector/server/occupant.h"
#include "effector/server/unit.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/plan.h"
#include "tests/unit/suite.h"

#define WORLD_BOOT_MS		5000000
#define WORLD_UNIX_MS		INT64_C(1700000000000)
#define WORLD_STARTED_PID	70
#define WORLD_PIDS		100

struct world {
	/*
	 * Lines of the form "PATH STATUS JSON;", with ' for ".  A request uses
	 * up the first line for its path, unless that is the only one left.  A
	 * path without a line gets 404.  The router's paths start with "r".
	 */
	char		 script[4096];
	int64_t		 response_ms;	/* the duration of each request */
	char		 body[1024];	/* of the last POST, with ' for " */
	char		 header[128];	/* of the last request to the router */
	/* The recorded calls.  "NAME*3" stands for three in a row. */
	char		 calls[2048];
	int64_t		 now_ms;	/* CLOCK_MONOTONIC */

	/* A process lives until this time.  Others are not visible. */
	int64_t		 exit_ms[WORLD_PIDS];
	struct supervised_child child;	/* the record; pid 0 if none */
	char		 child_name[16];
	bool		 of_other_boot, of_other_run, is_stopped;
	int		 kill_error, stop_error, start_error, runner_error;
	int64_t		 started_lives_ms;
	pid_t		 runner_pid;
	size_t		 leftovers;	/* in each family */
	struct runner	 runner;
	struct occupant	 occupant;
	bool		 holder_is_proxy, router_is_off;

	struct owner_search search;
	struct unit_status unit;
	struct container container;
	int		 control_code;
	bool		 cannot_tune;

	/* The core's table of requests has this row until this time. */
	struct drover_request_row request;
	int64_t		 request_until_ms;
};

extern struct world world;
extern struct config world_config;
extern struct config_backend_entry world_backend;
extern struct step_context step;
extern char world_directory[];

/* Reset all of the above, and set the script.  Each case starts so. */
void	world_reset(const char *script);
/* Give the backend a command, and a port that is open or closed. */
void	world_use_command(bool listens);
/* Record a process that drover has started, and that may be running. */
void	world_set_child(pid_t pid, bool lives);
/* These take a path relative to world_directory. */
void	world_write(const char *name, const char *text);
const char *world_read(const char *name);

void	world_expect_text(const char *text, const char *expected,
	    const char *file, unsigned int line);
#define EXPECT_TEXT(text, expected)					\
	world_expect_text(text, expected, __FILE__, __LINE__)

/*
 * Run an operation, and check its code, output and calls, and that it leaves no
 * descriptor open.  In the output, "URL" stands for that of the backend, and
 * "~" for world_directory.  The calls are not checked if they are NULL.
 */
void	world_expect_step(builtin_function *operation, int code,
	    const char *output, const char *calls, const char *file,
	    unsigned int line);
#define EXPECT_STEP(operation, CODE, output, calls)			\
	world_expect_step(operation, STEP_CODE_##CODE, output, calls,	\
	    __FILE__, __LINE__)

/* An operation whose result depends only on the server's responses. */
struct scripted_step {
	unsigned int	 line;
	const char	*script;
	int		 code;
	const char	*output, *calls;
};
#define SCRIPTED(script, CODE, output, calls)				\
	{ __LINE__, script, STEP_CODE_##CODE, output, calls }
void	world_expect_steps(builtin_function *operation,
	    const struct scripted_step *cases, size_t count, const char *file);
#define EXPECT_STEPS(operation, cases)					\
	world_expect_steps(operation, cases, ARRAY_SIZE(cases), __FILE__)

/* The tests of each file.  A list ends with an empty entry. */
#define WORLD_SUITES(X)	X(backend) X(drill) X(model) X(proof)
#define WORLD_DECLARE(name)	extern const struct suite_test name##_tests[];
WORLD_SUITES(WORLD_DECLARE)

#endif
