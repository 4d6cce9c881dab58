/*
 * Finds the servers that keep loading models which they have just used; see
 * drover-memory-pressure(7).  Does no I/O.  Main thread only.
 */
#ifndef DROVER_ROUTER_RELOADS_H
#define DROVER_ROUTER_RELOADS_H

#include "router/engine/request_log.h"
#include "shm/finding_table.h"

#define RELOAD_SERVERS	16

/* The circumstances of a load for which a request has waited. */
struct reload_facts {
	float		 load_ms;	/* 0 if there was none */
	/*
	 * The time from the replica's last response until the request was sent.
	 * It is negative if an earlier request has waited for the same load.
	 */
	int64_t		 idle_ms;
	/* The model that the server used in between, or NULL. */
	const char	*rival;
	bool		 changed_context;
};

/* Must be zeroed before first use. */
struct reloads {
	struct reload_series {
		char			node[64], backend[64];
		enum drover_backend_kind kind;
		/* The last reload.  The rival and the sizes may be empty. */
		char			label[48], rival[48];
		struct delay_reload	context;
		unsigned int		count;
		/* The reloads that were far enough apart to be certain. */
		unsigned int		distinct;
		int64_t			distinct_ms;
		int64_t			first_ms, last_ms;
		/* The series ends then, unless further reloads extend it. */
		int64_t			until_ms;
		double			lost_ms;
		bool			reported;
	}	servers[RELOAD_SERVERS];
};

/* Record a finished request that has waited for a load. */
void	reloads_record(struct reloads *reloads,
	    const struct journal_entry *entry, const struct reload_facts *facts,
	    int64_t now_ms);
/* Add a model.reloading finding for each such server. */
void	reloads_report(const struct reloads *reloads, struct finding_list *list,
	    int64_t now_ms);

#endif
