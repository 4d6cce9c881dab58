#include "schedule/prompt_speed.h"

void
prompt_speed_add(struct prompt_speed *speed, float tokens_per_s, int64_t now_ms)
{
	if (!(tokens_per_s > 0))
		return;
	if (speed->slowest == 0 ||
	    now_ms - speed->turned_ms >= PROMPT_SPEED_TURN_MS) {
		speed->before = speed->slowest;
		speed->slowest = tokens_per_s;
		speed->turned_ms = now_ms;
	} else if (speed->slowest > tokens_per_s)
		speed->slowest = tokens_per_s;
}

double
prompt_speed_slowest(const struct prompt_speed *speed)
{
	if (speed->before > 0 && speed->before < speed->slowest)
		return (double)speed->before;
	return (double)speed->slowest;
}
