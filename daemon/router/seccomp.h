/*
 * A seccomp filter for system calls that the router never makes but an
 * attacker could use: running programs, inspecting other processes, and rarely
 * used kernel interfaces with a history of vulnerabilities.
 */
#ifndef DROVER_ROUTER_SECCOMP_H
#define DROVER_ROUTER_SECCOMP_H

/*
 * Make these calls fail with EPERM in this thread and in threads that it
 * creates.  Returns a negative errno if the kernel or architecture does not
 * support the filter.
 */
int	confine(void);

#endif
