/*
 * Memory access primitives for the words that the writer shares with readers.
 *
 * We use liburcu's barriers and shared-access macros, but not its grace
 * periods: the writer and the readers are separate processes, and liburcu's
 * reader registry is private to a process.
 *
 * ThreadSanitizer does not understand fences.  With DROVER_TSAN, every shared
 * word is instead stored with release and loaded with acquire semantics.  That
 * ordering is stronger than the fences provide; the protocol is the same.
 */
#ifndef DROVER_SHM_ACCESS_H
#define DROVER_SHM_ACCESS_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <urcu/arch.h>
#include <urcu/compiler.h>
#include <urcu/system.h>

#ifdef DROVER_TSAN

static inline uint64_t
segment_load(const uint64_t *word)
{
	return __atomic_load_n(word, __ATOMIC_ACQUIRE);
}

static inline void
segment_store(uint64_t *word, uint64_t value)
{
	__atomic_store_n(word, value, __ATOMIC_RELEASE);
}

/* The fences are empty, because each load and store is already ordered. */
static inline void
segment_fence_acquire(void)
{
}

static inline void
segment_fence_release(void)
{
}

/* In the functions below, addresses and lengths must be multiples of 8. */
static inline void
segment_copy_out(void *to, const void *from, size_t bytes)
{
	const uint64_t *source = from;
	uint64_t word;
	size_t i;

	for (i = 0; i < bytes / sizeof(word); i++) {
		word = segment_load(&source[i]);
		memcpy((char *)to + i * sizeof(word), &word, sizeof(word));
	}
}

static inline void
segment_copy_in(void *to, const void *from, size_t bytes)
{
	uint64_t *target = to;
	uint64_t word;
	size_t i;

	for (i = 0; i < bytes / sizeof(word); i++) {
		memcpy(&word, (const char *)from + i * sizeof(word),
		    sizeof(word));
		segment_store(&target[i], word);
	}
}

static inline void
segment_clear(void *to, size_t bytes)
{
	uint64_t *target = to;
	size_t i;

	for (i = 0; i < bytes / sizeof(*target); i++)
		segment_store(&target[i], 0);
}

#else

static inline uint64_t
segment_load(const uint64_t *word)
{
	return CMM_LOAD_SHARED(*word);
}

static inline void
segment_store(uint64_t *word, uint64_t value)
{
	CMM_STORE_SHARED(*word, value);
}

/*
 * Order earlier loads before later loads.  A full acquire fence would also
 * order later stores, but readers never store to the segment.
 */
static inline void
segment_fence_acquire(void)
{
	cmm_smp_rmb();
}

/* Make earlier stores visible before later stores. */
static inline void
segment_fence_release(void)
{
	cmm_smp_wmb();
}

static inline void
segment_copy_out(void *to, const void *from, size_t bytes)
{
	memcpy(to, from, bytes);
}

/*
 * Hide a constant length from the compiler.  GCC would otherwise copy with a
 * string instruction, which has a high startup cost, whereas the C library
 * picks the best method for the CPU.
 */
static inline size_t
segment_hide_length(size_t bytes)
{
	__asm__("" : "+r"(bytes));
	return bytes;
}

static inline void
segment_copy_in(void *to, const void *from, size_t bytes)
{
	memcpy(to, from, segment_hide_length(bytes));
}

static inline void
segment_clear(void *to, size_t bytes)
{
	memset(to, 0, segment_hide_length(bytes));
}

#endif

/* Load a word, ordered before all later loads. */
static inline uint64_t
segment_load_acquire(const uint64_t *word)
{
	uint64_t value;

	value = segment_load(word);
	segment_fence_acquire();
	return value;
}

/* Store a word, ordered after all earlier stores. */
static inline void
segment_store_release(uint64_t *word, uint64_t value)
{
	segment_fence_release();
	segment_store(word, value);
}

#endif
