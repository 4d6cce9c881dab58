/*
 * Measures the processes of a model server: the server itself and everything
 * that it started, such as Ollama's runners.  They show whether a server that
 * sends nothing is working or hung; see detect/hang.h.  If the server cannot be
 * identified (see locate.h), the holder of its port is measured instead.
 */
#ifndef DROVER_COLLECT_WORK_H
#define DROVER_COLLECT_WORK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "collect/process_table.h"
#include "collect/program.h"
#include "collect/runner_traffic.h"
#include "detect/hang.h"

#define WORK_PROCESSES_MAX	32
/* At rest, the process table is read this often. */
#define WORK_LIST_NS		INT64_C(10000000000)

struct backend_model;

struct work_member {
	int		pid;
	uint64_t	start_ticks;
	int64_t		found_ns;
	struct program_info program;
	uint64_t	ticks;		/* at the previous sample */
	double		delay_s;	/* of the threads that lived then */
	double		runnable_s;
};

/* The state for one server.  Zero it before its first use. */
struct work {
	uint64_t	inode;		/* of the listening socket */
	int		holder;		/* of that socket; 0: not visible */
	int		server;		/* 0: not identified */
	uint64_t	server_start_ticks;
	enum drover_backend_kind kind;	/* when the server was searched for */
	int64_t		located_ns;
	int		root;		/* the other members descend from it */
	struct work_member members[WORK_PROCESSES_MAX];
	size_t		count;
	struct work_runner {
		int			pid;	/* 0: the slot is free */
		struct runner_traffic	traffic;
		char			blob[512];	/* from --model */
		char			model[96];
		int64_t			named_ns;	/* 0: not yet */
	}		runners[HANG_ENGINES_MAX];
	bool		may_use_gpu;
	uint64_t	children;	/* the sum of the root's child pids */
	int64_t		listed_ns;
	double		cpu_s;
	double		own_cpu_s, own_written;	/* without its runners */
	int64_t		at_ns;
};

/* Shared by all servers that are sampled together.  Zero it first. */
struct work_round {
	struct process_table	table;
};

struct work_question {
	struct work_round *round;
	uint64_t	inode;		/* of its listening socket */
	uint32_t	uid;		/* the owner of that socket */
	uint16_t	port;
	enum drover_backend_kind kind;
	const struct backend_model *models;	/* loaded or not */
	size_t		model_count;
	bool		has_runners;	/* its children compute, not itself */
	bool		in_doubt;	/* take the costlier measurements too */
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
	/* The server itself is working, for example on a download. */
	bool			busy;
	double			percent;	/* of a CPU; NaN: not yet */
	struct hang_engine	engines[HANG_ENGINES_MAX];
	size_t			engine_count;
};

/*
 * Sample the processes of one server.  This reads a few files in /proc for each
 * of them.  While in doubt, and every WORK_LIST_NS otherwise, it also reads the
 * process table, at most once in a round.
 */
void	work_look(struct work *work, const struct work_question *question,
	    struct work_report *report);
/* Free the process table after the last server of a round. */
void	work_round_end(struct work_round *round);

#endif
