#include "lib/util.h"
#include "router/seccomp.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/netlink.h>
#include <linux/seccomp.h>
#include <linux/sockios.h>

/* Sanitizers run an external program to symbolize their reports. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#undef ARCHITECTURE
#elif defined(__x86_64__)
#define ARCHITECTURE	AUDIT_ARCH_X86_64
#elif defined(__aarch64__) && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#define ARCHITECTURE	AUDIT_ARCH_AARCH64
#endif

#ifdef ARCHITECTURE
/* Older headers lack these numbers, which both architectures share. */
#ifndef __NR_openat2
#define __NR_openat2		437
#endif
#ifndef __NR_faccessat2
#define __NR_faccessat2		439
#endif
#ifndef __NR_epoll_pwait2
#define __NR_epoll_pwait2	441
#endif
#ifndef __NR_map_shadow_stack
#define __NR_map_shadow_stack	453
#endif
#ifndef __NR_mseal
#define __NR_mseal		462
#endif
#ifndef PR_SET_VMA
#define PR_SET_VMA		0x53564d41
#endif
/* The definition of TCGETS2 needs a structure that glibc does not declare. */
#define IOCTL_TCGETS2		0x802c542aU

/* The flags that make clone() create a thread, and those that it may add. */
#define THREAD_FLAGS							\
	(CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD)
#define THREAD_OPTIONS							\
	(CLONE_SYSVSEM | CLONE_SETTLS | CLONE_PARENT_SETTID |		\
	CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID | CLONE_DETACHED)

#define CONDITIONS_MAX	3
/* The most instructions for a rule, and the number outside of the rules. */
#define RULE_LENGTH	(3 + 3 * CONDITIONS_MAX)
#define FRAME_LENGTH	5

#define STATEMENT(code, value)	((struct sock_filter)BPF_STMT(code, value))
#define LOAD_AT(offset)		STATEMENT(BPF_LD | BPF_W | BPF_ABS, offset)
#define LOAD(member)		LOAD_AT(offsetof(struct seccomp_data, member))
#define RETURN(action)		STATEMENT(BPF_RET | BPF_K, action)
/* Skip "yes" instructions if the comparison holds, and otherwise "no". */
#define SKIP(comparison, value, yes, no)				\
	((struct sock_filter)BPF_JUMP(BPF_JMP | (comparison) | BPF_K, value, \
	    yes, no))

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
	struct call_condition	conditions[CONDITIONS_MAX];
};

static const struct call_rule rules[] = {
#define BITS(n, bits, wanted)	{ (uint32_t)(bits), wanted, n, false }
#define IS(n, wanted)		BITS(n, UINT32_MAX, wanted)
#define IS_SELF(n)		{ UINT32_MAX, 0, n, true }
#define IS_TYPE(type)		BITS(1, ~(SOCK_CLOEXEC | SOCK_NONBLOCK), type)
#define ALLOW(name)		{ .number = __NR_##name },
#define ALLOW_IF(name, ...)	{ __NR_##name, false, { __VA_ARGS__ } },
#define REFUSE(name)		{ .number = __NR_##name, .refused = true },
#include "router/system_calls.def"
};

/*
 * Write a rule's instructions, and return their end.  They expect the call's
 * number in the accumulator, and leave it there for the next rule.
 */
static struct sock_filter *
compile_rule(struct sock_filter *at, const struct call_rule *rule)
{
	const struct call_condition *condition = rule->conditions;
	uint8_t count = 0;

	while (count < CONDITIONS_MAX && condition[count].mask != 0)
		count++;
	*at++ = SKIP(BPF_JEQ, rule->number, 0, count == 0 ? 1 : 3 * count + 2);
	for (uint8_t left = count; left > 0; left--, condition++) {
		*at++ = LOAD_AT(offsetof(struct seccomp_data, args) +
		    condition->argument * sizeof(uint64_t));
		*at++ = STATEMENT(BPF_ALU | BPF_AND | BPF_K, condition->mask);
		*at++ = SKIP(BPF_JEQ, condition->is_self ? (uint32_t)getpid() :
		    condition->value, 0, 3 * left - 2);
	}
	*at++ = RETURN(rule->refused ? SECCOMP_RET_ERRNO | ENOSYS :
	    SECCOMP_RET_ALLOW);
	if (count > 0)
		*at++ = LOAD(nr);
	return at;
}

