#include "schedule/turns.h"

uint64_t
turns_next(struct turns *turns, uint64_t caller, uint64_t tokens, uint64_t now)
{
	struct turns_caller *one = &turns->callers[caller % TURNS_CALLERS];
	uint64_t turn = one->caller == caller && one->end > now ? one->end :
	    now;

	if (turn > now + TURNS_AHEAD_MAX)
		turn = now + TURNS_AHEAD_MAX;
	*one = (struct turns_caller){ caller, turn + tokens };
	return turn;
}
