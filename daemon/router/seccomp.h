/* The router's system call filter. */
#ifndef DROVER_ROUTER_SECCOMP_H
#define DROVER_ROUTER_SECCOMP_H

#include "process/seccomp.h"

/* Call seccomp_install_rules() with the rules in system_calls.def. */
int	seccomp_install_allow_list(int *listener);

#endif
