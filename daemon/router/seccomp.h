/*
 * The router's system call filters.  Each applies to the calling thread and to
 * the threads that it creates.  The functions return a negative errno on
 * failure, which is -ENOTSUP if this build has no filters.
 */
#ifndef DROVER_ROUTER_SECCOMP_H
#define DROVER_ROUTER_SECCOMP_H

/*
 * Make every call that system_calls.def does not list fail with ENOSYS.
 *
 * If "listener" is not NULL, it receives a seccomp_unotify(2) descriptor, and
 * each such call waits until that descriptor is answered or closed.  Its holder
 * could also permit the call, so pass it to another process and close it.  If
 * the kernel provides none, *listener is -1, and the kernel logs the calls.
 */
int	seccomp_install_allow_list(int *listener);
/*
 * Make the calls fail with EPERM that run programs, inspect other processes, or
 * use rare kernel interfaces with a history of vulnerabilities.
 */
int	seccomp_install_deny_list(void);

#endif
