#include "process/seccomp_rules.h"

#include <errno.h>
#include <unistd.h>

#include <seccomp.h>

#include "lib/util.h"

static int
add_rule(scmp_filter_ctx filter, const struct call_rule *rule, uint32_t action)
{
	struct scmp_arg_cmp comparisons[SECCOMP_CONDITIONS_MAX];
	const struct call_condition *at = rule->conditions;
	unsigned int count = 0;

	for (; count < SECCOMP_CONDITIONS_MAX && at->mask != 0; at++)
		comparisons[count++] = SCMP_CMP(at->argument,
		    SCMP_CMP_MASKED_EQ, at->mask,
		    at->is_self ? (uint32_t)getpid() : at->value);
	return seccomp_rule_add_array(filter, action, (int)rule->number, count,
	    comparisons);
}

/* Apply "refusal" to the refused calls, and "otherwise" to unlisted ones. */
static int
install_filter(const struct call_rule *rules, size_t count, uint32_t refusal,
    uint32_t otherwise, int *listener)
{
	scmp_filter_ctx filter;
	int error;

	if (listener != NULL)
		*listener = -1;
	if (!SECCOMP_SUPPORTED)
		return -ENOTSUP;
	if ((filter = seccomp_init(otherwise)) == NULL)
		return -EINVAL;
	/* Otherwise some kernels enable the slow store bypass mitigation. */
	(void)seccomp_attr_set(filter, SCMP_FLTATR_CTL_SSB, 1);
	(void)seccomp_attr_set(filter, SCMP_FLTATR_CTL_LOG,
	    otherwise == refusal);
	error = seccomp_attr_set(filter, SCMP_FLTATR_ACT_BADARCH,
	    otherwise == SCMP_ACT_ALLOW ? refusal : otherwise);
	for (size_t i = 0; error == 0 && i < count; i++) {
		uint32_t action = rules[i].refused ? refusal : SCMP_ACT_ALLOW;

		if (action != otherwise)
			error = add_rule(filter, &rules[i], action);
		(void)seccomp_syscall_priority(filter, (int)rules[i].number,
		    UINT8_MAX - MIN(i, UINT8_MAX));
	}
	if (error == 0 && (error = seccomp_load(filter)) == -ECANCELED)
		error = -errno;
	if (error == 0 && listener != NULL)
		*listener = seccomp_notify_fd(filter);
	seccomp_release(filter);
	return error;
}

/*
 * SCMP_ACT_TRAP cannot be used to log a call.  It kills the process if the
 * thread blocks SIGSYS, as glibc does while it creates or terminates a thread.
 */
int
seccomp_install_rules(const struct call_rule *rules, size_t count,
    int *listener)
{
	const uint32_t refusal = SCMP_ACT_ERRNO(ENOSYS);

	/* A container manager may hold the only possible listener. */
	if (listener != NULL && install_filter(rules, count, refusal,
	    SCMP_ACT_NOTIFY, listener) == 0)
		return 0;
	return install_filter(rules, count, refusal, refusal, NULL);
}

int
seccomp_install_deny_list(void)
{
	static const struct call_rule rules[] = {
		REFUSE(execve) REFUSE(execveat) REFUSE(ptrace)
		REFUSE(process_vm_readv) REFUSE(process_vm_writev)
		REFUSE(pidfd_getfd) REFUSE(bpf) REFUSE(perf_event_open)
		REFUSE(userfaultfd) REFUSE(io_uring_setup) REFUSE(add_key)
		REFUSE(keyctl) REFUSE(request_key) REFUSE(unshare) REFUSE(setns)
		REFUSE(mount) REFUSE(umount2) REFUSE(pivot_root) REFUSE(chroot)
		REFUSE(open_by_handle_at)
	};

	return install_filter(rules, ARRAY_SIZE(rules), SCMP_ACT_ERRNO(EPERM),
	    SCMP_ACT_ALLOW, NULL);
}
