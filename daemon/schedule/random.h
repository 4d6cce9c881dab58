/* Deterministic pseudo-random numbers, equal on all nodes for the same seed. */
#ifndef DROVER_SCHEDULE_RANDOM_H
#define DROVER_SCHEDULE_RANDOM_H

#include <stdint.h>

/* Mix the bits with the splitmix64 finalizer (Steele, Lea and Flood 2014). */
static inline uint64_t
hash_mix(uint64_t value)
{
	value = (value ^ value >> 30) * 0xbf58476d1ce4e5b9u;
	value = (value ^ value >> 27) * 0x94d049bb133111ebu;
	return value ^ value >> 31;
}

/* Advance the seed and return the next splitmix64 number. */
static inline uint64_t
random_draw(uint64_t *seed)
{
	return hash_mix(*seed += 0x9e3779b97f4a7c15u);
}

#endif
