#include "schedule/sense.h"

#include <string.h>

static void
record_garbage(struct sense *sense, uint64_t caller, int64_t now_ms)
{
	if (sense->several_ms != 0 || (sense->caller != 0 &&
	    sense->caller != caller &&
	    now_ms - sense->caller_ms < SENSE_LATELY_MS))
		sense->several_ms = now_ms;
	sense->caller = caller;
	sense->caller_ms = now_ms;
}

void
sense_ended(struct sense *sense, uint64_t caller, uint32_t alike,
    uint32_t tokens, int64_t now_ms)
{
	if (alike >= SENSE_ALIKE_MIN)
		record_garbage(sense, caller, now_ms);
	else if (alike == 1 && tokens >= SENSE_TOKENS_MIN)
		memset(sense, 0, sizeof(*sense));
}

void
sense_goes_on(struct sense *sense, uint64_t caller, uint32_t alike,
    int64_t now_ms)
{
	if (alike >= SENSE_ALIKE_LONG)
		record_garbage(sense, caller, now_ms);
}
