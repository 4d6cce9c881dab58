#include "process/seccomp.h"

#include <errno.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/filter.h>
#include <linux/seccomp.h>

#include "lib/util.h"

#ifdef SECCOMP_ARCHITECTURE
/* The most instructions for a rule, and the number outside of the rules. */
#define RULE_LENGTH	(3 + 3 * SECCOMP_CONDITIONS_MAX)
#define FRAME_LENGTH	5

#define STATEMENT(code, value)	((struct sock_filter)BPF_STMT(code, value))
#define LOAD_AT(offset)		STATEMENT(BPF_LD | BPF_W | BPF_ABS, offset)
#define LOAD(member)		LOAD_AT(offsetof(struct seccomp_data, member))
#define RETURN(action)		STATEMENT(BPF_RET | BPF_K, action)
/* Skip "yes" instructions if the comparison holds, and otherwise "no". */
#define SKIP(comparison, value, yes, no)				\
	((struct sock_filter)BPF_JUMP(BPF_JMP | (comparison) | BPF_K, value, \
	    yes, no))

/*
 * Write a rule's instructions, and return their end.  They expect the call's
 * number in the accumulator, and leave it there for the next rule.
 */
static struct sock_filter *
compile_rule(struct sock_filter *at, const struct call_rule *rule)
{
	const struct call_condition *condition = rule->conditions;
	uint8_t count = 0;

	while (count < SECCOMP_CONDITIONS_MAX && condition[count].mask != 0)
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
install_rules(const struct call_rule *rules, size_t count,
    uint32_t default_action, unsigned long flags)
{
	struct sock_filter filter[BPF_MAXINSNS], *at = filter;

	if (FRAME_LENGTH + count * RULE_LENGTH > ARRAY_SIZE(filter))
		return -E2BIG;
	/* System call numbers differ between ABIs. */
	*at++ = LOAD(arch);
	*at++ = SKIP(BPF_JEQ, SECCOMP_ARCHITECTURE, 1, 0);
	*at++ = RETURN(default_action);
	*at++ = LOAD(nr);
	for (size_t i = 0; i < count; i++)
		at = compile_rule(at, &rules[i]);
	*at++ = RETURN(default_action);
	return install_filter(filter, (size_t)(at - filter), flags);
}

/*
 * SECCOMP_RET_TRAP cannot be used to log a call.  It kills the process if the
 * thread blocks SIGSYS, as glibc does while it creates or terminates a thread.
 */
int
seccomp_install_rules(const struct call_rule *rules, size_t count,
    int *listener)
{
	if (listener != NULL) {
		*listener = install_rules(rules, count, SECCOMP_RET_USER_NOTIF,
		    SECCOMP_FILTER_FLAG_NEW_LISTENER);
		if (*listener >= 0)
			return 0;
		/* A container manager may hold the only possible listener. */
		*listener = -1;
	}
	return install_rules(rules, count, SECCOMP_RET_ERRNO | ENOSYS,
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
		SKIP(BPF_JEQ, SECCOMP_ARCHITECTURE, 1, 0),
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
seccomp_install_rules(const struct call_rule *rules, size_t count,
    int *listener)
{
	(void)rules;
	(void)count;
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
