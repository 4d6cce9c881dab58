/*
 * malloc tuning for processes that allocate their tables at maximum size
 * during startup.  Most of it has no effect unless the C library is glibc.
 */
#ifndef DROVER_PROCESS_MEMORY_H
#define DROVER_PROCESS_MEMORY_H

/* Allocate tables with mmap(), so they use no memory until written. */
void	memory_begin(void);
/* Use one arena, if threads rarely allocate.  Call before creating threads. */
void	memory_one_arena(void);
/*
 * End the startup phase: release free memory, and allocate temporary buffers
 * from the heap from now on.
 */
void	memory_settle(void);
/*
 * After memory_settle(), map each buffer of at least this size separately, so
 * that freeing it returns it to the kernel instead of to one thread's arena.
 */
void	memory_map_from(int bytes);
/* Return free pages to the kernel, including those inside the heap. */
void	memory_give_back(void);

#endif
