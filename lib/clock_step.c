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

/* In a full list, the oldest step is added to the next one. */
static void
add_step(struct clock_steps *steps, int64_t size_ms, int64_t now_ms)
{
	if (steps->count == CLOCK_STEPS_MAX) {
		steps->list[1].size_ms += steps->list[0].size_ms;
		memmove(steps->list, steps->list + 1,
		    --steps->count * sizeof(*steps->list));
	}
	steps->list[steps->count].at_ms = now_ms;
	steps->list[steps->count++].size_ms = size_ms;
}

void
clock_steps_check(struct clock_steps *steps, int64_t offset_ns, int64_t now_ms)
{
	int64_t step_ms = round_step_ms((offset_ns - steps->offset_ns) /
	    NS_PER_MS);

	if (steps->has_offset && step_ms != 0)
		add_step(steps, step_ms, now_ms);
	steps->is_dirty |= !steps->has_offset || step_ms != 0;
	steps->has_offset = true;
	steps->offset_ns = offset_ns;
	/* After a restart, the time base may resume from an earlier time. */
	for (size_t i = 0; i < steps->count; i++) {
		steps->is_dirty |= steps->list[i].at_ms > now_ms;
		steps->list[i].at_ms = MIN(steps->list[i].at_ms, now_ms);
	}
}

static void
load_steps(struct clock_steps *steps, const char *path)
{
	/* file_read_text() needs space for a NUL. */
	struct clock_steps saved[2];

	if (file_read_text(path, 0, (char *)saved, sizeof(saved)) ==
	    sizeof(*steps) && saved->count <= CLOCK_STEPS_MAX)
		*steps = *saved;
	if (file_read_line("/proc/sys/kernel/random/boot_id", saved->boot,
	    sizeof(saved->boot)) != 0)
		str_set(saved->boot, sizeof(saved->boot), "unknown");
	/* The offsets of two boots differ without a step. */
	if (strncmp(saved->boot, steps->boot, sizeof(steps->boot)) != 0)
		steps->has_offset = false;
	str_set(steps->boot, sizeof(steps->boot), saved->boot);
}

void
clock_steps_keep(struct clock_steps *steps, const char *directory)
{
	char path[PATH_MAX];

	if (steps->boot[0] != '\0' && !steps->is_dirty)
		return;
	str_setf(path, sizeof(path), "%s/clock-steps", directory);
	steps->is_dirty = false;
	if (steps->boot[0] == '\0')
		load_steps(steps, path);
	else
		(void)file_replace(path, 0600, &(struct file_piece){ steps,
		    sizeof(*steps) }, 1, FILE_UNSYNCED);
}

int64_t
clock_steps_restate_ms(const struct clock_steps *steps,
    struct clock_moment start, struct clock_moment end)
{
	int64_t step_ms = round_step_ms(end.wall_ms - start.wall_ms -
	    (end.steady_ms - start.steady_ms)), sum_ms = 0;
	bool is_sum_known = true;

	if (steps == NULL || !steps->has_offset || start.wall_ms == 0 ||
	    step_ms == 0)
		return start.wall_ms;
	for (size_t i = 0; i < steps->count; i++) {
		int64_t at_ms = steps->list[i].at_ms;

		if (at_ms >= start.steady_ms && at_ms <= end.steady_ms)
			sum_ms += steps->list[i].size_ms;
		else if (at_ms > end.steady_ms &&
		    at_ms <= end.steady_ms + NOTICE_MS)
			is_sum_known = false;
	}
	/* Only a step, even an unseen one, can put an end before its start. */
	if (!is_sum_known || start.wall_ms + sum_ms > end.wall_ms)
		return start.wall_ms + step_ms;
	/* Whatever exceeds the steps is downtime. */
	return start.wall_ms + (sum_ms == 0 ? 0 : MIN(step_ms, sum_ms));
}
