#include "replica/blame.h"

#include <string.h>

#define PAUSE_MS	INT64_C(10)	/* doubles with each error */
#define PAUSE_STEPS	7

static size_t
find_shape(const struct blame *blame, uint64_t shape)
{
	size_t i = 0;

	while (i < BLAME_SHAPES && blame->answered[i].shape != shape)
		i++;
	return i;
}

void
blame_answered(struct blame *blame, uint64_t shape, uint32_t tokens)
{
	struct blame_shape *answered = blame->answered;
	size_t at = find_shape(blame, shape);

	blame->caller = 0;
	blame->errors = 0;
	blame->proven = false;
	if (shape == 0)
		return;
	if (at < BLAME_SHAPES && answered[at].tokens > tokens)
		tokens = answered[at].tokens;
	if (at == BLAME_SHAPES)
		at--;
	memmove(answered + 1, answered, at * sizeof(answered[0]));
	answered[0] = (struct blame_shape){ shape, tokens };
}

bool
blame_is_able(const struct blame *blame, uint64_t shape, uint32_t tokens)
{
	size_t at = find_shape(blame, shape);
	uint64_t longest;

	if (blame->answered[0].shape == 0)
		return true;
	if (shape == 0 || at == BLAME_SHAPES)
		return false;
	/* A slightly longer prompt still counts as similar. */
	longest = blame->answered[at].tokens;
	return tokens <= longest + longest / 4 + 64;
}

bool
blame_knows(const struct blame *blame, uint64_t shape, uint32_t tokens)
{
	return blame->answered[0].shape != 0 &&
	    blame_is_able(blame, shape, tokens);
}

int64_t
blame_pause_ms(struct blame *blame, uint64_t shape, uint32_t tokens)
{
	if (!blame_knows(blame, shape, tokens))
		return 0;
	if (blame->errors < PAUSE_STEPS)
		blame->errors++;
	return blame->errors == 1 ? 0 : PAUSE_MS << blame->errors;
}

bool
blame_error(struct blame *blame, uint64_t shape, uint32_t tokens,
    uint64_t caller)
{
	if (!blame_is_able(blame, shape, tokens))
		return false;
	/*
	 * A backend with no success yet may simply not support such requests.
	 */
	if (blame->answered[0].shape != 0 && blame->caller != 0 &&
	    blame->caller != caller)
		blame->proven = true;
	blame->caller = caller;
	return blame->proven;
}
