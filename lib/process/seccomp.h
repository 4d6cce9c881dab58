/*
 * System call filters.  Each applies to the calling thread and to the threads
 * that it creates.  The functions return a negative errno on failure, which is
 * -ENOTSUP if this build has no filters.
 */
#ifndef DROVER_PROCESS_SECCOMP_H
#define DROVER_PROCESS_SECCOMP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * The rules are written for two architectures.  Sanitizers run an external
 * program to symbolize their reports.
 */
#if (defined(__x86_64__) || defined(__AARCH64EL__)) &&			\
    !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
#define SECCOMP_SUPPORTED	1
#else
#define SECCOMP_SUPPORTED	0
#endif

#define SECCOMP_CONDITIONS_MAX	3

/* Only the low 32 bits count, because the kernel ignores the others too. */
struct call_condition {
	uint32_t	mask;		/* 0 if the condition is unused */
	uint32_t	value;
	uint8_t		argument;
	bool		is_self;	/* the value is the process ID */
};

struct call_rule {
	uint32_t		number;
	bool			refused;
	struct call_condition	conditions[SECCOMP_CONDITIONS_MAX];
};

/*
 * Make every call that no rule allows fail with ENOSYS.  The order of the rules
 * affects only the speed; see seccomp_rules.h.
 *
 * If "listener" is not NULL, it receives a seccomp_unotify(2) descriptor, and
 * each such call waits until that descriptor is answered or closed.  Its holder
 * could also permit the call, so pass it to another process and close it.  If
 * the kernel provides none, *listener is -1, and the kernel logs the calls.
 * A process can request only one listener.
 */
int	seccomp_install_rules(const struct call_rule *rules, size_t count,
	    int *listener);
/*
 * Make the calls fail with EPERM that run programs, inspect other processes, or
 * use rare kernel interfaces with a history of vulnerabilities.
 */
int	seccomp_install_deny_list(void);

#endif
