/*
 * droverd is the subreaper for its children's orphans, and kills them when it
 * exits.  Backends that drover started are left running.
 */
#ifndef DROVER_PARENT_ORPHANS_H
#define DROVER_PARENT_ORPHANS_H

#include <stdint.h>

/*
 * Kill all children and their orphans, giving up at CLOCK_MONOTONIC time
 * give_up_ns.  signals is a signalfd that receives SIGCHLD.
 */
void	orphans_end(int signals, int64_t give_up_ns);

#endif
