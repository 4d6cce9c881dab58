/*
 * The clock and the timers of a replay in real time.  The timers record how
 * late they fire, which shows whether other load has disturbed a run.
 */
#ifndef DROVER_BENCH_REPLAY_ALARM_H
#define DROVER_BENCH_REPLAY_ALARM_H

#include <uv.h>

struct alarm {
	uv_timer_t	timer;
	double		due_ms;
	void		(*on_due)(struct alarm *alarm);
};

/* Return the time of a monotonic clock. */
double	alarm_now_ms(void);
void	alarm_init(struct alarm *alarm, void (*on_due)(struct alarm *alarm));
/* Replace the alarm's time.  INFINITY stops it. */
void	alarm_set(struct alarm *alarm, double due_ms);
/* Return the delay, in whole ms, that this share of alarms stayed within. */
unsigned int alarm_lateness_ms(double share);

#endif
