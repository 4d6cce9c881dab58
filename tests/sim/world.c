/* Simulated time and randomness. */
#include "tests/sim/world.h"

#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/rules/generate.h"

#define EVENTS	16384

struct due {
	int64_t		 at_ms;
	uint64_t	 order;		/* breaks ties */
	world_event	*event;
	void		*context;
};

static struct random chance;
static int64_t now_ms;
static uint64_t orders;
static struct due heap[EVENTS];		/* a min-heap */
static size_t count;
static bool ending;

void
world_begin(uint64_t seed)
{
	chance.state = seed;
	now_ms = 0;
	orders = 0;
	count = 0;
	ending = false;
}

int64_t
world_ms(void)
{
	return now_ms;
}

uint32_t
world_below(uint32_t limit)
{
	return (uint32_t)random_below(&chance, limit);
}

bool
world_one_in(uint32_t times)
{
	return world_below(times) == 0;
}

static bool
is_before(const struct due *one, const struct due *other)
{
	return one->at_ms != other->at_ms ? one->at_ms < other->at_ms :
	    one->order < other->order;
}

void
world_after(int64_t ms, world_event *event, void *context)
{
	struct due due = { now_ms + ms, orders++, event, context };
	size_t i;

	if (ending) {
		free(context);
		return;
	}
	if (count == EVENTS) {
		fprintf(stderr, "too many pending events\n");
		abort();
	}
	for (i = count++; i > 0 && is_before(&due, &heap[(i - 1) / 2]);
	    i = (i - 1) / 2)
		heap[i] = heap[(i - 1) / 2];
	heap[i] = due;
}

static struct due
take_next(void)
{
	struct due next = heap[0], last = heap[--count];
	size_t i = 0, child;

	while ((child = 2 * i + 1) < count) {
		if (child + 1 < count &&
		    is_before(&heap[child + 1], &heap[child]))
			child++;
		if (!is_before(&heap[child], &last))
			break;
		heap[i] = heap[child];
		i = child;
	}
	heap[i] = last;
	return next;
}

bool
world_step(void)
{
	struct due next;

	if (count == 0)
		return false;
	next = take_next();
	now_ms = next.at_ms;
	next.event(next.context);
	free(next.context);
	return true;
}

void
world_end(void)
{
	ending = true;
	while (world_step())
		continue;
}
