/*
 * FNV-1a hash, for input that is not chosen by an attacker.  Start with
 * HASH_START and call hash_add() for each byte.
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

#endif
