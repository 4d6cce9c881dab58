#include "lib/clock_step.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"

#define STEP_MIN_MS	2000
/* A step is noticed at the next check, which can follow an end. */
#define NOTICE_MS	60000

/* Whole seconds keep a published row from changing at every call. */
static int64_t
round_step_ms(int64_t step_ms)
{
	if (llabs(step_ms) < STEP_MIN_MS)
		return 0;
	return (step_ms + (step_ms > 0 ? 500 : -500)) / MS_PER_S * MS_PER_S;
}

int64_t
clock_step_rebase_ns(int64_t start_ns, int64_t end_ns, int64_t length_ns)
{
	return start_ns + NS_PER_MS *
	    round_step_ms((end_ns - length_ns - start_ns) / NS_PER_MS);
}

int64_t
clock_step_rebase_ms(int64_t start_ms, int64_t end_ms, int64_t length_ms)
{
	return start_ms + round_step_ms(end_ms - length_ms - start_ms);
}

int64_t
clock_step_get_offset_ns(void)
{
	return clock_ns(CLOCK_REALTIME) - clock_ns(CLOCK_BOOTTIME);
}

int64_t
clock_step_follow_ns(int64_t start_ns, int64_t offset_ns)
{
	return start_ns == 0 ? 0 : start_ns + NS_PER_MS * round_step_ms(
	    (clock_step_get_offset_ns() - offset_ns) / NS_PER_MS);
}

void
clock_steps_check(struct clock_steps *steps, int64_t offset_ns, int64_t now_ms)
{
	int64_t step_ms = round_step_ms((offset_ns - steps->offset_ns) /
	    NS_PER_MS);

	steps->offset_ns = offset_ns;
	now_ms = MAX(now_ms, 1);
	if (steps->since_ms == 0) {
		steps->since_ms = now_ms;
	} else if (step_ms != 0) {
		if (steps->first_ms == 0)
			steps->first_ms = now_ms;
		steps->last_ms = now_ms;
		steps->sum_ms += step_ms;
	} else if (now_ms >= MAX(steps->since_ms, steps->last_ms)) {
		return;
	}
	/* After a restart, the time base may resume from an earlier time. */
	steps->since_ms = MIN(steps->since_ms, now_ms);
	steps->first_ms = MIN(steps->first_ms, now_ms);
	steps->last_ms = MIN(steps->last_ms, now_ms);
	steps->is_dirty = true;
}

void
clock_steps_keep(struct clock_steps *steps, const char *directory)
{
	/* file_read_text() needs space for a NUL. */
	struct clock_steps saved[2];
	char path[PATH_MAX];

	if (steps->boot[0] != '\0' && !steps->is_dirty)
		return;
	str_setf(path, sizeof(path), "%s/clock-steps", directory);
	steps->is_dirty = false;
	if (steps->boot[0] != '\0')
		(void)file_replace(path, 0600, &(struct file_piece){ steps,
		    sizeof(*steps) }, 1, FILE_UNSYNCED);
	else if (file_read_line("/proc/sys/kernel/random/boot_id", steps->boot,
	    sizeof(steps->boot)) != 0)
		str_set(steps->boot, sizeof(steps->boot), "unknown");
	else if (file_read_text(path, 0, (char *)saved, sizeof(saved)) ==
	    sizeof(*steps) && strcmp(saved->boot, steps->boot) == 0)
		*steps = *saved;
}

int64_t
clock_steps_restate_ms(const struct clock_steps *steps,
    struct clock_moment start, struct clock_moment end)
{
	int64_t step_ms;
	bool was_stepped;

	if (steps == NULL || steps->since_ms == 0 || start.wall_ms == 0)
		return start.wall_ms;
	was_stepped = start.steady_ms >= steps->since_ms &&
	    start.steady_ms <= steps->last_ms &&
	    end.steady_ms + NOTICE_MS >= steps->first_ms;
	if (!was_stepped && start.wall_ms <= end.wall_ms)
		return start.wall_ms;
	step_ms = round_step_ms(end.wall_ms - start.wall_ms -
	    (end.steady_ms - start.steady_ms));
	/* Whatever exceeds all of the steps together is downtime. */
	if (was_stepped && step_ms != 0 && start.steady_ms <= steps->first_ms &&
	    end.steady_ms >= steps->last_ms &&
	    start.wall_ms + steps->sum_ms <= end.wall_ms)
		step_ms = MIN(step_ms, steps->sum_ms);
	return start.wall_ms + step_ms;
}
