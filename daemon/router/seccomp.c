#include "router/seccomp.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include <linux/netlink.h>
#include <linux/sockios.h>

#include "lib/util.h"
#include "process/seccomp_rules.h"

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

#define IS_TYPE(type)	BITS(1, ~(SOCK_CLOEXEC | SOCK_NONBLOCK), type)

int
seccomp_install_allow_list(int *listener)
{
#if SECCOMP_SUPPORTED
	static const struct call_rule rules[] = {
#include "router/system_calls.def"
	};

	return seccomp_install_rules(rules, ARRAY_SIZE(rules), listener);
#else
	return seccomp_install_rules(NULL, 0, listener);
#endif
}
