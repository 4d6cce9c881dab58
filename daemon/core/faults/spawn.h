/* Run a program asynchronously and report its exit status. */
#ifndef DROVER_CORE_SPAWN_H
#define DROVER_CORE_SPAWN_H

#include <stddef.h>

#include <uv.h>

/* A program that runs longer is killed, together with its process group. */
#define SPAWN_LIMIT_MS		30000
#define SPAWN_SAID_BYTES	256

struct spawn;

/*
 * Called with the exit status, or with 128 plus the signal number.  "said" is
 * the first line of the program's standard error, or "".
 */
typedef void	spawn_done(void *context, int status, const char *said);

/*
 * Start a program.  The argument and environment arrays are NULL-terminated.
 * "input" may be NULL; otherwise it is copied, and the caller must ignore
 * SIGPIPE.  "done" may be NULL; it is called once, and never before this
 * function returns.  If the program cannot be started, returns NULL with a
 * negative errno in *error.  A running program does not keep the loop alive.
 */
struct spawn *spawn_run(uv_loop_t *loop, char *const words[],
	    char *const variables[], const char *input, spawn_done *done,
	    void *context, int *error);
/*
 * Like spawn_run(), with a minimal environment and no time limit.  "said" is
 * the first line of standard output, and can exceed SPAWN_SAID_BYTES.
 */
struct spawn *spawn_capture(uv_loop_t *loop, char *const words[],
	    spawn_done *done, void *context, int *error);
/* Cancel the callback and kill the process group.  spawn may be NULL. */
void	spawn_kill(struct spawn *spawn);
/* Cancel the callback.  The program keeps running. */
void	spawn_forget(struct spawn *spawn);

#endif
