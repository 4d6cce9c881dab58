/*
 * A deterministic discrete-event simulation.  The clock jumps from one event
 * to the next, and all randomness comes from a seed.  Only one simulation
 * exists at a time.
 */
#ifndef DROVER_TESTS_SIM_WORLD_H
#define DROVER_TESTS_SIM_WORLD_H

#include <stdbool.h>
#include <stdint.h>

typedef void	world_event(void *context);

void	world_begin(uint64_t seed);
/* Run the remaining events without accepting new ones. */
void	world_end(void);

int64_t	world_ms(void);
/* 0 <= result < limit */
uint32_t world_below(uint32_t limit);
/* Return true with a probability of 1/times. */
bool	world_one_in(uint32_t times);

/*
 * Schedule an event in ms milliseconds, after any others for the same time.
 * context must come from malloc(), and is freed whether or not the event runs.
 */
void	world_after(int64_t ms, world_event *event, void *context);
/* Run the next event.  Returns false if there is none. */
bool	world_step(void);

#endif
