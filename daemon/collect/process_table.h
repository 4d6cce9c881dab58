/*
 * The processes of this machine, read from /proc.  Everything here works
 * without privileges unless a function says otherwise.
 */
#ifndef DROVER_COLLECT_PROCESS_TABLE_H
#define DROVER_COLLECT_PROCESS_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct process_stat {
	int		pid;
	int		parent;
	uint32_t	uid;
	char		state;		/* as in ps(1) */
	uint64_t	ticks;		/* CPU time in clock ticks */
	/* Start time, which tells apart processes that reuse a pid. */
	uint64_t	start_ticks;
	uint64_t	pages;		/* resident memory in pages */
};

/* A list of processes.  Zero the structure before its first use. */
struct process_table {
	struct process_stat	*list;		/* sorted by pid */
	size_t			 count, capacity;
	/* 1 once /proc has been read, otherwise 0. */
	unsigned int		 readings;
};

/*
 * Read the start of /proc/PID/NAME into text and terminate it.  Returns its
 * length, or 0 if the file cannot be read.
 */
size_t	process_read_file(int pid, const char *name, char *text, size_t size);
/* Read one process.  Returns false if it has exited or is a zombie. */
bool	process_read(int pid, struct process_stat *process);
/*
 * Check whether the process has a descriptor whose link starts with one of
 * the prefixes, a list that ends with NULL.  Returns 1 or 0, or -1 if the
 * caller may not inspect the process.
 */
int	process_has_open(int pid, const char *const prefixes[]);

/* Read all processes, unless the table has been filled already. */
void	process_table_fill(struct process_table *table);
/* Free the table and leave it ready for the next process_table_fill(). */
void	process_table_clear(struct process_table *table);
/* Return the entry for a pid, or NULL. */
const struct process_stat *process_table_find(
	    const struct process_table *table, int pid);
/* Check whether a process is a descendant of the one with that pid. */
bool	process_table_descends(const struct process_table *table,
	    const struct process_stat *process, int ancestor);

#endif
