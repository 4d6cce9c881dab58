/*
 * Keep durations right when the wall clock is set.  Readers subtract a start
 * from the end or from the present, so the start must be published on the clock
 * that is in effect at the end.
 */
#ifndef DROVER_LIB_CLOCK_STEP_H
#define DROVER_LIB_CLOCK_STEP_H

#include <stdbool.h>
#include <stdint.h>

#define CLOCK_STEPS_MAX	64

/*
 * The steps that a node has seen, dated in a time base that may stand still
 * while the process is not running, such as cluster time.  Start with zeroes.
 * The file "clock-steps" has this layout.
 */
struct clock_steps {
	char	boot[40];	/* the kernel's boot ID, once it is read */
	int64_t	offset_ns;	/* at the latest check */
	struct {
		int64_t	at_ms, size_ms;
	}	list[CLOCK_STEPS_MAX];	/* the oldest first */
	uint8_t	count;
	uint8_t	has_offset;	/* from this boot */
	uint8_t	is_dirty;	/* for clock_steps_keep() */
};

/* A moment on the wall clock and in the time base of struct clock_steps. */
struct clock_moment {
	int64_t	wall_ms;
	int64_t	steady_ms;
};

/*
 * Return the Unix time at which something started that had lasted length_ns at
 * end_ns.  This is start_ns, unless the clock was set by two seconds or more.
 */
int64_t	clock_step_rebase_ns(int64_t start_ns, int64_t end_ns,
	    int64_t length_ns);
int64_t	clock_step_rebase_ms(int64_t start_ms, int64_t end_ms,
	    int64_t length_ms);
/* Return the wall clock minus CLOCK_BOOTTIME, which only a step changes. */
int64_t	clock_step_get_offset_ns(void);
/* Move a Unix time by the steps since that offset was read.  0 stays 0. */
int64_t	clock_step_follow_ns(int64_t start_ns, int64_t offset_ns);

/* Check for a step.  Call this regularly, with the offset of the wall clock. */
void	clock_steps_check(struct clock_steps *steps, int64_t offset_ns,
	    int64_t now_ms);
/*
 * Before each check, carry the steps across restarts and reboots.  The
 * first call reads a file in the directory, and later ones save any change.
 */
void	clock_steps_keep(struct clock_steps *steps, const char *directory);
/*
 * Return the wall time of a start on the clock of the end.  Without a step that
 * explains it, a longer span on the wall clock is downtime, and is kept.
 * "steps" may be NULL.
 */
int64_t	clock_steps_restate_ms(const struct clock_steps *steps,
	    struct clock_moment start, struct clock_moment end);

#endif
