/*
 * Protection against SIGBUS, which a reader receives if the writer truncates a
 * mapped file.  The core uses it because the router may be compromised.
 * libdrover never installs a signal handler in other programs.
 */
#ifndef DROVER_SHM_SIGBUS_H
#define DROVER_SHM_SIGBUS_H

#include <stdbool.h>

/*
 * While enabled, this thread reads zeros beyond the end of a mapped file
 * instead of crashing.  It must not write to mappings during that time.
 */
void	sigbus_endure(bool endure);

#endif
