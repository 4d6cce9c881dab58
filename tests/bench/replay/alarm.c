#include "tests/bench/replay/alarm.h"

#include <math.h>

#include "lib/clock.h"
#include "lib/util.h"

#define LATENESS_MAX_MS	10000

static size_t histogram[LATENESS_MAX_MS + 1], fired;

double
alarm_now_ms(void)
{
	return (double)clock_ns(CLOCK_MONOTONIC) / (double)NS_PER_MS;
}

void
alarm_init(struct alarm *alarm, void (*on_due)(struct alarm *alarm))
{
	uv_timer_init(uv_default_loop(), &alarm->timer);
	alarm->on_due = on_due;
}

static void
on_timer(uv_timer_t *timer)
{
	struct alarm *alarm = container_of(timer, struct alarm, timer);
	double late_ms = alarm_now_ms() - alarm->due_ms;

	/* libuv counts whole milliseconds, so a timer can fire early. */
	if (late_ms < 0) {
		alarm_set(alarm, alarm->due_ms);
		return;
	}
	histogram[(size_t)fmin(ceil(late_ms), LATENESS_MAX_MS)]++;
	fired++;
	alarm->on_due(alarm);
}

void
alarm_set(struct alarm *alarm, double due_ms)
{
	alarm->due_ms = due_ms;
	if (!isfinite(due_ms)) {
		uv_timer_stop(&alarm->timer);
		return;
	}
	uv_update_time(uv_default_loop());
	/* A timer of 0 ms would run again before the loop has done any I/O. */
	uv_timer_start(&alarm->timer, on_timer,
	    (uint64_t)fmax(ceil(due_ms - alarm_now_ms()), 1), 0);
}

unsigned int
alarm_lateness_ms(double share)
{
	unsigned int ms = 0;
	size_t sum = histogram[0];

	while ((double)sum < share * (double)fired)
		sum += histogram[++ms];
	return ms;
}
