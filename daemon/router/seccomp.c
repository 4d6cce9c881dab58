#include "lib/util.h"
#include "router/seccomp.h"

#include <errno.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>

/* Sanitizers run an external program to symbolize their reports. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#undef ARCHITECTURE
#elif defined(__x86_64__)
#define ARCHITECTURE	AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCHITECTURE	AUDIT_ARCH_AARCH64
#endif

#ifdef ARCHITECTURE
#define LOAD(member)							\
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS,				\
	    offsetof(struct seccomp_data, member))
#define REFUSE								\
	BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM)
/* Deny one system call, or fall through to the next check. */
#define WITHOUT(name)							\
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_##name, 0, 1), REFUSE

int
confine(void)
{
	static struct sock_filter filter[] = {
		/* System call numbers differ between ABIs. */
		LOAD(arch),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0),
		REFUSE,
		LOAD(nr),
		/* The x32 ABI offers the same calls under other numbers. */
		BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, 0x40000000, 0, 1),
		REFUSE,
		WITHOUT(execve), WITHOUT(execveat),
		WITHOUT(ptrace), WITHOUT(process_vm_readv),
		WITHOUT(process_vm_writev), WITHOUT(pidfd_getfd),
		WITHOUT(bpf), WITHOUT(perf_event_open), WITHOUT(userfaultfd),
		WITHOUT(io_uring_setup), WITHOUT(add_key), WITHOUT(keyctl),
		WITHOUT(request_key), WITHOUT(unshare), WITHOUT(setns),
		WITHOUT(mount), WITHOUT(umount2), WITHOUT(pivot_root),
		WITHOUT(chroot), WITHOUT(open_by_handle_at),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	const struct sock_fprog program = {
		ARRAY_SIZE(filter), filter };

	/*
	 * Without SPEC_ALLOW, some kernels enable mitigations that slow down
	 * the process.
	 */
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
	    syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
	    SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program) != 0)
		return -errno;
	return 0;
}
#else
int
confine(void)
{
	return -ENOTSUP;
}
#endif