/* Returns a negative errno, or the result of seccomp(2). */
static int
install_filter(struct sock_filter *filter, size_t length, unsigned long flags)
{
	const struct sock_fprog program = { (unsigned short)length, filter };
	long result;

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
		return -errno;
	/*
	 * Without SPEC_ALLOW, some kernels enable mitigations that slow down
	 * the process.
	 */
	result = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
	    SECCOMP_FILTER_FLAG_SPEC_ALLOW | flags, &program);
	return result == -1 ? -errno : (int)result;
}

static int
install_rules(uint32_t default_action, unsigned long flags)
{
	struct sock_filter filter[FRAME_LENGTH + ARRAY_SIZE(rules) *
	    RULE_LENGTH], *at = filter;

	/* System call numbers differ between ABIs. */
	*at++ = LOAD(arch);
	*at++ = SKIP(BPF_JEQ, ARCHITECTURE, 1, 0);
	*at++ = RETURN(default_action);
	*at++ = LOAD(nr);
	for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
		at = compile_rule(at, &rules[i]);
	*at++ = RETURN(default_action);
	return install_filter(filter, (size_t)(at - filter), flags);
}

/*
 * SECCOMP_RET_TRAP cannot be used to log a call.  It kills the process if the
 * thread blocks SIGSYS, as glibc does while it creates or terminates a thread.
 */
int
seccomp_install_allow_list(int *listener)
{
	if (listener != NULL) {
		*listener = install_rules(SECCOMP_RET_USER_NOTIF,
		    SECCOMP_FILTER_FLAG_NEW_LISTENER);
		if (*listener >= 0)
			return 0;
		/* A container manager may hold the only possible listener. */
		*listener = -1;
	}
	return install_rules(SECCOMP_RET_ERRNO | ENOSYS,
	    SECCOMP_FILTER_FLAG_LOG);
}

#define DENY		RETURN(SECCOMP_RET_ERRNO | EPERM)
/* Deny one system call, or fall through to the next check. */
#define WITHOUT(name)	SKIP(BPF_JEQ, __NR_##name, 0, 1), DENY

int
seccomp_install_deny_list(void)
{
	struct sock_filter filter[] = {
		LOAD(arch),
		SKIP(BPF_JEQ, ARCHITECTURE, 1, 0),
		DENY,
		LOAD(nr),
		/* The x32 ABI offers the same calls under other numbers. */
		SKIP(BPF_JGE, 0x40000000, 0, 1),
		DENY,
		WITHOUT(execve), WITHOUT(execveat),
		WITHOUT(ptrace), WITHOUT(process_vm_readv),
		WITHOUT(process_vm_writev), WITHOUT(pidfd_getfd),
		WITHOUT(bpf), WITHOUT(perf_event_open), WITHOUT(userfaultfd),
		WITHOUT(io_uring_setup), WITHOUT(add_key), WITHOUT(keyctl),
		WITHOUT(request_key), WITHOUT(unshare), WITHOUT(setns),
		WITHOUT(mount), WITHOUT(umount2), WITHOUT(pivot_root),
		WITHOUT(chroot), WITHOUT(open_by_handle_at),
		RETURN(SECCOMP_RET_ALLOW),
	};

	return install_filter(filter, ARRAY_SIZE(filter), 0);
}
#else
int
seccomp_install_allow_list(int *listener)
{
	if (listener != NULL)
		*listener = -1;
	return -ENOTSUP;
}

int
seccomp_install_deny_list(void)
{
	return -ENOTSUP;
}
#endif
