/*
 * The FNV-1a hash, for input that is not chosen by an attacker, and
 * deterministic pseudo-random numbers.  A hash starts as HASH_START.  Some
 * results are stored or compared between nodes, so they must never change.
 */
#ifndef DROVER_LIB_HASH_H
#define DROVER_LIB_HASH_H

#include <stdint.h>

#define HASH_START	UINT64_C(0xcbf29ce484222325)

static inline uint64_t
hash_add(uint64_t hash, uint64_t part)
{
	return (hash ^ part) * UINT64_C(0x100000001b3);
}

/* Add the bytes of a string, without its terminator. */
static inline uint64_t
hash_string(uint64_t hash, const char *text)
{
	for (; *text != '\0'; text++)
		hash = hash_add(hash, (unsigned char)*text);
	return hash;
}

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
