#include "capture/privileged/sandbox.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <errno.h>
#include <pwd.h>
#include <signal.h>
#include <unistd.h>

#include <linux/capability.h>

#include "lib/spawn.h"
#include "lib/util.h"
#include "process/identity.h"
#include "process/landlock.h"
#include "process/seccomp_rules.h"

#define NOBODY		65534
/* Allocations fail below the MemoryMax of drover-capture@.service. */
#define DATA_BYTES	(384 * 1024 * 1024)

static int
keep_capabilities(uint32_t mask)
{
	struct __user_cap_header_struct header = {
		.version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {
		{ .effective = mask, .permitted = mask } };

	return syscall(SYS_capset, &header, sets) == 0 ? 0 : -errno;
}

static int
become_nobody(void)
{
	const struct passwd *entry = getpwnam("nobody");
	const struct process_identity nobody = {
		.uid = entry != NULL ? entry->pw_uid : NOBODY,
		.gid = entry != NULL ? entry->pw_gid : NOBODY };
	const struct rlimit none = { 0, 0 };
	int error = identity_assume(&nobody);

	if (error != 0)
		return error;
	/*
	 * Only root can trace a process that is not dumpable.  A change of user
	 * resets both of these attributes, so they are set afterwards.
	 */
	if (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) != 0 ||
	    prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0) != 0 ||
	    setrlimit(RLIMIT_CORE, &none) != 0)
		return -errno;
	return keep_capabilities(0);
}

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
/* A sanitizer maps terabytes, and needs files and a program for its reports. */
static int
restrict_process(void)
{
	spawn_close_range(STDERR_FILENO + 1, ~0U);
	return 0;
}
#else
/*
 * A packet socket can transmit.  write() is the only call that could do so, and
 * no call can free the core's descriptor for a packet socket.
 */
static int
restrict_calls(void)
{
#if SECCOMP_SUPPORTED
	static const struct call_rule rules[] = {
		ALLOW(recvmmsg) ALLOW(ppoll) ALLOW(getsockopt) ALLOW(recvmsg)
		ALLOW_IF(write, IS(0, CAPTURE_CORE_FD))
		/* Each packet socket arrives in the first free descriptor. */
		ALLOW_IF(close, IS(0, STDERR_FILENO))
		ALLOW_IF(mmap, BITS(2, PROT_EXEC, 0),
		    BITS(3, MAP_ANONYMOUS | MAP_SHARED, MAP_ANONYMOUS))
		ALLOW(brk) ALLOW(munmap) ALLOW(mremap) ALLOW(madvise)
		ALLOW(clock_gettime) ALLOW(restart_syscall) ALLOW(exit_group)
		/* qsort() and malloc() try these. */
		REFUSE(sysinfo) REFUSE(getrandom)
	};

	return seccomp_install_rules(rules, ARRAY_SIZE(rules), NULL);
#else
	return -ENOTSUP;
#endif
}

static int
restrict_process(void)
{
	const struct rlimit data = { DATA_BYTES, DATA_BYTES };
	struct landlock landlock;

	/* Even the log could carry a prompt out of the reader. */
	spawn_close_range(STDERR_FILENO, ~0U);
	if (setrlimit(RLIMIT_DATA, &data) != 0)
		return -errno;
	/* Many kernels lack Landlock, and the filter alone denies all files. */
	if (landlock_begin(&landlock) == 0)
		(void)landlock_enforce(&landlock);
	return restrict_calls();
}
#endif

int
capture_sandbox_reader(void)
{
	int error = become_nobody();

	return error != 0 ? error : restrict_process();
}

int
capture_sandbox_parent(void)
{
	return keep_capabilities(1U << CAP_NET_RAW | 1U << CAP_NET_ADMIN |
	    1U << CAP_KILL);
}
