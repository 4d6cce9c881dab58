/* Finds the runners that have outlived their Ollama. */
#ifndef DROVER_COLLECT_ORPHANED_RUNNERS_H
#define DROVER_COLLECT_ORPHANED_RUNNERS_H

#include <stdbool.h>

struct orphaned_runners {
	unsigned int	count;
	double		resident_bytes;
	char		pids[48];	/* as many as fit, each after a space */
};

/* Read the command line of every process.  This needs no privileges. */
struct orphaned_runners orphaned_runners_find(void);
/* Check whether a process has a runner's command line, whatever its parent. */
bool	orphaned_runners_is_runner(int pid);

#endif
