/*
 * Supervision of one process, as a pure state machine.  Events and the time
 * are passed in and actions are returned as a bit mask, so it can be tested in
 * virtual time.
 *
 *	STOPPED, BACKOFF, ABSENT -> STARTING	started, or timer expired
 *	STARTING -> UP				reported UP
 *	STARTING, UP -> HUNG			reported HUNG, or no heartbeat
 *	STARTING, UP, HUNG -> BACKOFF		exited
 *	STARTING, UP, HUNG -> ABSENT		exited with CHILD_EXIT_ABSENT
 *
 * A reload makes the BACKOFF and ABSENT timers expire at once.  After
 * supervise_stop(), every state leads to STOPPED: the process gets SIGTERM
 * immediately and SIGKILL after stop_ns.
 *
 * The backoff doubles from first_ns to last_ns, and is reset after a run of
 * stable_ns.  Jitter keeps many nodes with the same problem from restarting in
 * lockstep.
 */
#ifndef DROVER_PARENT_SUPERVISE_H
#define DROVER_PARENT_SUPERVISE_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/enums.h>

#define SUPERVISE_MESSAGE_BYTES	96
#define SUPERVISE_NEVER		INT64_MAX

/* Actions for the caller to take.  Several can be set at once. */
enum supervise_action {
	SUPERVISE_START = 1, /* fork, then call supervise_started() */
	SUPERVISE_TERMINATE = 2,	/* send SIGTERM */
	SUPERVISE_KILL = 4,		/* send SIGKILL */
	SUPERVISE_RELOAD = 8,		/* send SIGHUP */
	SUPERVISE_TELL = 16		/* log and report the state change */
};

struct supervise_rules {
	int64_t	first_ns;	/* initial backoff */
	int64_t	last_ns;	/* maximum backoff */
	int64_t	stable_ns;	/* run time that resets the backoff */
	int64_t	absent_ns;	/* retry interval when ABSENT */
	int64_t	stop_ns;	/* delay from SIGTERM to SIGKILL */
	int64_t	life_ns;	/* heartbeat timeout */
	/* How late the parent's own timer may fire; see supervise_lives(). */
	int64_t	late_ns;
	/* Random variation of the backoff; 0.2 scales it by 0.8 to 1.2. */
	double	jitter;
};

extern const struct supervise_rules supervise_rules_default;
/* Rules with a fast restart, for a process that clients are waiting for. */
extern const struct supervise_rules supervise_rules_prompt;

/* Times are CLOCK_MONOTONIC.  Callers must treat the fields as read-only. */
struct supervised {
	const struct supervise_rules	*rules;
	enum drover_process_state	 state;
	bool				 running;
	bool				 stopping;
	bool				 watched; /* has sent a heartbeat */
	uint32_t			 restarts;
	int64_t				 started_ns;
	int64_t				 wake_ns;
	int64_t				 backoff_ns;	/* next backoff */
	/* The time and the CPU time at the first excuse, if there is one. */
	bool				 excused;
	int64_t				 excused_ns, excused_cpu_ns;
	uint64_t			 random;
	char				 last_message[SUPERVISE_MESSAGE_BYTES];
	/* One-line reason for the last exit, or "" if there was none. */
	char				 message[SUPERVISE_MESSAGE_BYTES];
};

/* The seed is used for the jitter, and can be any value. */
void	supervise_init(struct supervised *process,
	    const struct supervise_rules *rules, uint64_t seed);

unsigned int supervise_start(struct supervised *process);
/* Report that the fork succeeded, or that it failed with a one-line reason. */
unsigned int supervise_started(struct supervised *process, int64_t now_ns);
unsigned int supervise_failed(struct supervised *process, int64_t now_ns,
	    const char *why);
/* Handle a message that the process sent with child_report(). */
unsigned int supervise_said(struct supervised *process,
	    enum drover_process_state state, const char *message);
/*
 * Handle an UP report.  If the process is already up, this is a heartbeat, and
 * it is declared HUNG and killed unless another arrives within life_ns.  If
 * our own timer is more than late_ns late, for example because the machine was
 * paused, the timeout restarts instead.
 */
void	supervise_lives(struct supervised *process, int64_t now_ns);
/* Handle the exit of the process, given its wait(2) status. */
unsigned int supervise_ended(struct supervised *process, int64_t now_ns,
	    int status);
/* Describe a wait(2) status for which WIFSIGNALED() is true. */
void	supervise_describe_signal(int status,
	    char text[SUPERVISE_MESSAGE_BYTES]);
unsigned int supervise_reload(struct supervised *process);
unsigned int supervise_stop(struct supervised *process, int64_t now_ns,
	    const char *why);
/*
 * Report that a process whose heartbeat is overdue is runnable, and has used
 * cpu_ns so far.  A busy machine may not have let it run, so the timeout is
 * postponed, within limits on both time and CPU time.  Returns true if it was.
 */
bool	supervise_excuse(struct supervised *process, int64_t now_ns,
	    int64_t cpu_ns);
/* Handle timeouts.  The next one is due at wake_ns. */
unsigned int supervise_tick(struct supervised *process, int64_t now_ns);

#endif
