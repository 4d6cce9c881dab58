/*
 * Send SIGKILL to a child at its Nth system call, counted over all of its
 * threads.  The child is traced with ptrace(2), so the same N selects the same
 * point in every run, unless its threads are scheduled differently.
 */
#ifndef DROVER_TESTS_KILLING_H
#define DROVER_TESTS_KILLING_H

#include <sys/types.h>

/* The points at which the child can be killed. */
enum killing_points {
	KILLING_AT_STOPS,	/* before and after each system call */
	/*
	 * Before each call that writes data or changes the file system.  The
	 * state that a kill leaves behind changes only at these calls.
	 */
	KILLING_AT_WRITES
};

enum killing_end {
	KILLING_UNTRACED,	/* ptrace is not permitted */
	KILLING_KILLED,
	KILLING_ENDED		/* exited before the kill point */
};

struct killing {
	enum killing_points	points;
	int			at;		/* from 1; 0 for no kill */
	int			passed;		/* output: points reached */
	int			status;		/* output: from waitpid() */
};

/* Stop until the parent traces us.  Call in the child, before the test code. */
void	killing_offer(void);
/*
 * Trace the child and kill it at the requested point.  The caller must have no
 * other children.  On return, all of the child's threads have exited.
 */
enum killing_end killing_follow(pid_t child, struct killing *killing);
/*
 * Return the number of kills to test: N if DROVER_KILLS=N, 0 if
 * DROVER_KILLS=all, or the argument if the variable is not set.
 */
int	killing_count(int usual);

#endif
