/*
 * What the processes of a model server do: the one that holds its listening
 * socket, and all that it started, as Ollama's runners are.  Only they show
 * whether a server that answers nothing works or hangs, see detect/hang.h.
 *
 * Who may not look into that process (drover as a user of its own) takes all
 * of its user that have the name of a model server.
 */
#ifndef DROVER_COLLECT_WORK_H
#define DROVER_COLLECT_WORK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "detect/hang.h"

#define WORK_PROCESSES_MAX	32
/* All processes of the machine are looked through this often. */
#define WORK_LIST_NS		INT64_C(10000000000)

/* Of one server; zero it first. */
struct work {
	uint64_t	inode;		/* of the socket it was found by */
	int		holder;		/* 0: not seen, see above */
	int		pids[WORK_PROCESSES_MAX];
	bool		started[WORK_PROCESSES_MAX];	/* by another of them */
	size_t		count;
	uint64_t	children;	/* of the holder, all numbers added */
	int64_t		listed_ns;
	double		cpu_s;
	double		own_cpu_s, own_written;	/* of those with runners */
	int64_t		at_ns;
};

struct work_process;

/* All processes of the machine, for all servers that are looked at one after
   the other; zero it first. */
struct work_round {
	struct work_process	*list;
	size_t			 count, room;
	unsigned int		 readings;	/* of /proc: 0 or 1 */
};

struct work_question {
	struct work_round *round;
	uint64_t	inode;		/* of its listening socket */
	uint32_t	uid;		/* that has it */
	bool		has_runners;	/* its children compute, not itself */
	bool		in_doubt;	/* look closely */
	int64_t		now_ns;		/* monotonic */
};

struct work_report {
	bool			seen;		/* any of its processes */
	/* They are known to be the server, and not merely to hold its port. */
	bool			identified;
	/* False only if it is known that none of them uses a GPU. */
	bool			may_use_gpu;
	bool			stopped;	/* one of them is */
	char			stopped_pids[HANG_PIDS_BYTES];
	bool			busy;		/* it works beside its runners:
						   it fetches a model */
	double			percent;	/* of a CPU; NaN: not yet */
	struct hang_engine	engines[HANG_ENGINES_MAX];
	size_t			engine_count;
};

/* Reads a few files of /proc for each process of the server; now and then, and
   each time while in doubt, one of each process there is, once a round. */
void	work_look(struct work *work, const struct work_question *question,
	    struct work_report *report);
void	work_round_end(struct work_round *round);

#endif
