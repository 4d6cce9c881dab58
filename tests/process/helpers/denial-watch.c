/*
 * Makes the router of a test build print each file access that Landlock denies.
 * The kernel reports those only to its audit log, and wrapping open() would
 * miss the calls within the C library.  A second seccomp filter therefore turns
 * each call that takes a path into SIGSYS, whose handler repeats the call.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <ucontext.h>
#include <unistd.h>

#include <linux/filter.h>
#include <linux/seccomp.h>

#include "lib/str.h"
#include "lib/util.h"
#include "router/confinement.h"
#include "process/landlock.h"

/* No watched call has a sixth argument, so this one marks a repeated call. */
#define REPEATED	0x64726f76L
#define ARGUMENTS	5
#define NONE		(-1)

#ifdef __x86_64__
static const int registers[] = { REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8 };
#define ARGUMENT(context, n)	((context)->uc_mcontext.gregs[registers[n]])
#define RESULT(context)		((context)->uc_mcontext.gregs[REG_RAX])
#else
#define ARGUMENT(context, n)	((context)->uc_mcontext.regs[n])
#define RESULT(context)		((context)->uc_mcontext.regs[0])
#endif

/* Declare real_NAME, and watched_NAME, which "ld --wrap" puts in its place. */
#define WRAP(name)							\
	__typeof__(name) real_##name __asm__("__real_" #name),		\
	    watched_##name __asm__("__wrap_" #name)

WRAP(landlock_enforce);
WRAP(confinement_permits);
WRAP(confinement_permits_reload);
WRAP(confinement_poll);

/* The calls in system_calls.def that Landlock checks, with their arguments. */
static const struct watched_call {
	int	number;
	int	path;	/* if it is 1, then argument 0 is a directory */
	int	flags;	/* of open(); without them, a directory is changed */
} calls[] = {
	{ SYS_openat, 1, 2 }, { SYS_mkdirat, 1, NONE },
	{ SYS_unlinkat, 1, NONE }, { SYS_renameat, 1, NONE },
	{ SYS_renameat2, 1, NONE },
#ifdef __x86_64__
	{ SYS_open, 0, 1 }, { SYS_mkdir, 0, NONE }, { SYS_unlink, 0, NONE },
	{ SYS_rename, 0, NONE },
#endif
	/* The kernel would kill a thread that has blocked SIGSYS. */
	{ SYS_rt_sigprocmask, NONE, NONE }
};

/* The thread is testing the sandbox, and will act on a denial. */
static _Thread_local volatile bool probing;

/* Check the file's permissions.  Landlock has no effect on faccessat(). */
static bool
is_permitted(int directory, const char *path, int flags)
{
	char parent[PATH_MAX];

	if (flags != NONE && (faccessat(directory, path, F_OK, 0) == 0 ||
	    errno != ENOENT))
		return faccessat(directory, path,
		    ((flags & O_ACCMODE) != O_WRONLY ? R_OK : 0) |
		    ((flags & O_ACCMODE) != O_RDONLY ? W_OK : 0), 0) == 0;
	return str_copy(parent, sizeof(parent), path) == 0 &&
	    faccessat(directory, dirname(parent), W_OK | X_OK, 0) == 0;
}

/* The log cannot be used, because the thread may hold one of its locks. */
static void
report_denial(const struct watched_call *call, const long *arguments,
    const char *path)
{
	char line[512];

	if (!is_permitted(call->path == 0 ? AT_FDCWD : (int)arguments[0], path,
	    call->flags == NONE ? NONE : (int)arguments[call->flags]))
		return;
	str_fmt(line, sizeof(line), "router: refused unexpected access to %s\n",
	    CLIP(path, 400));
	(void)!write(STDERR_FILENO, line, strlen(line));
}

/* Make the thread's new mask outlast the handler, except for SIGSYS. */
static void
keep_mask(ucontext_t *context)
{
	(void)syscall(SYS_rt_sigprocmask, SIG_BLOCK, NULL, &context->uc_sigmask,
	    sizeof(uint64_t), 0L, REPEATED);
	sigdelset(&context->uc_sigmask, SIGSYS);
}

/*
 * Make the call use a copy of its path, so that a report names what was denied.
 * libfaketime's threads share one buffer, which each of them briefly empties.
 */
static void
copy_path(long *argument, char copy[PATH_MAX])
{
	const char *path;

	memcpy((void *)&path, argument, sizeof(path));
	if (path != NULL && str_copy(copy, PATH_MAX, path) == 0)
		*argument = (long)copy;
}

static void
repeat_call(int number, siginfo_t *info, void *context)
{
	const struct watched_call *call = calls;
	ucontext_t *caller = context;
	long arguments[ARGUMENTS], result;
	char path[PATH_MAX];
	int saved = errno;

	(void)number;
	while (call < calls + ARRAY_SIZE(calls) - 1 &&
	    call->number != info->si_syscall)
		call++;
	for (size_t i = 0; i < ARGUMENTS; i++)
		arguments[i] = (long)ARGUMENT(caller, i);
	path[0] = '\0';
	if (call->path != NONE)
		copy_path(&arguments[call->path], path);
	result = syscall(info->si_syscall, arguments[0], arguments[1],
	    arguments[2], arguments[3], arguments[4], REPEATED);
	if (result == -1)
		result = -errno;
	RESULT(caller) = result;
	/* Moving a file to another directory is denied with EXDEV. */
	if (call->path == NONE)
		keep_mask(context);
	else if ((result == -EACCES || result == -EXDEV) && !probing)
		report_denial(call, arguments, path);
	errno = saved;
}

static void
start_watching(void)
{
	const struct sigaction action = { .sa_sigaction = repeat_call,
		.sa_flags = SA_SIGINFO | SA_NODEFER };
	struct sock_filter filter[ARRAY_SIZE(calls) + 5] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
		    offsetof(struct seccomp_data, args[ARGUMENTS])),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, REPEATED,
		    ARRAY_SIZE(calls) + 1, 0),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
		    offsetof(struct seccomp_data, nr)),
		[ARRAY_SIZE(calls) + 3] =
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRAP)
	};
	const struct sock_fprog program = { ARRAY_SIZE(filter), filter };
	sigset_t signals;

	for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
		filter[3 + i] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ |
		    BPF_K, calls[i].number, ARRAY_SIZE(calls) - i, 0);
	sigemptyset(&signals);
	sigaddset(&signals, SIGSYS);
	sigprocmask(SIG_UNBLOCK, &signals, NULL);
	sigaction(SIGSYS, &action, NULL);
	/* If this fails, so does the router's own filter, which is logged. */
	(void)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
	    SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program);
}

int
watched_landlock_enforce(struct landlock *landlock)
{
	int error = real_landlock_enforce(landlock);

	if (error == 0)
		start_watching();
	return error;
}

static bool
finish_probe(bool result)
{
	probing = false;
	return result;
}

bool
watched_confinement_permits(struct confinement *confinement,
    const struct config *config)
{
	probing = true;
	return finish_probe(real_confinement_permits(confinement, config));
}

bool
watched_confinement_permits_reload(struct confinement *confinement)
{
	probing = true;
	return finish_probe(real_confinement_permits_reload(confinement));
}

bool
watched_confinement_poll(struct confinement *confinement,
    const struct config *config, int64_t now_ms)
{
	probing = true;
	return finish_probe(real_confinement_poll(confinement, config, now_ms));
}
