#include "process/memory.h"

#include <malloc.h>
#include <sys/prctl.h>

#define TABLE_BYTES	(16 << 10)
/* Setting any threshold disables glibc's automatic tuning, so set both. */
#define BUFFER_BYTES	(16 << 20)
#define SPARE_BYTES	(4 << 20)

void
memory_begin(void)
{
	/* khugepaged would gradually fill the sparse tables and the stacks. */
	(void)prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
#ifdef __GLIBC__
	(void)mallopt(M_MMAP_THRESHOLD, TABLE_BYTES);
	(void)mallopt(M_TOP_PAD, 0);
#endif
}

void
memory_one_arena(void)
{
#ifdef __GLIBC__
	(void)mallopt(M_ARENA_MAX, 1);
#endif
}

void
memory_give_back(void)
{
#ifdef __GLIBC__
	(void)malloc_trim(0);
#endif
}

void
memory_settle(void)
{
	memory_give_back();
#ifdef __GLIBC__
	(void)mallopt(M_MMAP_THRESHOLD, BUFFER_BYTES);
	(void)mallopt(M_TRIM_THRESHOLD, SPARE_BYTES);
	(void)mallopt(M_TOP_PAD, 128 << 10);
#endif
}

void
memory_map_from(int bytes)
{
#ifdef __GLIBC__
	(void)mallopt(M_MMAP_THRESHOLD, bytes);
#else
	(void)bytes;
#endif
}
