/*
 * How malloc is to serve a process that makes tables at its start for the most
 * that it may ever hold.  Where the C library cannot be told, nothing happens.
 */
#ifndef DROVER_PROCESS_MEMORY_H
#define DROVER_PROCESS_MEMORY_H

/* Tables get pages of their own, which take no memory until written. */
void	memory_begin(void);
/* Before the first thread, where threads allocate too rarely to meet. */
void	memory_one_arena(void);
/* The start is over: what it needed goes back, and buffers that come and go
   are taken from the heap. */
void	memory_settle(void);
/* Pages that are free, also those amid the heap. */
void	memory_give_back(void);

#endif
